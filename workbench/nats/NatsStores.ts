/**
 * Maelstrom's services on JetStream: `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso` of a cluster, for nodes on any
 * machines.
 *
 * All writes to a bucket have one order, in which each gets a revision. A compare-and-set by value reads a key, and
 * sets it if it is still at the revision that was read. Reads go to the leader of the bucket. Only reads of `lww-kv`
 * may be answered by any replica: two replicas in turn could show a newer state and then an older state, which `seq-kv`
 * forbids.
 *
 * Among several servers, a deposed leader still answers reads until it learns of its successor. So a read is confirmed:
 * it waits for a `Bucket.fence`, which all waiting reads share, reads again, and returns the newer entry. A deposed
 * leader can neither write the fence nor return it when it is read back. A compare-and-set that succeeds needs no
 * confirmation, since its write checks the revision. `ReplicatedWrite.ts` confirms the refusal of such a write.
 *
 * One server is linearizable as long as its disk keeps its data. It acknowledges before it syncs (nats-server issue
 * 7564), so without `sync_interval: always` a power failure may lose two minutes of writes; a crash of its process does
 * not. `workbench/docs/clusters.md` lists the known problems of several servers.
 */
import { createHash } from "node:crypto"
import { Clock, Effect, Layer, Option, Order, Predicate, Schedule, type Schema } from "effect"
import { isRawNumber, Json } from "../../src/protocol/Json.ts"
import { NodeId } from "../../src/protocol/NodeId.ts"
import * as RpcError from "../../src/protocol/RpcError.ts"
import { RpcServer } from "../../src/protocol/Rpcs.ts"
import { KeyValue, Timestamp } from "../../src/protocol/Services.ts"
import * as Handlers from "../../src/services/node/Handlers.ts"
import { fromStore, LinKv, LwwKv, SeqKv } from "../../src/services/kv/Kv.ts"
import { LinTso } from "../../src/services/kv/LinTso.ts"
import type { Store } from "../../src/services/kv/Store.ts"
import type { Stores } from "../../src/services/node/NodeProgram.ts"
import * as GroupCommit from "../../src/services/shared/GroupCommit.ts"
import * as Bucket from "./Bucket.ts"
import * as ClusterUse from "./ClusterUse.ts"
import * as NatsCluster from "./NatsCluster.ts"
import { acquireWhenReady, Nats } from "./Nats.ts"
import { type NatsError, tooLong } from "./NatsError.ts"
import * as NatsTransport from "./NatsTransport.ts"

/**
 * The services of a cluster, for its nodes.
 *
 * The newest entries of the linearizable stores are shown to `observer`. Nodes build on entries without reading them
 * again, so a node must end if such an entry is lost. `seq-kv` and `lww-kv` may always answer with an older state.
 */
export const layer = (
  cluster: NatsCluster.ClusterName,
  observer?: Bucket.Observer
): Layer.Layer<Stores, NatsError, Nats> => {
  const kv = (name: StoreName) => Effect.map(store(cluster, name, observer), (store) => fromStore(name, store))
  return Layer.mergeAll(
    Layer.effect(LinKv, kv("lin-kv")),
    Layer.effect(SeqKv, kv("seq-kv")),
    Layer.effect(LwwKv, kv("lww-kv")),
    Layer.effect(LinTso, timestamps(cluster, observer))
  )
}

/**
 * Answers requests to the services by their names on the network of a cluster. They are for nodes in any language,
 * which speak Maelstrom's protocol and know nothing of JetStream.
 *
 * Starts when the server has created the buckets, even after an outage, and runs until the connection is lost
 * for good. Several processes may serve a cluster: each request is delivered to one of them. If the cluster does not
 * exist yet, its first node adds the replicas to these buckets.
 */
export const serve = Effect.fn("NatsStores.serve")(function* (cluster: NatsCluster.ClusterName) {
  const replicas = NatsCluster.read(cluster).pipe(
    Effect.map((record) => record.replicas),
    Effect.catchTag("OtherCluster", () => Bucket.Replicas)
  )
  const attempt = Effect.gen(function* () {
    yield* Effect.provideService(serveAll(cluster), Bucket.Replicas, yield* replicas)
    // The first node may have started meanwhile, and found only some of the buckets.
    yield* replicate(cluster, yield* replicas)
  })
  yield* acquireWhenReady(attempt)
  yield* Effect.logInfo(`The services of ${cluster} are up`)
  yield* Effect.ignore(warnIfRemoved(cluster)).pipe(Effect.delay("5 seconds"), Effect.forever, Effect.forkScoped)
  return yield* (yield* Nats).closed
}, Effect.scoped)

/** Missing buckets do not end the services, because a server that is starting may not have loaded them yet. */
const warnIfRemoved = Effect.fnUntraced(function* (cluster: NatsCluster.ClusterName) {
  const { remind } = yield* Nats
  if ((yield* existing(cluster)).length < names.length) {
    yield* remind(`The stores of ${cluster} are gone`, "restart glomers services, which creates them again")
  }
})

const serveAll = Effect.fnUntraced(function* (cluster: NatsCluster.ClusterName) {
  for (const name of names) {
    const service = yield* name === "lin-tso" ? timestampService(cluster) : keyValueService(cluster, name)
    const transport = yield* ClusterUse.recordingClients(
      cluster,
      yield* NatsTransport.make(cluster, NodeId.make(name), "services")
    )
    const handlers = yield* Handlers.make(transport)
    yield* Layer.build(Layer.provide(service, Layer.succeed(RpcServer, handlers)))
    yield* Effect.forkScoped(transport.run(handlers.dispatchUnsafe))
  }
})

const keyValueService = (cluster: NatsCluster.ClusterName, name: StoreName) =>
  Effect.map(store(cluster, name), ({ cas, read, write }) =>
    KeyValue.toLayer({
      read: ({ key }) => Effect.map(read(key), (value) => ({ value })),
      write: ({ key, value }) => Effect.as(write(key, value), {}),
      cas: ({ create_if_not_exists, from, key, to }) =>
        Effect.as(cas(key, { from, to, create: create_if_not_exists === true }), {})
    })
  )

const timestampService = (cluster: NatsCluster.ClusterName) =>
  Effect.map(timestamps(cluster), ({ next }) =>
    Layer.effectDiscard(RpcServer.use((server) => server.handle(Timestamp, () => Effect.map(next, (ts) => ({ ts })))))
  )

/** The names of the key-value stores. */
export const storeNames = ["lin-kv", "seq-kv", "lww-kv"] as const
type StoreName = (typeof storeNames)[number]

const names = [...storeNames, "lin-tso"] as const

/**
 * One of the key-value stores. Without a connection, operations fail with `TemporarilyUnavailable`. Operations in
 * flight when the connection is lost fail with the indefinite `Timeout`.
 */
export const store = Effect.fn("NatsStores.store")(function* (
  cluster: NatsCluster.ClusterName,
  name: StoreName,
  observer?: Bucket.Observer
) {
  const { hasOtherServers } = yield* Nats
  const fences = yield* makeFences(NatsCluster.bucket(cluster, name))
  const values = yield* open(cluster, name, { observer, confirm: fences.submit() })
  const needsFence = () => name !== "lww-kv" && hasOtherServers()

  /** Reads a key again after a fence. Among several servers, either read may have reached a deposed leader. */
  const readAgain = (key: string, first: Found) =>
    Effect.map(values.read(key), (second) => (needsFence() && revisionOf(second) < revisionOf(first) ? first : second))

  const confirm = (key: string, first: Found, fence = fences.submit()) =>
    needsFence() ? Effect.andThen(fence, readAgain(key, first)) : Effect.succeed(first)

  const cas = Effect.fnUntraced(function* (key: string, { create, from, to }: Parameters<Store["cas"]>[1]) {
    const matches = (found: Found) =>
      Option.isSome(found) ? canonical(found.value.value) === canonical(from) : create === true
    const first = yield* values.read(key)
    let current = matches(first) ? first : yield* confirm(key, first)
    const backOff = yield* Schedule.toStepWithSleep(afterConflict)
    while (matches(current)) {
      const update = Effect.as(values.update(key, to, revisionOf(current)), true)
      if (yield* Effect.catchTag(update, "Conflict", () => Effect.succeed(false))) {
        return
      }
      // Another write was faster, but may have written the same value as `from`. The conflict has waited for a fence.
      yield* Effect.ignore(backOff(undefined))
      current = yield* readAgain(key, current)
    }
    return yield* Option.isNone(current)
      ? absent
      : new RpcError.PreconditionFailed({ text: `current value is not ${JSON.stringify(from)}` })
  })

  const read = Effect.fnUntraced(function* (key: string) {
    // A read always needs its fence, so the fence begins at once.
    const fence = needsFence() ? fences.submitUnsafe() : undefined
    return yield* confirm(key, yield* values.read(key), fence)
  })

  return {
    read: (key) =>
      Effect.flatMap(Effect.mapError(read(keyOf(key)), toRpcError), (entry) =>
        Option.isSome(entry) ? Effect.succeed(entry.value.value) : Effect.fail(absent)
      ),
    write: (key, value) => Effect.asVoid(Effect.mapError(values.write(keyOf(key), value), toRpcError)),
    cas: (key, change) => Effect.mapError(cas(keyOf(key), change), toRpcError)
  } satisfies Store
})

type Found = Option.Option<{ readonly value: Schema.Json; readonly revision: number }>

const revisionOf = (found: Found): number => (Option.isSome(found) ? found.value.revision : 0)

const afterConflict = Schedule.jittered(Schedule.min([Schedule.exponential("1 millis"), Schedule.spaced("100 millis")]))

/**
 * The fences of a bucket, each of which is shared by all operations that wait. A fence is read back unless an earlier
 * one was, over the same connection and within {@link trustedMillis}.
 */
const makeFences = Effect.fnUntraced(function* (bucket: string) {
  const { reconnections } = yield* Nats
  const now = Effect.map(Clock.monotonicTimeNanos, (nanos) => ({
    millis: Number(nanos) / 1e6,
    reconnections: reconnections()
  }))
  let readBack = { millis: -Infinity, reconnections: 0 }
  const fence = Effect.gen(function* () {
    const started = yield* now
    const revision = yield* Bucket.fence(bucket)
    const { millis, reconnections } = yield* now
    if (millis - readBack.millis > trustedMillis || reconnections !== readBack.reconnections) {
      yield* Bucket.readFence(bucket, revision)
      readBack = started
    }
  })
  return yield* GroupCommit.make({ run: (waiting: ReadonlyArray<void>) => Effect.as(fence, waiting) })
})

/** How long a leader that has returned a fence is trusted. Its followers wait at least 4 s before they replace it. */
const trustedMillis = 500

/** Timestamps of a cluster: the revisions of a key that is written once per timestamp. */
const timestamps = (cluster: NatsCluster.ClusterName, observer?: Bucket.Observer) =>
  Effect.map(open(cluster, "lin-tso", { observer }), ({ write }) => ({
    next: Effect.mapError(write("ts", null), toRpcError)
  }))

/** Removes all data of the services of a cluster. Timestamps continue to increase. */
export const clear = (cluster: NatsCluster.ClusterName) =>
  Effect.flatMap(
    openExisting(cluster),
    Effect.forEach(({ clear }) => clear, { discard: true })
  )

/** Gives `replicas` to the stores that {@link serve} has created before their cluster existed. */
export const replicate = (cluster: NatsCluster.ClusterName, replicas: number) =>
  replicas > 1 ? Effect.asVoid(Effect.provideService(openExisting(cluster), Bucket.Replicas, replicas)) : Effect.void

const openExisting = (cluster: NatsCluster.ClusterName) =>
  Effect.flatMap(
    existing(cluster),
    Effect.forEach((name) => open(cluster, name))
  )

/** The names of the services whose buckets exist. */
const existing = (cluster: NatsCluster.ClusterName) =>
  Effect.map(Bucket.names, (buckets) => names.filter((name) => buckets.includes(NatsCluster.bucket(cluster, name))))

const open = (
  cluster: NatsCluster.ClusterName,
  name: (typeof names)[number],
  { confirm, observer }: Pick<Bucket.BucketOptions, "confirm" | "observer"> = {}
) =>
  Bucket.open(NatsCluster.bucket(cluster, name), Json, {
    confirm,
    readsAnywhere: name === "lww-kv",
    observer: name.startsWith("lin-") ? observer : undefined
  })

const absent = new RpcError.KeyDoesNotExist({ text: "key does not exist" })

const toRpcError = (error: NatsError | RpcError.RpcError): RpcError.RpcError => {
  switch (error._tag) {
    case "Disconnected":
      return new RpcError.TemporarilyUnavailable({ text: error.text })
    case "NoAnswer":
      return new RpcError.Timeout({ text: error.text })
    case "Refused":
      return error.code === tooLong
        ? new RpcError.MalformedRequest({ text: `the value is longer than the server accepts: ${error.text}` })
        : new RpcError.Crash({ text: error.text })
    default:
      return error
  }
}

/** The key of a bucket for a JSON value. Keys allow few characters, so it is encoded, and hashed if it is long. */
const keyOf = (value: Schema.Json): string => {
  const text = canonical(value)
  return text.length > maxKeyLength
    ? `sha256=${createHash("sha256").update(text).digest("base64url")}`
    : Buffer.from(text).toString("base64url")
}

/** A subject must fit into a line of 4,096 bytes with everything else in it. */
const maxKeyLength = 500

/** The JSON text of a value with sorted keys: two values have the same text if and only if they are equal. */
const canonical = (value: Schema.Json): string =>
  JSON.stringify(value, (_key, part: unknown) =>
    Predicate.isObject(part) && !Array.isArray(part) && !isRawNumber(part)
      ? Object.fromEntries(Object.entries(part).toSorted(([left], [right]) => Order.String(left, right)))
      : part
  )
