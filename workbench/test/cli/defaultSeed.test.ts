import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { describeProgram } from "../support/cli/Bundle.ts"
import { serve } from "../support/cli/commands/serve/serve.ts"
import { parsed, temporaryDirectory } from "../support/cli/Printed.ts"
import { run } from "../support/cli/Process.ts"

/** The partitions of seed 0 cut nothing in 6b, so that seed passes a node that is not totally available. */
const unavailable = "6b --strategy raft --rate 10"

describeProgram("the default seed", (it) => {
  it.effect.each([
    { flags: "", seed: 5, verdict: "invalid" },
    { flags: " --seed 0", seed: 0, verdict: "valid" }
  ])("of serve and of --test-count 1 is that of a single test, with the flags '$flags'", ({ flags, seed, verdict }) =>
    Effect.gen(function* () {
      const store = yield* temporaryDirectory
      const args = `${unavailable}${flags}`.split(" ")
      for (const more of [[], ["--test-count", "1"]]) {
        const [report] = parsed(
          (yield* run(["test", ...args, ...more, "--no-shrink", "--json", "--out", store])).stdout
        )
        assert.deepInclude(report, { seed, valid: verdict === "valid" }, more.join(" "))
      }
      const server = yield* serve(store)
      const test = yield* server.add({ arguments: args })
      assert.deepStrictEqual(
        [test.command, yield* server.verdictOf(test)],
        [`npx glomers test ${unavailable} --seed ${seed}`, verdict]
      )
    })
  )
})
