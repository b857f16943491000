/** A bucket of JetStream: a key-value store on the server, whose revisions allow compare-and-set. */
import { Context, Duration, Effect, Option, Schedule, Schema, Stream } from "effect"
import { parseJson } from "../../src/protocol/Json.ts"
import * as Policy from "../../src/services/Policy.ts"
import { fromClient, Nats, type NatsError, NoAnswer, Refused } from "./Nats.ts"

/** Definite: the key is not at the expected revision, or exists though it was to be created. */
export class Conflict extends Schema.TaggedError<Conflict>()("Conflict", { text: Schema.String }) {
  override readonly message = this.text
}

/** Options of a new bucket. An existing bucket stays as it is. */
export interface BucketOptions {
  /** Removes a value that has not been written for this long. Values are kept forever without it. */
  readonly timeToLive?: Duration.Duration
  /** Lets any replica answer reads, so they may be stale. Otherwise the leader answers them. */
  readonly readsAnywhere?: boolean
  /** Where to note the last write. */
  readonly written?: OwnWrites | undefined
}

/** The last writes of a process, by bucket. */
export type OwnWrites = Map<string, { readonly key: string; readonly revision: number }>

/**
 * The buckets that no longer have what this process wrote last. So the server has returned with an older state, from a
 * backup or after a power failure.
 */
export const fallenBack = Effect.fnUntraced(function* (written: OwnWrites) {
  const { request } = yield* Nats
  const buckets = yield* client
  return yield* Effect.filter([...written.keys()], (name) => {
    const { key, revision } = written.get(name)!
    return request(() => buckets.open(name).then((kv) => kv.get(key))).pipe(
      Effect.map((entry) => entry === null || entry.revision < revision),
      Effect.catchTag("Refused", () => Effect.succeed(true))
    )
  })
})

/** The number of servers of a NATS cluster that store a new bucket: 1, 3 or 5. */
export const Replicas = Context.Reference<number>("glomers/nats/Bucket/Replicas", { defaultValue: () => 1 })

/**
 * Opens a bucket, or creates it: values of one type by key. Its name consists of letters, digits, `-` and `_`, and keys
 * of letters, digits and `-/_=.`. Each operation is sent once, and fails after `Policy.RpcTimeout`. Reading a value
 * that does not fit the type fails with `Refused`.
 */
export const open = Effect.fn("Bucket.open")(function* <A>(
  name: string,
  schema: Schema.Codec<A, Schema.Json>,
  { readsAnywhere = false, timeToLive, written }: BucketOptions = {}
) {
  const { request } = yield* Nats
  const buckets = yield* client
  const replicas = yield* Replicas
  const kv = yield* untilAnswered(
    request(() =>
      buckets.create(name, {
        allow_direct: readsAnywhere,
        replicas,
        ...(timeToLive && { ttl: Duration.toMillis(timeToLive) })
      })
    )
  )
  yield* untilAnswered(request(() => kv.get("any")))
  const encodeValue = Schema.encodeSync(schema)
  const decodeValue = Schema.decodeUnknownEffect(schema)
  const encode = (value: A) => JSON.stringify(encodeValue(value))
  const decode = (key: string, text: string) =>
    Effect.try({ try: () => parseJson(text), catch: () => new Error("not JSON") }).pipe(
      Effect.flatMap(decodeValue),
      Effect.mapError(
        ({ message }) => new Refused({ text: `${key} of ${name} has an unexpected value: ${message}`, code: 0 })
      )
    )

  const noted =
    (key: string) =>
    <E>(write: Effect.Effect<number, E>): Effect.Effect<number, E> =>
      Effect.tap(write, (revision) => Effect.sync(() => written?.set(name, { key, revision })))

  return {
    /** The value of a key, if it has one, with its revision. */
    read: Effect.fnUntraced(function* (key: string) {
      const entry = yield* request(() => kv.get(key))
      return entry === null || entry.operation !== "PUT"
        ? Option.none<{ readonly key: string; readonly value: A; readonly revision: number }>()
        : Option.some({ key, value: yield* decode(key, entry.string()), revision: entry.revision })
    }),
    /** Sets the value of a key, and returns its revision. */
    write: (key: string, value: A) => request(() => kv.put(key, encode(value))).pipe(noted(key)),
    /** Sets the value of a key that is at `revision`. 0 stands for a key that does not exist. */
    update: (key: string, value: A, revision: number) =>
      // A removed key is at the revision of its removal, which `create` looks up.
      request(() => (revision === 0 ? kv.create(key, encode(value)) : kv.update(key, encode(value), revision))).pipe(
        conflicts,
        noted(key)
      ),
    /** Removes a key that is at `revision`. */
    remove: (key: string, revision: number) => conflicts(request(() => kv.delete(key, { previousSeq: revision }))),
    keys: Effect.flatMap(
      request(() => kv.keys()),
      (keys) => Stream.runCollect(Stream.fromAsyncIterable(keys, fromClient))
    ),
    /** Removes all keys. Revisions continue to increase. */
    clear: Effect.gen(function* () {
      const { jetstreamManager } = yield* Effect.promise(() => import("@nats-io/jetstream"))
      yield* request((connection) => jetstreamManager(connection).then(({ streams }) => streams.purge(`KV_${name}`)))
    })
  }
})

/** The names of all buckets. */
export const names = Effect.gen(function* () {
  const buckets = yield* client
  const found = yield* Stream.runCollect(Stream.fromAsyncIterable(buckets.list(), fromClient))
  return found.map(({ bucket }) => bucket)
})

/** When an existing bucket was created, as text. */
export const createdAt = Effect.fn("Bucket.createdAt")(function* (name: string) {
  const { request } = yield* Nats
  const buckets = yield* client
  const status = yield* request(() => buckets.open(name).then((bucket) => bucket.status()))
  return status.streamInfo.created
})

/** Removes a bucket and its data. */
export const destroy = Effect.fn("Bucket.destroy")(function* (name: string) {
  const { request } = yield* Nats
  const buckets = yield* client
  const bucket = yield* request(() => buckets.open(name))
  yield* request(() => bucket.destroy())
})

/**
 * Repeats an idempotent request until it is answered. The servers that store a new bucket must elect a leader first.
 * Until then they report that there is no responder, or do not respond at all.
 */
const untilAnswered = Effect.fnUntraced(function* <A>(ask: Effect.Effect<A, NatsError>) {
  const { isConnected } = yield* Nats
  const longest = Duration.toMillis(yield* Policy.RpcTimeout)
  const attempt = Schedule.CurrentMetadata.use(({ attempt }) =>
    Effect.timeoutOrElse(ask, { duration: patience(attempt), orElse: () => new NoAnswer({ text: "timeout" }) })
  )
  const retries = Schedule.exponential("50 millis").pipe(
    Schedule.setInputType<NatsError>(),
    Schedule.while(({ attempt, input }) => input._tag !== "Refused" && isConnected() && patience(attempt - 1) < longest)
  )
  return yield* Effect.retry(attempt, retries)
})

/** The milliseconds that an attempt waits for its answer. They double with each retry. */
const patience = (retries: number): number => 200 * 2 ** retries

const client = Effect.gen(function* () {
  const { connection } = yield* Nats
  const timeout = Duration.toMillis(yield* Policy.RpcTimeout)
  const { jetstream } = yield* Effect.promise(() => import("@nats-io/jetstream"))
  const { Kvm } = yield* Effect.promise(() => import("@nats-io/kv"))
  return new Kvm(jetstream(connection, { timeout }))
})

/**
 * JetStream's codes for an outdated revision. nats-server 2.9 always answers 10071. Newer ones (seen with 2.15) answer
 * 10164 while another write to a replicated key is in flight.
 */
const outdated: ReadonlySet<number> = new Set([10071, 10164])

const conflicts = <A>(update: Effect.Effect<A, NatsError>): Effect.Effect<A, NatsError | Conflict> =>
  Effect.mapError(update, (error) =>
    error._tag === "Refused" && outdated.has(error.code) ? new Conflict({ text: error.text }) : error
  )
