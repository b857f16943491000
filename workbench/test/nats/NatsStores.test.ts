import { assert, describe, it } from "@effect/vitest"
import { Array, Duration, Effect, Option, Queue } from "effect"
import * as NatsCluster from "../../nats/NatsCluster.ts"
import { ClusterName } from "../../nats/NatsCluster.ts"
import { Nats } from "../../nats/Nats.ts"
import { Disconnected } from "../../nats/NatsError.ts"
import * as NatsNode from "../../nats/NatsNode.ts"
import * as NatsStores from "../../nats/NatsStores.ts"
import * as Bucket from "../../nats/Bucket.ts"
import { Json } from "../../../src/protocol/Json.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { KeyValue, Timestamp } from "../../../src/protocol/Services.ts"
import { fromStore } from "../../../src/services/kv/Kv.ts"
import * as Policy from "../../../src/services/Policy.ts"
import { assertStoresOptionalFields } from "../../../test/support/services/kv/assertStoresOptionalFields.ts"
import * as LogRecorder from "../../../test/support/services/LogRecorder.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"
import released from "../fixtures/released/clusters/de71d8da.json" with { type: "json" }

const cluster = ClusterName.make("test")

/** Repeats a call until the services are up, and gives it more time in each attempt, as a busy machine needs. */
const onceServed = <A, E>(call: Effect.Effect<A, E>, millis = 100): Effect.Effect<A> =>
  Effect.catch(Effect.timeout(call, millis), () => Effect.delay(onceServed(call, 2 * millis), 10))

describe.skipIf(!NatsServer.isInstalled)("the stores on JetStream", () => {
  it.live("give increasing timestamps as lin-tso", () =>
    Effect.gen(function* () {
      yield* Effect.forkScoped(NatsStores.serve(cluster))
      const client = yield* NatsNode.makeClient(cluster)
      const next = Effect.map(client.call(Timestamp, NodeId.make("lin-tso"), {}), ({ ts }) => ts)
      let last = yield* onceServed(next)
      for (const _ of Array.range(1, 5)) {
        const together = yield* Effect.all(Array.replicate(next, 20), { concurrency: "unbounded" })
        assert.strictEqual(new Set(together).size, 20)
        assert.isAbove(Math.min(...together), last)
        last = Math.max(...together)
      }
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("answer each request in parts exactly once, if three processes serve them", () =>
    Effect.gen(function* () {
      const { entries, layer } = LogRecorder.make()
      yield* Effect.replicateEffect(Effect.forkScoped(Effect.provide(NatsStores.serve(cluster), layer)), 3)
      const areUp = () => entries.filter(({ text }) => text.includes("are up")).length === 3
      yield* Effect.repeat(Effect.sleep("10 millis"), { until: areUp })
      const client = yield* NatsNode.makeClient(cluster)
      const replies = yield* (yield* Nats).subscribe(NatsCluster.subject(cluster, "to", client.id))
      // A request with this key has three parts.
      const key = "k".repeat(10_000)
      for (const from of Array.range(0, 19)) {
        yield* client.call(KeyValue.cas, NodeId.make("lin-kv"), { key, from, to: from + 1, create_if_not_exists: true })
      }
      assert.deepStrictEqual(yield* client.call(KeyValue.read, NodeId.make("lin-kv"), { key }), { value: 20 })
      assert.deepStrictEqual(
        (yield* Queue.takeN(replies, 21)).map((reply) => reply.json().body.type),
        [...Array.replicate("cas_ok", 20), "read_ok"]
      )
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConfigured("max_payload: 4096")),
      Effect.provideService(Policy.RpcTimeout, Duration.seconds(30))
    )
  )

  it.live.each([
    { when: "while they were being created", away: 4, hasRecord: false },
    { when: "while the cluster's record was read", away: 1, hasRecord: true }
  ])("are served again after the server went down $when", ({ away, hasRecord }) =>
    Effect.gen(function* () {
      if (hasRecord) {
        yield* NatsCluster.join(cluster, { challenge: "1", strategy: "echo", build: "1", size: 1 })
      }
      const nats = yield* Nats
      let requests = 0
      const lossy = Nats.of({
        ...nats,
        isConnected: () => requests !== away,
        request: (ask) => {
          requests += 1
          return requests === away ? Effect.fail(new Disconnected({ text: "away" })) : nats.request(ask)
        }
      })
      yield* Effect.forkScoped(Effect.provideService(NatsStores.serve(cluster), Nats, lossy))
      const client = yield* NatsNode.makeClient(cluster)
      const { ts } = yield* onceServed(client.call(Timestamp, NodeId.make("lin-tso"), {}))
      assert.isAtLeast(ts, 0)
      assert.isAbove(requests, away)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("say in their replies and in their log that they need a restart after their cluster was removed", () =>
    Effect.gen(function* () {
      const { entries, layer } = LogRecorder.make()
      const logged = (text: string) =>
        Effect.repeat(Effect.sleep("10 millis"), { until: () => entries.some((entry) => entry.text.includes(text)) })
      yield* Effect.forkScoped(Effect.provide(NatsStores.serve(cluster), layer))
      yield* logged("are up")
      yield* NatsCluster.remove(cluster)
      const client = yield* NatsNode.makeClient(cluster)
      // nats-server 2.9 does not answer a read of a removed `lww-kv` at all.
      const calls = ["lin-kv", "seq-kv"].flatMap((name) => [
        client.call(KeyValue.write, NodeId.make(name), { key: "k", value: 1 }),
        client.call(KeyValue.read, NodeId.make(name), { key: "k" }),
        client.call(KeyValue.cas, NodeId.make(name), { key: "k", from: 1, to: 2 })
      ])
      for (const call of [...calls, client.call(Timestamp, NodeId.make("lin-tso"), {})]) {
        assert.match((yield* Effect.flip(call)).text, /was removed.*restart .*glomers services/)
      }
      yield* logged("The stores of test are gone")
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(Policy.RpcTimeout, Duration.seconds(30))
    )
  )

  it.live("continue a cluster that release 0.8.0 has created", () =>
    Effect.gen(function* () {
      const records = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Json)
      yield* records.write("cluster", released)
      const joined = yield* NatsCluster.join(cluster, { challenge: "5b", strategy: "sharded", build: "later" })
      assert.deepStrictEqual([joined.nodes, joined.build], [released.nodes, "later"])
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("refuse a cluster of a newer release, and name that release", () =>
    Effect.gen(function* () {
      const records = yield* Bucket.open(NatsCluster.bucket(cluster, "record"), Json)
      yield* records.write("cluster", { format: { name: "cluster", version: 2, since: "0.7.0" } })
      const error = yield* Effect.flip(NatsCluster.join(cluster, { challenge: "1", strategy: "echo", build: "1" }))
      assert.match(error.text, /^[^\n]+: its format, cluster 2, needs glomers 0\.7\.0 or newer$/)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("accept any JSON value as a key or value, and are shared by all clients", () =>
    Effect.gen(function* () {
      for (const name of NatsStores.storeNames) {
        const open = Effect.map(NatsStores.store(cluster, name), (store) =>
          fromStore(name, store).collection({ key: Json, value: Json })
        )
        const [one, other] = [yield* open, yield* open]
        const keys = ["a b", 1, "1", null, { b: [1], a: "ä.*>" }, "long".repeat(2000)]
        for (const [at, key] of keys.entries()) {
          assert.strictEqual((yield* Effect.flip(one.read(key)))._tag, "KeyDoesNotExist")
          assert.strictEqual((yield* Effect.flip(one.cas(key, 0, 1)))._tag, "KeyDoesNotExist")
          yield* one.createIfNotExists(key, { x: 1, y: at })
          assert.strictEqual((yield* Effect.flip(other.createIfNotExists(key, at)))._tag, "KeyAlreadyExists")
          assert.strictEqual((yield* Effect.flip(other.cas(key, 7, 8)))._tag, "PreconditionFailed")
          yield* other.cas(key, { y: at, x: 1 }, at)
        }
        assert.deepStrictEqual(yield* Effect.forEach(keys, one.read), [0, 1, 2, 3, 4, 5])
        assert.strictEqual((yield* one.read({ a: "ä.*>", b: [1] })) as number, 4)

        const increment = one.update("n", (n) => (Option.getOrElse(n, () => 0) as number) + 1)
        yield* Effect.all(Array.replicate(increment, 30), { concurrency: "unbounded" })
        assert.strictEqual((yield* other.read("n")) as number, 30)
      }
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("store a value without its optional fields that are undefined", () =>
    NatsStores.store(cluster, "lin-kv").pipe(
      Effect.flatMap((store) => assertStoresOptionalFields(fromStore("lin-kv", store))),
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected)
    )
  )

  it.live("can be cleared, and clearing creates no bucket", () =>
    Effect.gen(function* () {
      yield* NatsStores.clear(cluster)
      assert.deepStrictEqual(yield* Bucket.names, [])
      const { cas, read, write } = yield* NatsStores.store(cluster, "lin-kv")
      yield* write("a", 1)
      yield* NatsStores.clear(cluster)
      assert.strictEqual((yield* Effect.flip(read("a")))._tag, "KeyDoesNotExist")
      yield* cas("a", { from: 0, to: 2, create: true })
      assert.strictEqual(yield* read("a"), 2)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )
})
