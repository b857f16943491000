import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber, Layer } from "effect"
import { TestClock } from "effect/testing"
import * as totalOrder from "../../../src/challenges/6-transactions/alternatives/totalOrder.ts"
import * as datomic from "../../../src/challenges/append/datomic.ts"
import { Reconnections } from "../../../src/services/kv/Store.ts"
import type { TestBody, TestPeer } from "../../../src/services/transport/TestTransport.ts"
import { isError } from "../../support/services/replies.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import * as TestStore from "../../support/services/TestStore.ts"

/** What `lin-kv` does with a request. `apply` executes the request, and returns the reply. */
type Behaviour = (body: TestBody, apply: ReturnType<TestPeer>) => ReturnType<TestPeer>

const works: Behaviour = (_, apply) => apply
const refuses: Behaviour = () => Effect.succeed({ type: "error", code: 11, text: "disconnected" })
const isSilent: Behaviour = () => Effect.undefined

const appliedWrites = ({ conflicts, requests }: TestStore.TestStore) =>
  requests.filter(({ type }) => type === "cas").length - conflicts()

describe.each([
  { name: "total-order", layer: totalOrder.layer, f: "w", once: 1 },
  { name: "datomic", layer: datomic.layer, f: "append", once: [1] }
])("a write in doubt: $name", ({ f, layer, once }) => {
  /** The store treats the requests of n0 as `behave` says, and always works for n1. */
  const start = Effect.gen(function* () {
    const store = TestStore.make()
    let behaviour = works
    let connection = 0
    const cluster = yield* TestCluster.start(layer, {
      peers: { "lin-kv": (message) => (message.src === "n0" ? behaviour : works)(message.body, store.peer(message)) },
      settings: Layer.succeed(Reconnections, () => connection)
    })
    const run = (id: string, ...txn: ReadonlyArray<unknown>) => cluster.node(id).ask({ type: "txn", txn })
    const behave = (next: Behaviour) => void (behaviour = next)
    yield* withTime(run("n0", [f, "other", 0]))
    return {
      behave,
      cluster,
      run,
      store,
      /** The next compare-and-set is applied, and its connection is lost. */
      breakAfterWrite: (outage: Behaviour) =>
        behave((body, apply) =>
          body.type === "cas"
            ? Effect.map(apply, () => (behave(outage), { type: "error", code: 0, text: "the connection was lost" }))
            : apply
        ),
      reconnect: () => (behave(works), connection++),
      /** A transaction that reads null exactly if it runs for the first time. */
      write: Effect.forkChild(run("n0", ["r", "x", null], [f, "x", 1]), { startImmediately: true }),
      read: Effect.map(withTime(run("n1", ["r", "x", null])), ({ txn }) => (txn as Array<Array<unknown>>)[0]![2])
    }
  })

  const firstRun = [
    ["r", "x", null],
    [f, "x", 1]
  ]

  it.effect.each([
    ["refuses", refuses],
    ["is silent", isSilent]
  ] as const)("fails indefinitely and has run once if the store %s for long after applying it", ([, outage]) =>
    Effect.gen(function* () {
      const { breakAfterWrite, read, reconnect, store, write } = yield* start
      breakAfterWrite(outage)
      isError(yield* withTime(Fiber.join(yield* write), "5 seconds"), 0, "")
      reconnect()
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual([yield* read, appliedWrites(store)], [once, 2])
    })
  )

  it.effect("fails indefinitely if the root cannot be read, even with a definite error", () =>
    Effect.gen(function* () {
      const { breakAfterWrite, write } = yield* start
      breakAfterWrite(() => Effect.succeed({ type: "error", code: 14, text: "aborted" }))
      isError(yield* withTime(Fiber.join(yield* write)), 0, "may have been committed")
    })
  )

  it.effect("succeeds and has run once if the store returns in time, after other transactions", () =>
    Effect.gen(function* () {
      const { breakAfterWrite, read, reconnect, run, write } = yield* start
      breakAfterWrite(isSilent)
      const writing = yield* write
      yield* TestClock.adjust(0)
      // Enough batches to move that of n0 into a page of `total-order`.
      yield* withTime(Effect.forEach(Array.range(1, 40), (key) => run("n1", [f, key, key])))
      reconnect()
      assert.deepStrictEqual<unknown>((yield* withTime(Fiber.join(writing))).txn, firstRun)
      assert.deepStrictEqual(yield* read, once)
    })
  )

  it.effect("succeeds and has run once if a copy of its request is applied and the other copy is refused", () =>
    Effect.gen(function* () {
      const { behave, read, write } = yield* start
      behave((body, apply) => (body.type === "cas" ? Effect.andThen(apply, apply) : apply))
      assert.deepStrictEqual<unknown>((yield* withTime(Fiber.join(yield* write))).txn, firstRun)
      assert.deepStrictEqual(yield* read, once)
    })
  )

  it.effect("is not run again while its request may still arrive", () =>
    Effect.gen(function* () {
      const { behave, read, store, write } = yield* start
      // The first copy is refused. Another copy is delayed until just before the next compare-and-set.
      behave((body, delayed) => {
        if (body.type !== "cas") {
          return delayed
        }
        behave((next, apply) => (next.type === "cas" ? Effect.andThen(delayed, apply) : apply))
        return refuses(body, delayed)
      })
      assert.deepStrictEqual<unknown>((yield* withTime(Fiber.join(yield* write))).txn, firstRun)
      assert.deepStrictEqual([yield* read, appliedWrites(store)], [once, 2])
    })
  )

  it.effect("runs again on the new state if another node was faster", () =>
    Effect.gen(function* () {
      const { behave, run, write } = yield* start
      behave((body, apply) => (body.type === "cas" ? Effect.delay(apply, "50 millis") : apply))
      const writing = yield* write
      yield* withTime(Effect.andThen(TestClock.adjust(0), run("n1", [f, "x", 1])))
      assert.deepStrictEqual<unknown>((yield* withTime(Fiber.join(writing))).txn, [
        ["r", "x", once],
        [f, "x", 1]
      ])
    })
  )
})

describe("a batch that needs a value which the store has lost", () => {
  it.effect("is abandoned, so later transactions are served", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(datomic.layer, { nodes: 1 })
      const { values } = cluster.stores["lin-kv"]
      values.set(`"root of lists"`, { tree: "lost", batches: {} })
      isError(yield* cluster.ask("n0", { type: "txn", txn: [["r", "x", null]] }), 0, "")
      values.clear()
      yield* TestClock.adjust("27 seconds")
      assert.strictEqual((yield* cluster.ask("n0", { type: "txn", txn: [["r", "x", null]] })).type, "txn_ok")
    })
  )
})
