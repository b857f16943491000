import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { everyStrategy } from "../../../verification/fuzz/everyStrategy.ts"

describe("every strategy's node", () => {
  it.effect("answers every request once, whatever else it is sent", () =>
    Effect.gen(function* () {
      const { problems } = yield* everyStrategy("1", 10)
      assert.deepStrictEqual(problems, [])
    })
  )
})
