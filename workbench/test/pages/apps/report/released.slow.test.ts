import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { readFileSync } from "node:fs"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"
import { browserPath, open } from "../../../support/pages/Browser.ts"

/** A failed run of `takes-greatest-total.mjs` without its pages. Its cause is of a kind that is no longer found. */
const released = `${import.meta.dirname}/../../../fixtures/released/runs/e12a08c5/g-counter`

/** The run names the path that this program had then, so a copy of the run gets the present path. */
const program = "workbench/test/nodes/wrong/counter/takes-greatest-total.mjs"

const anomalyIn = (folder: string) => JSON.parse(readFileSync(`${folder}/results.json`, "utf8")).anomalies[0]

describeProgram("a run of e12a08c5", (it) => {
  it.effect.skipIf(browserPath === undefined)("is served with its cause, its messages and its smallest run", () =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      yield* (yield* FileSystem.FileSystem).copy(released, `${store}/g-counter/run`)
      const server = yield* start(["serve", store, "--port", "0"])
      const [url = ""] = (yield* server.line).split(" ")
      const { complaints, page } = yield* open(`${url}/files/g-counter/run/report.html`, url)
      const textOf = (selector: string) => Effect.promise(() => page.locator(selector).first().innerText())
      const assertShown = Effect.fnUntraced(function* (folder: string) {
        const { message, messages } = anomalyIn(folder)
        assert.include(message, "That total lacks exactly the addition of 2 at n0")
        assert.strictEqual((yield* textOf(".proof .lead")).trim(), message)
        assert.strictEqual(yield* textOf(".problem p"), message)
        assert.strictEqual(yield* Effect.promise(() => page.locator(".problem .life li").count()), messages.length)
      })
      yield* assertShown(released)
      assert.match(yield* textOf(".script"), /n0 is asked: add 2\n.*n1 is asked: add 3/)
      yield* Effect.promise(() => page.getByText("its report").click())
      yield* Effect.promise(() => page.waitForURL(/smallest/))
      yield* assertShown(`${released}/smallest`)
      assert.deepStrictEqual(complaints, [])
    }).pipe(Effect.scoped)
  )

  it.effect("is replayed with the same anomaly, which then has steps", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const fileSystem = yield* FileSystem.FileSystem
      const results = readFileSync(`${released}/results.json`, "utf8")
      yield* fileSystem.copy(released, `${out}/released`)
      yield* fileSystem.writeFileString(`${out}/released/results.json`, results.replace(/(?<="bin": ")[^"]+/, program))
      const { code, stderr } = yield* run(["replay", `${out}/released`, "--out", out])
      assert.strictEqual(code, 1, stderr)
      const { explanation, finding } = anomalyIn(`${out}/latest`)
      // Both nodes return the same wrong total. A program reads some requests late, so today n1 is the first.
      assert.deepStrictEqual(finding, { ...anomalyIn(released).finding, node: "n1" })
      assert.isNotEmpty(explanation.steps)
    })
  )
})
