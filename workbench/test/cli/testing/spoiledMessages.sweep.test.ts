import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import * as SpoiledRun from "../../../testbed/spoiled/SpoiledRun.ts"
import { workloadNames } from "../../../workloads/Workloads.ts"
import { temporaryDirectory } from "../../support/cli/Printed.ts"
import { seeds, sweep } from "../../support/sweep.ts"

layer(NodeServices.layer, { excludeTestServices: true })("a node of any workload", (it) => {
  it.effect("is right while its messages are not spoiled", () =>
    Effect.gen(function* () {
      const directory = yield* temporaryDirectory
      for (const seed of seeds(workloadNames.length)) {
        const run = yield* SpoiledRun.run(Number(seed), directory, "unspoiled")
        assert.deepStrictEqual(run, { verdict: "valid", problems: [] }, `seed ${seed}`)
      }
    })
  )

  it.effect.each(sweep(100))("causes no internal error with the spoiled messages of seed %s", (seed) =>
    Effect.gen(function* () {
      const { problems } = yield* SpoiledRun.run(Number(seed), yield* temporaryDirectory)
      assert.deepStrictEqual(problems, [])
    })
  )
})
