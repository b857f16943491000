import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { nowNanos, sleepUntil, toNanos } from "../../../world/time/Timeline.ts"
import * as VirtualTime from "../../../world/time/VirtualTime.ts"
import { simulate } from "../../support/world/time/simulate.ts"

describe("MonotonicTime", () => {
  it.effect("sleeps until a given time, and not at all if that time has passed", () =>
    simulate(
      VirtualTime.make(),
      Effect.gen(function* () {
        yield* sleepUntil(1_500_000.25)
        assert.strictEqual(yield* nowNanos, 1_500_001)
        yield* sleepUntil(1_000_000)
        assert.strictEqual(yield* nowNanos, 1_500_001)
      })
    )
  )

  it("converts any duration to nanoseconds", () => {
    assert.deepStrictEqual([Duration.zero, Duration.seconds(2.5), Duration.nanos(7n), Duration.infinity].map(toNanos), [
      0,
      2_500_000_000,
      7,
      Number.POSITIVE_INFINITY
    ])
  })
})
