import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const bin = programNamed("counts-alone")

layer(NodeServices.layer, { excludeTestServices: true })("glomers shrink", (it) => {
  it.effect("finds the smallest run of processes, and says how often it fails", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = ["--bin", bin, "--time-limit", "1", "--rate", "20", "--nemesis", "partition"]
      const failed = yield* invoke(["test", "2", ...flags, "--out", out, "--json"])
      assert.notProperty(JSON.parse(failed.stdout), "smallest")

      const { stdout } = yield* invoke(["shrink", JSON.parse(failed.stdout).stored, "--out", out, "--json"])
      const { smallest, stored: folder } = JSON.parse(stdout)
      assert.deepInclude(smallest, { name: "duplicated", nodes: 2, operations: 2, faults: 0 })
      assert.strictEqual(smallest.fails.of, 10)
      assert.isAtLeast(smallest.fails.times, 8)

      const again = yield* invoke(["replay", `${folder}/smallest`, "--out", out, "--json"])
      assert.strictEqual(JSON.parse(again.stdout).anomalies[0].name, "duplicated")

      // The attempts to make the run fail again are not counted beside the repetitions of the smallest run.
      const text = (yield* invoke(["shrink", `${folder}/smallest`, "--out", out])).stdout
      assert.match(text, /^challenge 2, seed 5: invalid$/m)
      assert.notMatch(text, /tests were run|of \d+ valid/)
    })
  )
})
