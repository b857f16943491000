/** A bucket of JetStream: a key-value store on the server, whose revisions allow compare-and-set. */
import type { StreamAPI } from "@nats-io/jetstream"
import { Context, Duration, Effect, Option, Schedule, Schema, Stream } from "effect"
import { parseJson } from "../../src/protocol/Json.ts"
import * as Policy from "../../src/services/Policy.ts"
import { fromClient, jetStream, Nats, type NatsError, NoAnswer, Refused } from "./Nats.ts"

/** Definite: the key is not at the expected revision, or exists though it was to be created. */
export class Conflict extends Schema.TaggedError<Conflict>()("Conflict", { text: Schema.String }) {
  override readonly message = this.text
}

/** Options of a new bucket. An existing bucket stays as it is. */
export interface BucketOptions {
  /** Removes a value that has not been written for this long. Values are kept forever without it. */
  readonly timeToLive?: Duration.Duration
  /** Lets any replica answer reads, so they may be stale. Otherwise the leader answers reads. */
  readonly readsAnywhere?: boolean
  /** Records the newest entry that this process has read or written, for {@link fallenBack}. */
  readonly seen?: Seen | undefined
}

/** The entry with the highest revision that a process has read or written, by bucket. */
export type Seen = Map<string, { readonly key: string; readonly revision: number; readonly text: string }>

/**
 * The buckets that have lost an entry in `seen`: the server has returned with an older state, from a backup or after a
 * power failure. Other processes may have used the lost revisions again since then, so this compares the contents.
 */
export const fallenBack = (seen: Seen): Effect.Effect<ReadonlyArray<string>, NatsError, Nats> =>
  Effect.filter([...seen.keys()], (name) => Effect.catchTag(isLost(name, seen), "Refused", () => Effect.succeed(true)))

const isLost = Effect.fnUntraced(function* (name: string, seen: Seen) {
  const { key, revision, text } = seen.get(name)!
  const subject = `$KV.${name}.${key}`
  const stored = yield* requestStream(name, (streams, stream) => streams.getMessage(stream, { seq: revision }))
  if (stored !== null) {
    return stored.subject !== subject || stored.string() !== text
  }
  // A bucket keeps only the last revision of a key, so the entry may have been overwritten.
  const last = yield* requestStream(name, (streams, stream) => streams.getMessage(stream, { last_by_subj: subject }))
  return last === null || last.seq < revision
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
  { readsAnywhere = false, seen, timeToLive }: BucketOptions = {}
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
  const decode = (key: string, text: string) =>
    Effect.try({ try: () => parseJson(text), catch: () => new Error("not JSON") }).pipe(
      Effect.flatMap(decodeValue),
      Effect.mapError(
        ({ message }) => new Refused({ text: `${key} of ${name} has an unexpected value: ${message}`, code: 0 })
      )
    )

  const note = (key: string, revision: number, text: string): number => {
    if (revision > (seen?.get(name)?.revision ?? 0)) {
      seen?.set(name, { key, revision, text })
    }
    return revision
  }
  const set = (key: string, value: A, send: (text: string) => Promise<number>) =>
    request(() => {
      const text = JSON.stringify(encodeValue(value))
      return send(text).then((revision) => note(key, revision, text))
    })

  return {
    /** The value of a key, if it has one, with its revision. */
    read: Effect.fnUntraced(function* (key: string) {
      const entry = yield* request(() => kv.get(key))
      if (entry === null || entry.operation !== "PUT") {
        return Option.none<{ readonly key: string; readonly value: A; readonly revision: number }>()
      }
      const text = entry.string()
      return Option.some({ key, revision: note(key, entry.revision, text), value: yield* decode(key, text) })
    }),
    /** Sets the value of a key, and returns its revision. */
    write: (key: string, value: A) => set(key, value, (text) => kv.put(key, text)),
    /** Sets the value of a key that is at `revision`. 0 stands for a key that does not exist. */
    update: (key: string, value: A, revision: number) =>
      // A removed key is at the revision of its removal, which `create` looks up.
      conflicts(set(key, value, (text) => (revision === 0 ? kv.create(key, text) : kv.update(key, text, revision)))),
    /** Removes a key that is at `revision`. */
    remove: (key: string, revision: number) => conflicts(request(() => kv.delete(key, { previousSeq: revision }))),
    keys: Effect.flatMap(
      request(() => kv.keys()),
      (keys) => Stream.runCollect(Stream.fromAsyncIterable(keys, fromClient))
    ),
    /** Removes all keys. Revisions continue to increase. */
    clear: Effect.asVoid(requestStream(name, (streams, stream) => streams.purge(stream)))
  }
})

/** The names of all buckets. */
export const names = Effect.gen(function* () {
  const buckets = yield* client
  const found = yield* Stream.runCollect(Stream.fromAsyncIterable(buckets.list(), fromClient))
  return found.map(({ bucket }) => bucket)
})

/** When an existing bucket was created, as text. */
export const createdAt = (name: string): Effect.Effect<string, NatsError, Nats> =>
  requestStream(name, (streams, stream) => streams.info(stream).then(({ created }) => created))

/** Removes a bucket and its data. */
export const destroy = (name: string): Effect.Effect<void, NatsError, Nats> =>
  Effect.asVoid(requestStream(name, (streams, stream) => streams.delete(stream)))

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
  const { Kvm } = yield* Effect.promise(() => import("@nats-io/kv"))
  return new Kvm(yield* jetStream)
})

/** Sends a request about the stream in which JetStream stores a bucket. */
const requestStream = Effect.fnUntraced(function* <A>(name: string, ask: (api: StreamAPI, name: string) => Promise<A>) {
  const { request } = yield* Nats
  const api = yield* jetStream
  return yield* request(() => api.jetstreamManager(false).then(({ streams }) => ask(streams, `KV_${name}`)))
})

/**
 * JetStream's codes for an outdated revision. nats-server 2.9 always answers 10071. Newer versions (seen with 2.15)
 * answer 10164 while another write to a replicated key is in flight.
 */
const outdated: ReadonlySet<number> = new Set([10071, 10164])

const conflicts = <A>(update: Effect.Effect<A, NatsError>): Effect.Effect<A, NatsError | Conflict> =>
  Effect.mapError(update, (error) =>
    error._tag === "Refused" && outdated.has(error.code) ? new Conflict({ text: error.text }) : error
  )
