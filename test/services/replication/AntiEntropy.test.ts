import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { itemsIn, start } from "../../support/services/replication/OneReplica.ts"

describe("a peer that compares its counts", () => {
  it.effect("receives the items that it lacks, again if they were lost", () =>
    Effect.gen(function* () {
      const { send, sentTo } = yield* start()
      yield* send("n0", { have: [1, 0, 0], runs: [[0, 0, [5]]] })
      for (let question = 1; question <= 2; question++) {
        yield* send("n2", { ask: "difference" })
        assert.lengthOf(sentTo("n2"), question)
        assert.deepInclude(sentTo("n2").at(-1), { answer: "items" })
        assert.deepStrictEqual(itemsIn(sentTo("n2").at(-1)), [[0, 0, [5]]])
      }
    })
  )

  it.effect("receives no reply if both nodes have the same items", () =>
    Effect.gen(function* () {
      const { send, sentTo } = yield* start()
      yield* send("n0", { have: [1, 0, 0], runs: [[0, 0, [5]]] })
      yield* send("n2", { have: [1, 0, 0], ask: "difference" })
      assert.deepStrictEqual(sentTo("n2"), [])
      yield* send("n2", { have: [1, 0, 0], ask: "always" })
      assert.lengthOf(sentTo("n2"), 1)
    })
  )

  it.effect("is asked in return for items that this node lacks", () =>
    Effect.gen(function* () {
      const { send, sentTo } = yield* start()
      yield* send("n2", { have: [0, 0, 3], ask: "difference" })
      assert.deepInclude(sentTo("n2")[0], { ask: "difference" })
    })
  )

  it.effect("is asked for missing items at least every second, however long its answers are lost", () =>
    Effect.gen(function* () {
      const { send, sentTo } = yield* start()
      yield* send("n0", { have: [1, 0, 0] })
      yield* TestClock.adjust("20 seconds")
      const before = sentTo("n0").length
      yield* TestClock.adjust("10 seconds")
      assert.isAtLeast(sentTo("n0").length - before, 10)
    })
  )

  it.effect("is not sent items by later comparisons once it reports that it has them", () =>
    Effect.gen(function* () {
      const { send, sentTo } = yield* start()
      yield* send("n0", { have: [1, 0, 0], runs: [[0, 0, [5]]] })
      yield* send("n2", { ask: "difference" })
      yield* send("n2", { have: [1, 0, 0] })
      yield* TestClock.adjust("30 seconds")
      const [, ...comparisons] = sentTo("n2")
      assert.isNotEmpty(comparisons)
      assert.deepStrictEqual(comparisons.flatMap(itemsIn), [])
    })
  )

  it.effect("is offered the items that do not fit into one message, and receives them once and all at once", () =>
    Effect.gen(function* () {
      const { send, sentTo } = yield* start()
      const items = Array.from({ length: 2_500 }, (_, index) => index)
      yield* send("n0", { have: [2_500, 0, 0], runs: [[0, 0, items]] })
      yield* send("n2", { ask: "difference" })
      assert.deepInclude(sentTo("n2")[0], { offer: 0 })
      const accept = { have: [1_000, 0, 0], accept: 0, missing: [[0, 1_000, 2_500]] }
      yield* Effect.andThen(send("n2", accept), send("n2", accept))
      assert.deepInclude(sentTo("n2").at(-1), { offer: 1 })
      const received = sentTo("n2").map((message) => {
        const [[, , run]] = itemsIn(message) as [[number, number, ReadonlyArray<number>]]
        return run.length
      })
      assert.deepStrictEqual(received, [1_000, 1_000, 500])
    })
  )
})
