/**
 * Failures of other servers, as a process sees them whose own connection lasts. One real server stands in for all of
 * them, so each failure happens exactly when the test wants it. `NatsNode.slow.test.ts` has three real servers.
 */
import { setTimeout } from "node:timers/promises"
import { assert, describe, it } from "@effect/vitest"
import { type Msg, type MsgHdrs, type NatsConnection, TimeoutError } from "@nats-io/transport-node"
import { Array, Duration, Effect, Fiber, Layer, Option, Queue, Schedule, Schema } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { fromStore, LinKv } from "../../../src/services/kv/Kv.ts"
import * as Policy from "../../../src/services/Policy.ts"
import * as LogRecorder from "../../../test/support/services/LogRecorder.ts"
import * as Bucket from "../../nats/Bucket.ts"
import { isTaken, LeaseTime } from "../../nats/Lease.ts"
import { Nats } from "../../nats/Nats.ts"
import { bucket, ClusterName } from "../../nats/NatsCluster.ts"
import * as NatsNode from "../../nats/NatsNode.ts"
import * as NatsStores from "../../nats/NatsStores.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const cluster = ClusterName.make("test")
const n0 = NodeId.make("n0")
const membership = { cluster, candidate: { challenge: "1", strategy: "test", build: "1", size: 1 } }

/** Answers a request to JetStream. `ask` passes it on to the real server. */
type Answer = (
  subject: string,
  ask: () => Promise<Msg>,
  timeoutMillis: number | undefined,
  body: string
) => Promise<Msg>

/** Runs an effect as if it were connected to one of several servers, where `answer` plays JetStream. */
const amongServers = (answer: Answer = (_, ask) => ask()) =>
  Effect.updateService(Nats, (nats) => {
    const request: NatsConnection["request"] = (subject, data, options) =>
      answer(
        subject,
        () => nats.connection.request(subject, data, options),
        options?.timeout,
        Buffer.from(data ?? "").toString()
      )
    const requestMany: NatsConnection["requestMany"] = async (subject, data, options) =>
      (async function* () {
        const timeIsOver = setTimeout(options!.maxWait, undefined, { ref: false })
        yield await request(subject, data, { ...options, timeout: options!.maxWait! })
        await timeIsOver
      })()
    return replacing(nats, { request, requestMany })
  })

/**
 * Runs an effect as if a deposed leader received its conditional writes too, and refused them at once. The real server
 * is its successor, whose answer to such a write comes later, or is lost.
 */
const withDeposedLeader = (refuse: () => Promise<Msg>, successor: "answers" | "is not heard") =>
  Effect.updateService(Nats, (nats) => {
    const request: NatsConnection["request"] = (subject, data, options) => {
      const answer = nats.connection.request(subject, data, options)
      return isConditional(options?.headers) ? answer.then(refuse) : answer
    }
    const requestMany: NatsConnection["requestMany"] = async (subject, data, options) => {
      const answers = await nats.connection.requestMany(subject, data, options)
      return (async function* () {
        yield await refuse()
        for await (const answer of answers) {
          yield* successor === "answers" ? [answer] : []
        }
      })()
    }
    return replacing(nats, { request, requestMany })
  })

const replacing = (nats: Nats["Service"], methods: Partial<NatsConnection>): Nats["Service"] => ({
  ...nats,
  connection: Object.assign(Object.create(nats.connection) as NatsConnection, methods),
  hasOtherServers: () => true
})

const refusal = (code: number, description: string) => {
  const data: Uint8Array = Buffer.from(JSON.stringify({ error: { code: 503, err_code: code, description } }))
  return Promise.resolve({ data, json: () => JSON.parse(Buffer.from(data).toString()) } as Msg)
}
const olderRevision = () => refusal(10071, "wrong last sequence: 1")
const writeInFlight = () => refusal(10164, "wrong last sequence")
const noLeader = () => refusal(10008, "JetStream system temporarily unavailable")
const timeout = () => Promise.reject(new TimeoutError())
const isConditional = (headers?: MsgHdrs) => headers?.has("Nats-Expected-Last-Subject-Sequence")
const isWrite = (subject: string) => subject.startsWith("$KV.")

const until = <E, R>(condition: Effect.Effect<boolean, E, R>) =>
  Effect.repeat(condition, { until: (holds) => holds, schedule: Schedule.spaced("20 millis") })

/** Starts a node that writes the key in each `echo`. Its fiber returns the reason why it has ended. */
const startWriter = Effect.fnUntraced(function* (answer?: Answer) {
  const { entries, layer } = LogRecorder.make()
  const writer = Echo.toLayer(
    Effect.map(LinKv, (kv) => {
      const values = kv.collection({ key: Schema.Json, value: Schema.Json })
      // Like 5b, it waits for its store without a timeout.
      const patiently = Effect.provideService(Policy.RpcTimeout, Duration.infinity)
      return { echo: ({ echo }) => Effect.as(patiently(values.write(echo, 1)), { echo }) }
    })
  )
  const run = NatsNode.run(writer, membership).pipe(amongServers(answer), Effect.provide(layer))
  const fiber = yield* Effect.forkScoped(Effect.map(Effect.flip(run), String))
  const logs = (text: string) =>
    Effect.raceFirst(
      until(Effect.sync(() => entries.some((entry) => entry.text.includes(text)))),
      Effect.flatMap(Fiber.join(fiber), Effect.die)
    )
  const client = yield* NatsNode.makeClient(cluster)
  return { entries, fiber, logs, write: (key: string) => client.call(Echo.echo, n0, { echo: key }) }
})

/** Takes `lin-kv` back to its empty state, and returns it as other nodes see it. */
const rollBack = Effect.andThen(Bucket.destroy(bucket(cluster, "lin-kv")), NatsStores.store(cluster, "lin-kv"))

const withLease = (seconds: number) =>
  Layer.merge(NatsServer.layerConnected, Layer.succeed(LeaseTime, Duration.seconds(seconds)))

describe.skipIf(!NatsServer.isInstalled)("a store among several servers", () => {
  it.live.each([
    { when: "gets no answer", reply: timeout },
    { when: "does not fit on the leader's disk", reply: () => refusal(10023, "insufficient resources") }
  ])("gives an indefinite error for a creation that is stored but $when", ({ reply }) =>
    Effect.gen(function* () {
      let hasWritten = false
      const { cas } = yield* NatsStores.store(cluster, "lin-kv").pipe(
        amongServers((subject, ask) => {
          hasWritten ||= isWrite(subject)
          return isWrite(subject) ? ask().then(reply) : hasWritten ? noLeader() : ask()
        })
      )
      assert.strictEqual((yield* Effect.flip(cas("k", { from: 0, to: 1, create: true })))._tag, "Timeout")
      assert.strictEqual(yield* (yield* NatsStores.store(cluster, "lin-kv")).read("k"), 1)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live.each(["lin-kv", "seq-kv"] as const)(
    "does not believe a deposed leader of %s, and confirms reads together",
    (name) =>
      Effect.gen(function* () {
        let lastRead: Promise<Msg> | undefined
        let isDeposed = false
        let writes = 0
        const { cas, read, write } = yield* NatsStores.store(cluster, name).pipe(
          // The deposed leader repeats its last answer, until a write makes it step down.
          amongServers((subject, ask) => {
            writes += isWrite(subject) ? 1 : 0
            isDeposed &&= !isWrite(subject)
            return isWrite(subject) ? ask() : isDeposed ? lastRead! : (lastRead = ask())
          })
        )
        yield* Effect.all([write("k", 1), read("k"), write("k", 2)])
        isDeposed = true
        writes = 0
        const values = yield* Effect.replicateEffect(read("k"), 100, { concurrency: "unbounded" })
        assert.deepStrictEqual<unknown>(values, Array.replicate(2, 100))
        assert.isAtMost(writes, 2)

        yield* write("k", 3)
        isDeposed = true
        yield* cas("k", { from: 3, to: 4, create: false })
      }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("answers no read while its writes reach the successor, and its reads only the deposed leader", () =>
    Effect.gen(function* () {
      let isDeposed = false
      // The deposed leader answers as the real server did the last time before.
      const answers = new Map<string, Promise<Msg>>()
      const { cas, read, write } = yield* NatsStores.store(cluster, "lin-kv").pipe(
        amongServers((subject, ask, _, body) => {
          const request = `${subject} ${body}`
          return isDeposed && !isWrite(subject) ? answers.get(request)! : answers.set(request, ask()).get(request)!
        })
      )
      yield* Effect.all([write("k", 1), read("k"), write("k", 2)])
      // An election takes longer than this.
      yield* Effect.sleep("600 millis")
      isDeposed = true
      assert.strictEqual((yield* Effect.flip(read("k")))._tag, "TemporarilyUnavailable")
      assert.strictEqual((yield* Effect.flip(cas("k", { from: 2, to: 3 })))._tag, "TemporarilyUnavailable")
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live.each([
    { reason: "an older revision", refuse: olderRevision },
    { reason: "a write in flight", refuse: writeInFlight }
  ])("applies each increment once, although a deposed leader refuses them all for $reason", ({ refuse }) =>
    Effect.gen(function* () {
      const store = yield* NatsStores.store(cluster, "lin-kv").pipe(withDeposedLeader(refuse, "answers"))
      yield* Effect.all([store.write("n", 0), store.write("n", 0)])
      const numbers = fromStore("lin-kv", store).collection({ key: Schema.String, value: Schema.Int })
      yield* store.cas("n", { from: 0, to: 1 })
      const increment = numbers.update("n", (n) => Option.getOrThrow(n) + 1)
      yield* Effect.replicateEffect(increment, 9, { concurrency: 3 })
      assert.strictEqual(yield* store.read("n"), 10)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("gives an indefinite error if only a leader with an older revision answers a compare-and-set", () =>
    Effect.gen(function* () {
      const { cas, write } = yield* NatsStores.store(cluster, "lin-kv").pipe(
        withDeposedLeader(olderRevision, "is not heard")
      )
      yield* Effect.all([write("k", 0), write("k", 0)])
      assert.strictEqual((yield* Effect.flip(cas("k", { from: 0, to: 1 })))._tag, "Timeout")
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live.each([
    { when: "succeeds", outcome: "stored", fence: (ask: () => Promise<Msg>) => ask() },
    { when: "fails", outcome: "Timeout", fence: noLeader }
  ])("tries again after a refusal for a write in flight only if a fence succeeds, which $when", ({ fence, outcome }) =>
    Effect.gen(function* () {
      let attempts = 0
      const { cas } = yield* NatsStores.store(cluster, "lin-kv").pipe(
        amongServers((subject, ask) =>
          subject.endsWith("=fence") ? fence(ask) : isWrite(subject) && ++attempts === 1 ? writeInFlight() : ask()
        )
      )
      const created = cas("k", { from: 0, to: 1, create: true })
      assert.strictEqual(
        yield* Effect.match(created, { onSuccess: () => "stored", onFailure: ({ _tag }) => _tag }),
        outcome
      )
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )
})

describe.skipIf(!NatsServer.isInstalled)("a node among several servers", () => {
  it.live.each([
    { when: "its write gets a revision again", ofOthers: [] },
    { when: "other nodes have used the lost revisions", ofOthers: ["x", "y"] }
  ])("acknowledges nothing after its store has gone back in time, if $when", ({ ofOthers }) =>
    Effect.gen(function* () {
      const { fiber, logs, write } = yield* startWriter()
      yield* Effect.andThen(logs("n0 is up"), write("a"))
      const others = yield* rollBack
      yield* Effect.forEach(ofOthers, (key) => others.write(key, 1))
      const outcome = yield* Effect.race(Effect.as(write("a"), "acknowledged"), Fiber.join(fiber))
      assert.include(outcome, "the server has lost data that n0 has read or written")
    }).pipe(Effect.scoped, Effect.provide(withLease(600)))
  )

  it.live("acknowledges its writes while its store loses nothing", () =>
    Effect.gen(function* () {
      // Node.js turns an infinite timeout into one of a millisecond.
      const { logs, write } = yield* startWriter((_, ask, millis) => (Number.isFinite(millis) ? ask() : timeout()))
      yield* Effect.andThen(logs("n0 is up"), Effect.forEach(["a", "b", "b", "a"], write))
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("notices without any request that its store has gone back in time", () =>
    Effect.gen(function* () {
      const { fiber, logs, write } = yield* startWriter()
      yield* Effect.all([logs("n0 is up"), write("a"), rollBack])
      assert.include(yield* Fiber.join(fiber), "the server has lost data")
    }).pipe(Effect.scoped, Effect.provide(withLease(3)))
  )

  it.live("waits with its start while JetStream has no leader, and says so", () =>
    Effect.gen(function* () {
      let hasLeader = false
      const { logs } = yield* startWriter((_, ask) => (hasLeader ? ask() : noLeader()))
      yield* logs("Waiting for JetStream: JetStream system temporarily unavailable")
      hasLeader = true
      yield* logs("n0 is up")
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("starts although a server does not know of a new bucket yet", () =>
    Effect.gen(function* () {
      let reads = 0
      const { logs } = yield* startWriter((subject, ask) =>
        subject.includes(".MSG.GET.") && ++reads === 1 ? refusal(10059, "stream not found") : ask()
      )
      yield* logs("n0 is up")
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("keeps its name from a spare while it answers, although its lease has expired", () =>
    Effect.gen(function* () {
      let hasLeader = true
      const holder = yield* startWriter((_, ask) => (hasLeader ? ask() : noLeader()))
      yield* holder.logs("n0 is up")
      hasLeader = false
      yield* until(Effect.map(isTaken(cluster, n0), (is) => !is))
      const spare = yield* startWriter()
      assert.isTrue(
        yield* Effect.raceFirst(spare.logs("waiting to take the place"), Effect.as(spare.logs("n0 is up"), false))
      )
      hasLeader = true
      yield* holder.logs("n0 handles messages again")
      yield* Effect.andThen(Fiber.interrupt(holder.fiber), spare.logs("n0 is up"))
    }).pipe(Effect.scoped, Effect.provide(withLease(2)))
  )

  it.live.each([
    { servers: "give no answer", reply: timeout },
    { servers: "are temporarily unavailable", reply: noLeader }
  ])("names full storage as a possible reason for an expired lease if the servers $servers", ({ reply }) =>
    Effect.gen(function* () {
      let isFull = false
      const { entries, logs } = yield* startWriter((_, ask) => (isFull ? reply() : ask()))
      yield* logs("n0 is up")
      isFull = true
      yield* logs("can renew its lease")
      const warning = entries.find(({ text }) => text.includes("can renew its lease"))!
      assert.lengthOf(warning.text.match(/storage may be full/g) ?? [], 1, warning.text)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("creates no bucket if it does not know the size of a new cluster", () =>
    Effect.gen(function* () {
      yield* Effect.flip(NatsNode.join({ cluster, candidate: { ...membership.candidate, size: undefined } }))
      assert.deepStrictEqual(yield* Bucket.names, [])
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live.each([
    { bytes: 1, batch: 1000, kept: 50_000 },
    { bytes: 1 << 20, batch: 1, kept: 64 }
  ])("keeps only $kept messages of $bytes bytes while it handles none", ({ batch, bytes, kept }) =>
    Effect.gen(function* () {
      const { connection, request, subscribe } = yield* Nats
      const messages = yield* subscribe("news")
      const publish = request(() => {
        Array.replicate(new Uint8Array(bytes), batch).forEach((data) => connection.publish("news", data))
        return connection.flush()
      })
      yield* Effect.replicateEffect(publish, 70)
      assert.strictEqual((yield* Queue.takeAll(messages)).length, kept)
      yield* publish
      assert.strictEqual((yield* Queue.takeAll(messages)).length, batch)
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )
})
