import { assert, describe, it } from "@effect/vitest"
import { Array, Duration, Effect, Fiber, Queue, References, Schedule, Schema } from "effect"
import { defaultStrategy, findStrategy } from "../../../src/challenges/Challenge.ts"
import { find } from "../../../src/challenges/registry.ts"
import * as Bucket from "../../nats/Bucket.ts"
import { ClusterName, subject } from "../../nats/NatsCluster.ts"
import { LeaseTime } from "../../nats/Lease.ts"
import { Nats } from "../../nats/Nats.ts"
import { Disconnected } from "../../nats/NatsError.ts"
import * as NatsNode from "../../nats/NatsNode.ts"
import * as NatsStores from "../../nats/NatsStores.ts"
import { Echo, Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { echo } from "../../../test/support/services/testChallenges.ts"
import { LinKv } from "../../../src/services/kv/Kv.ts"
import * as Policy from "../../../src/services/Policy.ts"
import type { Transport } from "../../../src/services/transport/Transport.ts"
import * as LogRecorder from "../../../test/support/services/LogRecorder.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const cluster = ClusterName.make("test")
const [n0, n1, n2] = ["n0", "n1", "n2"].map((name) => NodeId.make(name)) as [NodeId, NodeId, NodeId]
const candidate = { challenge: "5b", strategy: "sharded", build: "1", size: 3 }

/** The default strategy of a challenge. */
const layerOf = (id: string) => {
  const challenge = find(id)!
  return findStrategy(challenge, defaultStrategy(challenge))!.layer
}

/** Repeats an idempotent call until the node is up and answers. */
const answered = <A, E, R>(call: Effect.Effect<A, E, R>) =>
  Effect.retry(call, Schedule.spaced("20 millis")).pipe(Effect.provideService(Policy.RpcTimeout, Duration.millis(200)))

/** Runs a test with a server of its own, and without the logs of its nodes. */
const quietly = <A, E, R>(test: Effect.Effect<A, E, R>) =>
  test.pipe(
    Effect.scoped,
    Effect.provide(NatsServer.layerConnected),
    Effect.provideService(References.MinimumLogLevel, "None")
  )

/** Gives the calls of a test enough time to carry megabytes. */
const patiently = <A, E, R>(test: Effect.Effect<A, E, R>) =>
  test.pipe(
    Effect.provideService(Policy.RpcTimeout, Duration.minutes(1)),
    Effect.provideService(Policy.WaitTimeout, Duration.minutes(1))
  )

describe.skipIf(!NatsServer.isInstalled)("a cluster on NATS", () => {
  it.live("runs an unchanged challenge, and shows all messages to observers", () =>
    Effect.gen(function* () {
      const layer = layerOf("5b")
      const messages = yield* (yield* Nats).subscribe(subject(cluster, "to"))
      for (const _ of [n0, n1, n2]) {
        yield* Effect.forkScoped(NatsNode.run(layer, { cluster, candidate }))
      }
      const client = yield* NatsNode.makeClient(cluster)
      yield* Effect.forEach([n0, n1, n2], (node) => answered(client.call(Kafka.poll, node, { offsets: {} })))
      const offsets = yield* Effect.forEach([n0, n1, n2, n0, n1, n2], (node, msg) =>
        client.call(Kafka.send, node, { key: "k", msg })
      )
      assert.strictEqual(new Set(offsets.map(({ offset }) => offset)).size, 6)
      for (const node of [n0, n1, n2]) {
        const { msgs } = yield* client.call(Kafka.poll, node, { offsets: { k: 0 } })
        assert.sameMembers(
          msgs["k"]!.map(([, msg]) => msg as number),
          [0, 1, 2, 3, 4, 5]
        )
      }
      const seen = (yield* Queue.takeAll(messages)).map((message) => message.json<{ readonly src: string }>().src)
      assert.includeMembers(seen, ["n0", "n1", "n2", client.id])
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("refuses nodes of another build, challenge or size, and unknown names", () =>
    Effect.gen(function* () {
      const refusal = (other: object, node?: NodeId) =>
        Effect.map(
          Effect.flip(NatsNode.join({ cluster, candidate: { ...candidate, ...other }, node })),
          ({ text }) => text
        )
      assert.match(yield* refusal({ size: undefined }), /no cluster test yet/)
      yield* NatsNode.join({ cluster, candidate, node: n0 })
      assert.match(
        yield* refusal({ build: "2" }),
        /^n0 of test runs the build 1, and this node is 2: end all nodes, then start them with the new build$/
      )
      assert.match(yield* refusal({ challenge: "3c" }), /runs 5b sharded, and this node is 3c sharded/)
      assert.match(yield* refusal({ size: 4 }), /has 3 nodes, not 4/)
      assert.match(yield* refusal({ replicas: 3 }), /is on 1 of the servers, not 3/)
      assert.match(yield* refusal({}, NodeId.make("n7")), /no node n7, only n0, n1, n2/)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("continues with another build once all nodes have ended", () =>
    Effect.gen(function* () {
      yield* Effect.scoped(NatsNode.join({ cluster, candidate }))
      yield* NatsNode.join({ cluster, candidate: { ...candidate, build: "2" } })
      assert.match(
        (yield* Effect.flip(NatsNode.join({ cluster, candidate }))).text,
        /n0 of test runs the build 2, and this node is 1/
      )
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("lets all nodes start together with another build", () =>
    Effect.gen(function* () {
      for (const build of ["1", "2", "3", "4"]) {
        const nodes = yield* Effect.scoped(
          Effect.forEach(
            [n0, n1, n2],
            (node) =>
              Effect.map(NatsNode.join({ cluster, node, candidate: { ...candidate, build } }), ({ node }) => node),
            { concurrency: "unbounded" }
          )
        )
        assert.deepStrictEqual(nodes, [n0, n1, n2])
      }
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("gives each process a unique name, and reuses the names of exited processes", () =>
    Effect.gen(function* () {
      const joined = NatsNode.join({ cluster, candidate })
      const first = yield* joined
      const left = yield* Effect.scoped(Effect.map(joined, ({ node }) => node))
      const others = [yield* joined, yield* joined]
      assert.strictEqual(left, n1)
      assert.sameMembers(
        [first, ...others].map(({ node }) => node),
        [n0, n1, n2]
      )

      // A process that asks for a name gets it, and the last holder is notified.
      yield* NatsNode.join({ cluster, candidate, node: n0 })
      assert.match((yield* Effect.flip(first.lost)).text, /another process is n0/)
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(LeaseTime, Duration.seconds(1))
    )
  )

  it.live("hands a message to a node only after that node has renewed a lease that was uncertain", () =>
    Effect.gen(function* () {
      const nats = yield* Nats
      let [reconnections, isSlow] = [0, false]
      const request: typeof nats.request = (ask) =>
        Effect.suspend(() => (isSlow ? Effect.delay(new Disconnected({ text: "slow" }), 10) : nats.request(ask)))
      const { isHeld, transport } = yield* NatsNode.join({ cluster, candidate, node: n0 }).pipe(
        Effect.provideService(Nats, { ...nats, request, reconnections: () => reconnections })
      )
      const hadLease = yield* Queue.unbounded<boolean>()
      // Like a built-in node, this one begins to handle a message before it returns an effect.
      const onMessage = () => {
        Queue.offerUnsafe(hadLease, isHeld())
        return Effect.void
      }
      yield* Effect.forkScoped(transport.run(onMessage))
      assert.isTrue(yield* Queue.take(hadLease), "for the init")

      isSlow = true
      reconnections += 1
      nats.connection.publish(
        subject(cluster, "to", n0),
        JSON.stringify({ src: "c1", dest: n0, body: { type: "add" } })
      )
      yield* nats.request((connection) => connection.flush())
      yield* Effect.sleep("50 millis")
      isSlow = false
      assert.isTrue(yield* Queue.take(hadLease))
    }).pipe(quietly)
  )

  it.live("stops a node whose store has lost its last writes, and loses no write that is acknowledged later", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const layer = layerOf("5b")
      const start = Effect.forkScoped(
        Effect.flip(NatsNode.run(layer, { cluster, candidate: { ...candidate, size: 1 } }))
      )
      const first = yield* start
      const client = yield* NatsNode.makeClient(cluster)
      const send = (msg: number) => client.call(Kafka.send, n0, { key: "k", msg })
      yield* answered(client.call(Kafka.poll, n0, { offsets: {} }))
      yield* send(1)
      const restore = yield* server.backUp
      yield* server.start
      yield* answered(client.call(Kafka.poll, n0, { offsets: {} }))
      yield* Effect.retry(send(2), Schedule.spaced("50 millis"))
      yield* server.kill
      yield* restore
      yield* server.start

      const reason = yield* Fiber.join(first)
      assert.match(
        String(reason),
        /the server has lost data that n0 has read or written \(glomers_test_lin-kv\): it has an older state/
      )
      const second = yield* start
      yield* answered(client.call(Kafka.poll, n0, { offsets: {} }))
      yield* send(3)
      yield* Fiber.interrupt(second)
      yield* start
      const { msgs } = yield* answered(client.call(Kafka.poll, n0, { offsets: { k: 0 } }))
      assert.deepStrictEqual(
        msgs["k"]!.map(([, msg]) => msg),
        [1, 3]
      )
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(LeaseTime, Duration.seconds(1)),
      Effect.provideService(References.MinimumLogLevel, "None")
    )
  )

  it.live.each([
    { when: "at once", replacements: [] },
    { when: "after another node has stored a different value at the same revision", replacements: ["b"] },
    { when: "after other nodes have stored more than was lost", replacements: ["c", "b"] }
  ])("ends a node that has only read the values that its store has lost, if it reconnects $when", ({ replacements }) =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const nats = yield* Nats
      const others = yield* NatsStores.store(cluster, "lin-kv")
      const reader = Echo.toLayer(
        Effect.map(LinKv, (kv) => {
          const values = kv.collection({ key: Schema.Json, value: Schema.Json })
          return { echo: ({ echo: key }) => Effect.map(values.read(key), (echo) => ({ echo })) }
        })
      )
      let isCutOff = false
      const request: typeof nats.request = (ask) =>
        Effect.suspend(() => (isCutOff ? new Disconnected({ text: "cut off" }) : nats.request(ask)))
      const node = yield* NatsNode.run(reader, { cluster, candidate: { ...candidate, size: 1 } }).pipe(
        Effect.provideService(Nats, { ...nats, request }),
        Effect.flip,
        Effect.forkScoped
      )
      const client = yield* NatsNode.makeClient(cluster)
      const read = (key: string) => answered(client.call(Echo.echo, n0, { echo: key }))
      const write = (key: string, value: string) => Effect.retry(others.write(key, value), Schedule.spaced("20 millis"))
      yield* write("a", "kept")
      yield* read("a")
      // A restart that loses nothing does not end the node.
      const restore = yield* server.backUp
      yield* server.start
      yield* write("b", "lost")
      yield* read("b")
      yield* read("a")

      isCutOff = true
      yield* server.kill
      yield* restore
      yield* server.start
      yield* Effect.forEach(replacements, (key) => write(key, "new"))
      isCutOff = false
      const outcome = yield* Effect.raceFirst(Fiber.join(node), Effect.as(read("a"), "n0 still answers"))
      assert.match(String(outcome), /the server has lost data that n0 has read or written/)
    }).pipe(quietly)
  )

  it.live("continues from the store's log if a lost revision was used again and overwritten", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const nats = yield* Nats
      const others = yield* NatsStores.store(cluster, "lin-kv")
      let isCutOff = false
      const request: typeof nats.request = (ask) =>
        Effect.suspend(() => (isCutOff ? new Disconnected({ text: "cut off" }) : nats.request(ask)))
      yield* NatsNode.run(layerOf("5b"), { cluster, candidate: { ...candidate, size: 1 } }).pipe(
        Effect.provideService(Nats, { ...nats, request }),
        Effect.forkScoped
      )
      const client = yield* NatsNode.makeClient(cluster)
      const poll = answered(client.call(Kafka.poll, n0, { offsets: { k: 0 } }))
      const send = (msg: string) => Effect.andThen(poll, client.call(Kafka.send, n0, { key: "k", msg }))
      yield* send("kept")
      const restore = yield* server.backUp
      yield* server.start
      yield* Effect.retry(send("lost"), Schedule.spaced("50 millis"))

      isCutOff = true
      yield* Effect.all([server.kill, restore, server.start])
      // A node that repeats a create stores its segment twice.
      const segment = { name: "other", records: ["a", "b"].map((msg) => ["k", msg, msg]) }
      const write = Effect.retry(others.write("segment 1 of n0", segment), Schedule.spaced("20 millis"))
      yield* Effect.replicateEffect(write, 2)
      isCutOff = false
      assert.deepStrictEqual(yield* send("new"), { offset: 3 })
      assert.deepStrictEqual(
        (yield* poll).msgs["k"]!.map(([, msg]) => msg),
        ["kept", "a", "b", "new"]
      )
    }).pipe(quietly)
  )

  it.live("stores records that together exceed the store's value limit, and refuses a single oversized record", () =>
    Effect.gen(function* () {
      const layer = layerOf("5b")
      yield* Effect.forkScoped(NatsNode.run(layer, { cluster, candidate: { ...candidate, size: 1 } }))
      const client = yield* NatsNode.makeClient(cluster)
      yield* answered(client.call(Kafka.poll, n0, { offsets: {} }))
      const send = (length: number) => client.call(Kafka.send, n0, { key: "k", msg: "m".repeat(length) })
      const sent = yield* Effect.all(
        Array.makeBy(40, (index) => (index === 20 ? Effect.flip(send(1_200_000)) : send(50_000))),
        { concurrency: "unbounded" }
      )
      const refusals = sent.filter((result) => "code" in result)
      assert.deepStrictEqual(
        refusals.map(({ code }) => code),
        [12]
      )
      assert.match(refusals[0]!.text, /longer than the server accepts/)
      const offsets = sent.flatMap((result) => ("offset" in result ? [result.offset] : []))
      assert.strictEqual(new Set(offsets).size, 39)
      assert.strictEqual((yield* send(1)).offset, Math.max(...offsets) + 1)
    }).pipe(patiently, quietly)
  )

  it.live("stores committed offsets that together exceed the value limit, and refuses a single oversized key", () =>
    Effect.gen(function* () {
      const layer = layerOf("5b")
      yield* Effect.forkScoped(NatsNode.run(layer, { cluster, candidate: { ...candidate, size: 1 } }))
      const client = yield* NatsNode.makeClient(cluster)
      yield* answered(client.call(Kafka.poll, n0, { offsets: {} }))
      const keys = Array.makeBy(30, (index) => `${index}`.padEnd(50_000, "k"))
      const offsets = Object.fromEntries(keys.map((key, index) => [key, index]))
      const never = "k".repeat(1_200_000)
      const [, refusal] = yield* Effect.all(
        [
          client.call(Kafka.commit_offsets, n0, { offsets }),
          Effect.flip(client.call(Kafka.commit_offsets, n0, { offsets: { [never]: 1 } }))
        ],
        { concurrency: "unbounded" }
      )
      assert.strictEqual(refusal.code, 12)
      assert.deepStrictEqual((yield* client.call(Kafka.list_committed_offsets, n0, { keys })).offsets, offsets)
    }).pipe(patiently, quietly)
  )

  it.live("delivers 20 MB to a node that was down", () =>
    Effect.gen(function* () {
      const layer = layerOf("5c")
      const start = (node: NodeId) =>
        Effect.forkScoped(NatsNode.run(layer, { cluster, node, candidate: { ...candidate, size: 2 } }))
      yield* start(n0)
      const second = yield* start(n1)
      const client = yield* NatsNode.makeClient(cluster)
      const poll = (node: NodeId, key: string) => client.call(Kafka.poll, node, { offsets: { [key]: 0 } })
      yield* Effect.forEach([n0, n1], (node) => answered(poll(node, "k")))
      yield* Fiber.interrupt(second)
      const keys = Array.makeBy(20, (index) => `k${index}`)
      yield* Effect.forEach(keys, (key) => client.call(Kafka.send, n0, { key, msg: "m".repeat(1_000_000) }))
      yield* start(n1)
      for (const key of keys) {
        const { msgs } = yield* Effect.repeat(answered(poll(n1, key)), {
          until: ({ msgs }) => (msgs[key] ?? []).length > 0,
          schedule: Schedule.spaced("100 millis")
        })
        assert.strictEqual(String(msgs[key]![0]![1]).length, 1_000_000)
      }
    }).pipe(patiently, quietly)
  )

  it.live("sends replies that exceed the server's size limit, but none to a name that is too long", () =>
    Effect.gen(function* () {
      const { connection } = yield* Nats
      yield* Effect.forkScoped(NatsNode.run(echo, { cluster, candidate: { ...candidate, size: 1 } }))
      const client = yield* NatsNode.makeClient(cluster)
      yield* answered(client.call(Echo.echo, n0, { echo: 1 }))
      const body = { type: "echo", msg_id: 1, echo: 1 }
      connection.publish(subject(cluster, "to", n0), JSON.stringify({ src: "c".repeat(5000), dest: n0, body }))
      const long = "ä€".repeat(1 << 20)
      assert.isTrue((yield* client.call(Echo.echo, n0, { echo: long })).echo === long)
      assert.strictEqual((yield* Nats).reconnections(), 0)
    }).pipe(
      Effect.scoped,
      Effect.provideService(References.MinimumLogLevel, "None"),
      Effect.provide(NatsServer.layerConnected)
    )
  )

  it.live("never lets a process handle messages without a lease", () =>
    Effect.gen(function* () {
      const nats = yield* Nats
      let isCutOff = false
      // Messages arrive, but requests to JetStream get no answer, so the lease expires.
      const cutOff = Nats.of({ ...nats, request: (ask) => (isCutOff ? Effect.never : nats.request(ask)) })
      const one = { cluster, candidate: { ...candidate, size: 1 }, node: n0 }
      const handled: Array<string> = []
      const handle =
        (process: string) =>
        ({ transport }: { readonly transport: Transport["Service"] }) =>
          Effect.forkScoped(
            transport.run(({ body }) => Effect.sync(() => void handled.push(`${process} ${body.type}`)))
          )
      yield* Effect.flatMap(Effect.provideService(NatsNode.join(one), Nats, cutOff), handle("former"))
      isCutOff = true
      yield* Effect.flatMap(NatsNode.join(one), handle("next"))
      nats.connection.publish(
        subject(cluster, "to", n0),
        JSON.stringify({ src: "c1", dest: n0, body: { type: "add" } })
      )
      yield* Effect.repeat(
        Effect.sync(() => handled.length),
        { until: (count) => count > 2, schedule: Schedule.spaced("20 millis") }
      )
      // The former process would have it by now too.
      yield* Effect.sleep("100 millis")
      assert.deepStrictEqual(handled, ["former init", "next init", "next add"])
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(LeaseTime, Duration.seconds(1))
    )
  )

  it.live("logs that the store is full, and that there is space again", () =>
    Effect.gen(function* () {
      const { entries, layer } = LogRecorder.make()
      const logged = (text: string) =>
        Effect.repeat(
          Effect.sync(() => entries.some((entry) => entry.text.includes(text))),
          { until: (isLogged) => isLogged, schedule: Schedule.spaced("20 millis") }
        )
      yield* NatsNode.join({ cluster, candidate: { ...candidate, size: 1 } }).pipe(Effect.provide(layer))
      const bucket = yield* Bucket.open("other", Schema.String)
      const fill = Effect.forEach(Array.range(1, 100), (key) => bucket.write(`${key}`, "x".repeat(100_000)))
      assert.match((yield* Effect.flip(fill)).text, /storage may be full/)
      yield* logged("n0 handles no messages until it can renew its lease: JetStream has insufficient resources")
      yield* Bucket.destroy("other")
      yield* logged("n0 handles messages again")
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerSmall), Effect.provideService(LeaseTime, Duration.seconds(1)))
  )

  it.live("continues after a restart of the server", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const node = yield* Effect.forkScoped(NatsNode.run(echo, { cluster, candidate: { ...candidate, size: 1 } }))
      const client = yield* NatsNode.makeClient(cluster)
      const ask = answered(client.call(Echo.echo, n0, { echo: 1 }))
      yield* ask
      yield* server.kill
      yield* server.start
      yield* ask
      assert.isUndefined(node.pollUnsafe())
      yield* Fiber.interrupt(node)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("starts even if the server restarts meanwhile", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      const node = yield* Effect.forkScoped(NatsNode.run(echo, { cluster, candidate: { ...candidate, size: 1 } }))
      const client = yield* NatsNode.makeClient(cluster)
      yield* server.kill
      yield* Effect.sleep("300 millis")
      yield* server.start
      yield* answered(client.call(Echo.echo, n0, { echo: 1 }))
      assert.isUndefined(node.pollUnsafe())
    }).pipe(
      Effect.scoped,
      Effect.provide(NatsServer.layerConnected),
      Effect.provideService(LeaseTime, Duration.seconds(1))
    )
  )
})
