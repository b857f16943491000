import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { judge } from "../../../verification/swarm/judge.ts"
import { run } from "../../../verification/swarm/run.ts"
import { subjects } from "../../../verification/swarm/Subjects.ts"

it.effect("the ordinary load fills no queue of a run with bursts while the owner of its log stays down", () =>
  Effect.gen(function* () {
    const outcome = yield* run(
      subjects.find(({ name }) => name === "5c replicated")!,
      "7009"
    )
    const { load, trouble } = outcome.conditions
    assert.strictEqual(load.shape, "bursts")
    assert.include(trouble.kinds, "crashStop")
    assert.deepStrictEqual(judge(outcome), [])
  })
)
