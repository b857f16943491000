import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Fiber } from "effect"
import { Broadcast } from "../../../../src/protocol/WorkloadCalls.ts"
import * as Witness from "../../../verification/swarm/Witness.ts"

describe("a read that lacks a value", () => {
  it.effect("dates that value by the last read before it, and not by a concurrent read", () =>
    Effect.gen(function* () {
      let seconds = 1
      const witness = Witness.make("broadcast", () => seconds)
      const read = (reply) => witness.watch({ node: "n0", call: () => reply }).call(Broadcast.read, {})
      yield* read(Effect.succeed({ messages: [7] }))

      seconds = 2
      const late = yield* Deferred.make()
      const lacking = yield* Effect.forkChild(read(Deferred.await(late)), { startImmediately: true })
      seconds = 3
      yield* read(Effect.succeed({ messages: [7] }))
      seconds = 4
      yield* Deferred.succeed(late, { messages: [] })
      yield* Fiber.join(lacking)

      assert.deepStrictEqual(
        witness.setbacks.map(({ from, to }) => [from, to]),
        [[1, 4]]
      )
    })
  )
})
