import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import manifest from "../../../../package.json" with { type: "json" }
import { Bundle, describeProgram } from "../../support/cli/Bundle.ts"

/** Lets Node pass for the last release before 26. */
const older = "data:text/javascript,Object.defineProperty(process.versions,'node',{value:'25.9.0'})"

describeProgram("an older Node", (it) => {
  it.effect("gets one sentence with the required version from glomers, npm start and npm test", () =>
    Effect.map(Bundle, ({ executable }) => {
      const scripts = [manifest.scripts.start, manifest.scripts.pretest].map((script) => script.split(" ").slice(1))
      for (const args of [[executable, "test", "4"], [executable, "node", "1"], ...scripts]) {
        const { status, stderr, stdout } = spawnSync(process.execPath, ["--import", older, ...args], {
          encoding: "utf8"
        })
        assert.deepStrictEqual(
          [status, stdout, stderr],
          [2, "", "glomers needs Node 26 or later, and this is Node 25.9.0.\n"]
        )
      }
    })
  )
})
