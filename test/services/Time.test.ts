import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Schema } from "effect"
import { PreconditionFailed } from "../../src/protocol/RpcError.ts"
import * as Kv from "../../src/services/kv/Kv.ts"
import { increment } from "../support/services/counters.ts"
import { jumpingClock } from "../support/services/jumpingClock.ts"
import { withTime } from "../support/services/settle.ts"

describe("Policy.retry", () => {
  it.effect.each([-60_000, 60_000])("gives up after the same time if the wall clock jumps by %i ms", (millis) =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      const wrongClock = yield* jumpingClock(millis)
      const conflict = new PreconditionFailed({ text: "another write came first" })
      const contended = Kv.fromStore("lin-kv", {
        read: () => Effect.succeed(1),
        write: () => Effect.void,
        cas: () => Effect.fail(conflict)
      }).collection({ key: Schema.String, value: Schema.Int })
      const update = Effect.provideService(contended.update("a", increment), Clock.Clock, wrongClock)
      assert.deepStrictEqual(yield* withTime(Effect.flip(update)), conflict)
      assert.isAtLeast(clock.currentTimeMillisUnsafe(), 4_000)
      assert.isAtMost(clock.currentTimeMillisUnsafe(), 4_200)
    })
  )
})
