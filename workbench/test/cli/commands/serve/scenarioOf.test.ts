import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { scenarioOf } from "../../../../cli/commands/serve/TestQueue.ts"
import { plansOf } from "../../../../plan/ScenarioPlan.ts"

describe("the arguments that a page sends", () => {
  it.effect("may be any that glomers test accepts for one run", () =>
    Effect.gen(function* () {
      const args =
        "1 -w echo --strict --no-strict --rate 5 --rate=7 --json --out elsewhere --log-stderr --no-shrink".split(" ")
      const [plan, ...others] = yield* plansOf(scenarioOf(args))
      assert.deepStrictEqual(others, [])
      assert.deepInclude(plan, { workload: "echo", strict: false })
      assert.strictEqual(plan!.options.rate, 7)
    })
  )
})
