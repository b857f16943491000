import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as TestNode from "../../support/services/TestNode.ts"

it.effect("a node may compute for longer than it may wait while it stops, as on a busy machine", () =>
  Effect.gen(function* () {
    let steps = 0
    const step = Effect.sync(() => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150)
      steps += 1
    })
    const busy = Effect.addFinalizer(() => Effect.replicateEffect(Effect.andThen(step, Effect.yieldNow), 30))
    yield* Effect.scoped(TestNode.start(Layer.effectDiscard(busy)))
    assert.strictEqual(steps, 30)
  })
)
