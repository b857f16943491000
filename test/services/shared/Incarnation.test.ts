import { assert, describe, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import { TestClock } from "effect/testing"
import { idGenerator } from "../../../src/services/shared/Incarnation.ts"
import * as TestNode from "../../support/services/TestNode.ts"

describe("the ids of an incarnation", () => {
  it.effect("gives a new id each time, on every node and in every incarnation of a node", () =>
    Effect.gen(function* () {
      const incarnations = yield* Effect.forEach(["n1", "n1", "n1", "n2", "n11"], (id) =>
        Effect.flatMap(TestNode.services({ id }), ({ context }) => Effect.provideContext(idGenerator, context))
      )
      const ids = (yield* Effect.forEach(incarnations, Effect.replicateEffect(100))).flat()
      assert.strictEqual(new Set(ids).size, ids.length)
    }).pipe(Random.withSeed("incarnations"))
  )

  it.effect("gives different ids after a restart at the same timestamp, as happens if the clock steps back", () =>
    Effect.gen(function* () {
      const start = Effect.flatMap(TestNode.services({ id: "n1" }), ({ context }) =>
        Effect.provideContext(idGenerator, context)
      )
      const first = yield* Effect.replicateEffect(Effect.flatten(start), 20)
      assert.strictEqual(new Set(first).size, 20)
      yield* TestClock.adjust("20 millis")
      assert.notInclude(first, yield* Effect.flatten(start))
    }).pipe(Random.withSeed("restarts"))
  )
})
