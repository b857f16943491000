import { assert, describe, it } from "@effect/vitest"
import { Effect, Random, Ref } from "effect"
import { TestClock } from "effect/testing"
import { challenges } from "../../src/challenges/registry.ts"
import { findStrategy } from "../../src/challenges/Challenge.ts"
import { Broadcast, Counter } from "../../src/protocol/WorkloadCalls.ts"
import { settle } from "../support/services/settle.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

const defaultOf = (id: string) => findStrategy(challenges.find((challenge) => challenge.id === id)!)!.layer

describe("settle", () => {
  it.effect("waits for a fiber however often it yields, also beside another settle", () =>
    Effect.gen(function* () {
      const turns = yield* Ref.make(0)
      const turn = Effect.andThen(
        Effect.yieldNow,
        Ref.update(turns, (count) => count + 1)
      )
      yield* Effect.forkChild(Effect.replicateEffect(turn, 500))
      yield* Effect.all([settle, settle], { concurrency: 2 })
      assert.strictEqual(yield* Ref.get(turns), 500)
    })
  )
})

describe("chance", () => {
  const draws = new Set<number>()
  it.effect.each([1, 2])("is the same in each run of a test", () =>
    Effect.gen(function* () {
      draws.add(yield* Random.next)
      assert.strictEqual(draws.size, 1)
    })
  )
})

describe("TestCluster", () => {
  it.effect("carries no message over a cut link until it is healed", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(defaultOf("3c"), { latency: "5 millis" })
      yield* cluster.cut("n0", "n1")
      yield* cluster.ask("n0", `{"type":"broadcast","message":7e0}`)
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual(yield* cluster.call("n1", Broadcast.read, {}), { messages: [] })
      yield* cluster.heal
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual(yield* cluster.call("n1", Broadcast.read, {}), { messages: [7] })
    })
  )

  it.effect.each([
    ["synced", [7]],
    ["memory", []]
  ] as const)("restarts a node with its disk and without its memory: %s", ([durability, messages]) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(defaultOf("3c"), { durability })
      yield* cluster.isolate("n0")
      yield* cluster.call("n0", Broadcast.broadcast, { message: 7 })
      assert.strictEqual((yield* cluster.restart("n0")).type, "init_ok")
      assert.deepStrictEqual(yield* cluster.call("n0", Broadcast.read, {}), { messages })
    })
  )

  it.effect("shares the stores between the nodes", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(defaultOf("4"))
      yield* cluster.call("n0", Counter.add, { delta: 3 })
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual(yield* cluster.call("n1", Counter.read, {}), { value: 3 })
    })
  )
})
