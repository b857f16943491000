import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer } from "effect"
import { layer } from "../../../../src/challenges/6-transactions/alternatives/totalOrder.ts"
import { Reconnections } from "../../../../src/services/kv/Store.ts"
import type { TestPeer } from "../../../../src/services/transport/TestTransport.ts"
import { withTime } from "../../../support/services/settle.ts"
import * as TestNode from "../../../support/services/TestNode.ts"
import * as TestStore from "../../../support/services/TestStore.ts"

const start = Effect.fnUntraced(function* (peer: TestPeer, connection = () => 0) {
  const settings = Layer.succeed(Reconnections, connection)
  const node = yield* TestNode.start(layer, { peers: { "lin-kv": peer }, settings })
  const run = (...txn: ReadonlyArray<unknown>) => withTime(node.ask({ type: "txn", txn }))
  const read = (keys: ReadonlyArray<unknown>) =>
    Effect.map(run(...keys.map((key) => ["r", key, null])), ({ txn }) =>
      (txn as ReadonlyArray<readonly unknown[]>).map(([, , value]) => value)
    )
  return { read, run }
})

const keys = Array.range(0, 99)

describe("transactions that are totally ordered by the store", () => {
  it.effect("are all recovered by a restarted node and by a lagging node, however many there are", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const behind = yield* start(store.peer)
      const ahead = yield* start(store.peer)
      for (const count of [1, 7, 8, 9, 40]) {
        yield* behind.run(["w", "last", count])
        for (const i of Array.range(1, count)) {
          yield* ahead.run(["w", i % 2 === 0 ? "even" : i, count * i])
        }
        const expected = yield* ahead.read([...keys, "even", "last"])
        assert.strictEqual(expected.at(-1), count)
        assert.deepStrictEqual(yield* behind.read([...keys, "even", "last"]), expected)
        assert.deepStrictEqual(yield* (yield* start(store.peer)).read([...keys, "even", "last"]), expected)
      }
    })
  )

  it.effect("are kept in values of bounded size", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const { run } = yield* start(store.peer)
      for (const i of Array.range(1, 80)) {
        yield* run(...Array.range(1, 10).map((key) => ["w", `${i} ${key}`, i]))
      }
      const [root, ...pages] = [...store.values.entries()]
        .toSorted(([a]) => (a === '"root"' ? -1 : 1))
        .map(
          ([, value]) => value as { readonly batches: ReadonlyArray<unknown>; readonly writes: ReadonlyArray<unknown> }
        )
      assert.isAtMost(root!.batches.length, 16)
      assert.isAtMost(Math.max(...pages.map(({ writes }) => writes.length)), 512 + 8 * 10)
    })
  )

  it.effect("leave no long value in the root, which every later compare-and-set would carry", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const { run } = yield* start(store.peer)
      const long = "x".repeat(2 << 20)
      yield* run(["w", "before", 1])
      yield* run(["w", "long", long])
      yield* run(["w", "after", 2])
      assert.isBelow(JSON.stringify(store.values.get('"root"')).length, 1_000)
      const [before, after, stored] = yield* (yield* start(store.peer)).read(["before", "after", "long"])
      assert.deepStrictEqual([before, after, stored === long], [1, 2, true])
    })
  )

  it.effect("are forgotten if the store returns from a backup without them", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      let connection = 0
      const { read, run } = yield* start(store.peer, () => connection)
      yield* run(["w", "kept", 1])
      const backup = store.values.get('"root"')
      yield* run(["w", "lost", 2])
      store.values.set('"root"', backup)
      connection += 1
      assert.deepStrictEqual(yield* read(["kept", "lost"]), [1, null])
    })
  )

  it.effect("take one request to the store each while no other node writes", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const { run } = yield* start(store.peer)
      yield* Effect.forEach([1, 2, 3], (value) => run(["w", "x", value]))
      assert.deepStrictEqual(
        store.requests.map(({ type }) => type),
        ["read", "cas", "cas", "cas"]
      )
    })
  )
})
