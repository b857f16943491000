import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { PreconditionFailed } from "../../../src/protocol/RpcError.ts"
import * as Kv from "../../../src/services/Kv.ts"
import { increment } from "../../../test/services/counters.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import * as VirtualTime from "../../world/time/VirtualTime.ts"

describe("Policy.retry", () => {
  it.effect("gives up after the same time if the wall clock is set back", () =>
    Effect.gen(function* () {
      const time = VirtualTime.make()
      const machine = new VirtualTime.MachineClock()
      const conflict = new PreconditionFailed({ text: "another write came first" })
      const contended = Kv.fromStore("lin-kv", {
        read: () => Effect.succeed(1),
        write: () => Effect.void,
        cas: () => Effect.fail(conflict)
      }).collection({ key: Schema.String, value: Schema.Int })
      time.after(1_000_000_000, () => machine.set(time.nowNanos(), { aheadMillis: -60_000, driftPpm: 0 }))
      const error = yield* time.run(
        Effect.provide(
          Effect.flip(contended.update("a", increment)),
          time.layer({ random: Seeds.random("0", "retries"), machine })
        )
      )
      assert.deepStrictEqual(error, conflict)
      assert.isAtLeast(time.nowNanos() / 1e9, 4)
      assert.isAtMost(time.nowNanos() / 1e9, 4.2)
    })
  )
})
