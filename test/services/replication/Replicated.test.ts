import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Layer, Option, Result, Schema } from "effect"
import { TestClock } from "effect/testing"
import { Node } from "../../../src/services/Node.ts"
import * as CausalOrder from "../../../src/services/replication/CausalOrder.ts"
import * as Flush from "../../../src/services/replication/Flush.ts"
import * as Replicated from "../../../src/services/replication/Replicated.ts"
import * as Topology from "../../../src/services/replication/Topology.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

type Numbers = ReadonlyArray<number>
type Fold = Replicated.Mergeable<Numbers, number, number>

const insert = (numbers: Numbers, number: number) => [...new Set([...numbers, number])].toSorted((a, b) => a - b)

/** A sorted set of integers. */
const set: Fold = {
  initial: [],
  item: Schema.Int,
  apply: insert,
  element: Schema.Int,
  snapshot: (numbers) => numbers,
  merge: (numbers, others) => others.reduce(insert, numbers)
}

const start = Effect.fnUntraced(function* (
  foldOf: (id: string) => Fold,
  { outputCommit = false, ...options }: TestCluster.Options & { outputCommit?: boolean } = {}
) {
  const states = new Map<string, Replicated.Shared<Numbers, number>>()
  const layer = Layer.effectDiscard(
    Effect.gen(function* () {
      const { id } = yield* Node
      states.set(id, yield* Replicated.gossip("numbers", foldOf(id), { outputCommit }))
    })
  ).pipe(Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.after("50 millis"))]))
  const cluster = yield* TestCluster.start(layer, options)
  const at = (id: string) => states.get(id)!
  const add = (id: string, number: number) => withTime(at(id).modify(() => [undefined, Option.some(number)]))
  return { cluster, at, add }
})

describe("a replicated fold", () => {
  it.effect("applies an item once at every node, and tells its own node apart", () =>
    Effect.gen(function* () {
      const { add, at } = yield* start(() => ({ ...set, apply: (all, n, { isOwn }) => [...all, isOwn ? n : -n] }))
      yield* add("n0", 1)
      assert.deepStrictEqual([yield* at("n0").get, yield* at("n1").get], [[1], []])
      yield* withTime(at("n1").changed)
      yield* TestClock.adjust("5 seconds")
      assert.deepStrictEqual([yield* at("n0").get, yield* at("n1").get], [[1], [-1]])
    })
  )

  it.effect("changes nothing if a decision refuses, throws, or has an item that does not match the schema", () =>
    Effect.gen(function* () {
      const { add, at } = yield* start(() => set)
      assert.strictEqual(yield* Effect.flip(at("n0").modifyOrFail(() => Result.fail("refused"))), "refused")
      assert.isTrue(Exit.hasDies(yield* Effect.exit(at("n0").modify(() => assert.fail("thrown")))))
      assert.isTrue(Exit.hasDies(yield* Effect.exit(add("n0", 0.5))))
      yield* add("n0", 1)
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual([yield* at("n0").get, yield* at("n1").get], [[1], [1]])
    })
  )

  it.effect("stops a node whose `apply` throws, so it never reports items that its state lacks", () =>
    Effect.gen(function* () {
      const throwing: Fold = { ...set, apply: (all, n) => (n === 0 ? assert.fail("zero") : insert(all, n)) }
      const { at, cluster } = yield* start((id) => (id === "n1" ? throwing : set), {
        onFailure: () => Effect.void,
        durability: "replicated"
      })
      yield* Effect.forEach([1, 0, 2, 3], (n) => at("n0").submit(() => [undefined, Option.some(n)]))
      assert.strictEqual((yield* withTime(Effect.flip(at("n0").durable)))._tag, "Timeout")
      assert.isTrue(Exit.hasDies(yield* withTime(Fiber.await(cluster.node("n1").program))))
    })
  )

  it.effect("shows only durable items in `get`, and all items in `peek`", () =>
    Effect.gen(function* () {
      const { add, at, cluster } = yield* start(() => set, { durability: "replicated" })
      // A node that has not recovered from its peers would not even accept the item.
      yield* withTime(at("n0").restored)
      yield* cluster.isolate("n0")
      assert.strictEqual((yield* Effect.flip(add("n0", 1)))._tag, "Timeout")
      assert.strictEqual((yield* withTime(Effect.flip(at("n0").get)))._tag, "Timeout")
      assert.deepStrictEqual(yield* at("n0").peek, [1])
      yield* cluster.heal
      assert.deepStrictEqual(yield* withTime(at("n0").get), [1])
    })
  )

  it.effect("appends the item that it wants at a flush, and applies it like any other", () =>
    Effect.gen(function* () {
      const atFlush = { isWanted: (all: Numbers) => all.includes(1) && !all.includes(2), make: () => 2 }
      const { add, at } = yield* start((id) => (id === "n1" ? { ...set, atFlush } : set))
      yield* TestClock.adjust("10 seconds")
      yield* add("n0", 1)
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(yield* at("n0").get, [1, 2])
      assert.deepStrictEqual(yield* at("n1").get, [1, 2])
    })
  )

  it.effect("retires the log of a restarted node, and settles on its new log", () =>
    Effect.gen(function* () {
      const { at, cluster } = yield* start(() => ({
        ...set,
        retire: (all, { incarnation }) => insert(all, -incarnation),
        settle: (all, logs) => insert(all, logs[1]!.incarnation)
      }))
      yield* TestClock.adjust("20 seconds")
      const before = (yield* at("n1").origin).incarnation
      yield* cluster.restart("n1")
      yield* TestClock.adjust("20 seconds")
      assert.sameMembers([...(yield* at("n0").get)], [before, -before, (yield* at("n1").origin).incarnation])
      assert.strictEqual(yield* at("n1").restarts, 1)
    })
  )

  it.effect("lets a restarted node wait until it has the items that it had acknowledged", () =>
    Effect.gen(function* () {
      const { add, at, cluster } = yield* start(() => set, { durability: "replicated" })
      yield* add("n0", 1)
      yield* cluster.isolate("n0")
      yield* cluster.restart("n0")
      assert.strictEqual((yield* withTime(Effect.flip(at("n0").restored)))._tag, "Timeout")
      yield* cluster.heal
      yield* withTime(at("n0").restored)
      assert.deepStrictEqual(yield* at("n0").peek, [1])
    })
  )

  it.effect("with output commit, shows a peer no item that a crash could take from its own node", () =>
    Effect.gen(function* () {
      const { at, cluster } = yield* start(() => set, { durability: "synced", outputCommit: true })
      yield* at("n0").submit(() => [undefined, Option.some(1)])
      yield* withTime(Effect.repeat(Effect.delay(at("n1").peek, 10), { until: (all) => all.length > 0 }))
      yield* cluster.isolate("n0")
      yield* cluster.restart("n0")
      yield* withTime(at("n0").caughtUp)
      assert.deepStrictEqual(yield* at("n0").peek, [1])
    })
  )
})

describe("a fold in causal order", () => {
  it.effect(
    "that is not strict goes on after an item that one node cannot read, although later items depend on it",
    () =>
      Effect.gen(function* () {
        type Item = CausalOrder.Caused & { readonly number: number }
        const foldOf = (id: string) =>
          CausalOrder.ordered<Numbers, Item, number>({
            initial: [],
            item: Schema.Struct({ after: CausalOrder.After, number: id === "n2" ? Schema.Natural : Schema.Int }),
            strict: false,
            placeholder: { after: [], number: 0 },
            apply: (all, { number }) => (number === 0 ? all : [...all, number]),
            element: Schema.Int,
            snapshot: set.snapshot,
            merge: set.merge
          })
        const states = new Map<string, Replicated.Shared<CausalOrder.Causal<Numbers, Item>, Item>>()
        const layerOf = (id: string) =>
          Layer.effectDiscard(
            Effect.map(Replicated.gossip("numbers", foldOf(id)), (state) => states.set(id, state))
          ).pipe(Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)]))
        yield* TestCluster.start(layerOf, { nodes: 3 })
        const add = (id: string, number: number) =>
          states
            .get(id)!
            .submit((causal, log) => [undefined, Option.some({ after: CausalOrder.causes(causal, log), number })])
            .pipe(Effect.andThen(TestClock.adjust("2 seconds")))
        yield* Effect.all([add("n0", -1), add("n1", 2), add("n0", 3)])
        assert.deepStrictEqual((yield* states.get("n1")!.peek).state, [-1, 2, 3])
        assert.deepStrictEqual((yield* states.get("n2")!.peek).state, [2, 3])
      })
  )
})

describe("a local fold", () => {
  it.effect("does not apply an item that its journal refuses, so it shows nothing that a restart would lose", () =>
    Effect.gen(function* () {
      const states: Array<Replicated.Replicated<Numbers, number>> = []
      const layer = Layer.effectDiscard(Effect.map(Replicated.local("numbers", set), (state) => states.push(state)))
      const cluster = yield* TestCluster.start(layer, { nodes: 1, durability: "synced" })
      const add = (number: number) => withTime(states[0]!.modify(() => [undefined, Option.some(number)]))
      assert.isTrue(Exit.hasDies(yield* Effect.exit(add(0.5))))
      yield* add(1)
      assert.deepStrictEqual(yield* states[0]!.get, [1])
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* states[1]!.get, [1])
    })
  )
})
