import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Schema } from "effect"
import { PreconditionFailed } from "../../src/protocol/RpcError.ts"
import * as Kv from "../../src/services/Kv.ts"
import { increment } from "./counters.ts"
import { withTime } from "./settle.ts"

describe("Policy.retry", () => {
  it.effect("gives up after the same time if the wall clock is set back", () =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      const wallMillis = () => clock.currentTimeMillisUnsafe() - (clock.currentTimeMillisUnsafe() < 1_000 ? 0 : 60_000)
      const setBack = { ...clock, currentTimeMillisUnsafe: wallMillis, currentTimeMillis: Effect.sync(wallMillis) }
      const conflict = new PreconditionFailed({ text: "another write came first" })
      const contended = Kv.fromStore("lin-kv", {
        read: () => Effect.succeed(1),
        write: () => Effect.void,
        cas: () => Effect.fail(conflict)
      }).collection({ key: Schema.String, value: Schema.Int })
      const update = Effect.provideService(contended.update("a", increment), Clock.Clock, setBack)
      assert.deepStrictEqual(yield* withTime(Effect.flip(update)), conflict)
      assert.isAtLeast(clock.currentTimeMillisUnsafe(), 4_000)
      assert.isAtMost(clock.currentTimeMillisUnsafe(), 4_200)
    })
  )
})
