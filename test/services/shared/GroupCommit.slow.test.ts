import { assert, it } from "@effect/vitest"
import { Effect, Latch } from "effect"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import * as GroupCommit from "../../../src/services/shared/GroupCommit.ts"

it.live("a group commit whose queue is never empty keeps no results of its earlier batches", () =>
  Effect.gen(function* () {
    const results: Array<WeakRef<object>> = []
    const isEnough = yield* Latch.make()
    const makeResult = (): object => {
      const result = {}
      results.push(new WeakRef(result))
      return result
    }
    const run = (batch: ReadonlyArray<number>) =>
      results.length < 500
        ? Effect.map(Effect.sleep(1), () => batch.map(makeResult))
        : Effect.andThen(isEnough.open, Effect.never)
    const group = yield* GroupCommit.make({ max: 10, run })
    yield* Effect.replicateEffect(Effect.forkScoped(Effect.forever(group.submit(0))), 30)
    yield* isEnough.await
    setFlagsFromString("--expose-gc")
    runInNewContext("gc")()
    assert.isAtMost(results.filter((result) => result.deref() !== undefined).length, 50)
  })
)
