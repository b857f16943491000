import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem, Schema } from "effect"
import { ofStored } from "../../../../pages/apps/workshop/NodeRun.ts"
import { planOf } from "../../../../plan/ScenarioPlan.ts"
import * as TestOptions from "../../../../run/TestOptions.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const bin = programNamed("counts-alone")

/** The `results.json` of a short run. */
const stored = Effect.fnUntraced(function* (line: string) {
  const { readFileString } = yield* FileSystem.FileSystem
  const args = [...line.split(" "), "--time-limit", "1", "--out", yield* temporaryDirectory, "--json"]
  return yield* readFileString(`${JSON.parse((yield* invoke(args)).stdout).stored}/results.json`)
})

layer(NodeServices.layer, { excludeTestServices: true })("a stored run", (it) => {
  it.effect("keeps its number of clients on another node count, and its order of messages", () =>
    Effect.gen(function* () {
      for (const line of ["test 5b --node-count 1 --concurrency 4", "test 3c --search pct"]) {
        const text = yield* stored(line)
        const { options } = yield* planOf(yield* ofStored(text))
        const { nodeNames: _names, ...again } = yield* Schema.encodeEffect(TestOptions.TestOptions)(options)
        assert.deepInclude(JSON.parse(text).options, again)
      }
    })
  )

  it.effect("becomes a scenario with only the flags that differ from the defaults", () =>
    Effect.gen(function* () {
      const { challenge, flags } = yield* ofStored(yield* stored("test 3c --loss 0.1 --strict --durability synced"))
      assert.strictEqual(challenge, "3c")
      assert.deepInclude(flags, { loss: "0.1", strict: "true", durability: "synced" })
      assert.notProperty(flags, "rate")

      const { text } = yield* Effect.flip(ofStored(yield* stored(`test 2 --bin ${bin}`)))
      assert.match(text, /a browser does not start/)
      assert.match((yield* Effect.flip(ofStored("[]"))).text, /no results\.json/)
    })
  )
})
