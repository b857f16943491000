/**
 * Logs in `lin-kv` to which every node may append.
 *
 * A log is a chain of segments, each a key that is full at 64 records or at the length of a message. A node appends to
 * the last segment that it knows, until its compare-and-set succeeds. A full segment never changes again, so it is read
 * only once. Offsets follow from the segment and the index in it, so they have a gap only after a long segment.
 *
 * A compare-and-set that timed out may have been applied, and is not repeated: the append fails with that error, which
 * leaves its outcome unknown. A refused compare-and-set may have been applied too, if the network duplicated it. So
 * every record has an id, and a node looks for it before it appends the record again.
 */
import { Context, Effect, HashMap, Layer, Option, Ref, Schedule, Schema } from "effect"
import { Abort, isLongerThan, Json, type RpcError, TemporarilyUnavailable, Timeout } from "../../../protocol/index.ts"
import { idGenerator, LinKv, type Node, NodeLimits, Policy, Reconnections } from "../../../services/index.ts"
import type { Entry } from "../../shared/OffsetTree.ts"

export class SegmentChains extends Context.Service<
  SegmentChains,
  {
    /** Appends a record to a log, and returns its offset. */
    append(key: string, record: Schema.Json): Effect.Effect<number, RpcError>
    /** Reads a log from an offset on, a segment at a time, until it ends or a reply with `wanted` records is full. */
    read(key: string, from: number, wanted: number): Effect.Effect<ReadonlyArray<Entry>, RpcError>
  }
>()("glomers/challenges/log/SegmentChains") {
  static readonly layer: Layer.Layer<SegmentChains, never, Node | LinKv> = Layer.effect(
    SegmentChains,
    Effect.suspend(() => make)
  )
}

/** A segment is full at either size. Both are constants of the stored format, because offsets depend on them. */
export const format = { chainRecords: 64, chainCharacters: 2 << 20 }

const make: Effect.Effect<SegmentChains["Service"], never, Node | LinKv> = Effect.gen(function* () {
  const limits = (yield* NodeLimits).including(format)
  const segmentSize = limits.chainRecords
  const store = (yield* LinKv).collection({ key: SegmentName, value: Segment })
  const nextId = yield* idGenerator
  const cache = yield* makeCache

  const fetch = (name: SegmentName): Effect.Effect<Segment, RpcError> => Effect.map(store.readOption(name), orEmpty)

  /** Returns the segment with the record at its end, or unchanged if it already has the record. */
  const withRecord = Effect.fnUntraced(function* ([key, index]: SegmentName, segment: Segment, [id, record]: Stored) {
    yield* cache.remember([key, index], segment)
    if (indexIn(segment, id) >= 0) {
      return segment
    }
    const isLast = !isFull(limits, segment) && (yield* cache.fullSegments(key)).length >= index
    return isLast ? [...segment, [id, record] as const] : yield* new OtherSegment({ text: "not the last segment" })
  })

  /** Looks for a record after a refusal, and returns the segment that has it. */
  const findDespite = Effect.fnUntraced(function* (refusal: RpcError, name: SegmentName, id: string) {
    // If this read fails, the outcome is unknown.
    const segment = yield* Effect.mapError(fetch(name), ({ text }) => new Timeout({ text }))
    return indexIn(segment, id) >= 0 ? segment : yield* forClient(refusal)
  })

  /** Appends a record to the first segment that is not known to be full. Fails with `OtherSegment` if it is full. */
  const tryAppend = Effect.fnUntraced(function* (key: string, [id, record]: Stored) {
    const index = (yield* cache.fullSegments(key)).length
    const name: SegmentName = [key, index]
    const segment = yield* store
      .updateEffect(name, (current) => withRecord(name, orEmpty(current), [id, record]))
      .pipe(Effect.catchIf(isRefusal, (refusal) => findDespite(refusal, name, id)))
    yield* cache.remember(name, segment)
    return index * segmentSize + indexIn(segment, id)
  })

  const read: SegmentChains["Service"]["read"] = Effect.fnUntraced(function* (key, from, wanted) {
    const index = Math.floor(from / segmentSize)
    const segment = (yield* cache.fullSegments(key))[index] ?? (yield* fetch([key, index]))
    yield* cache.remember([key, index], segment)
    const records = segment.slice(from % segmentSize).map(([, record], i): Entry => [from + i, record])
    const isDone =
      !isFull(limits, segment) || records.length >= wanted || isLongerThan(records, limits.messageCharacters)
    return isDone ? records : [...records, ...(yield* read(key, (index + 1) * segmentSize, wanted - records.length))]
  })

  return {
    append: (key, record) => Effect.flatMap(nextId, (id) => Policy.retry(tryAppend(key, [id, record]), inOtherSegment)),
    read
  }
})

/** The key of a log and the number of a segment. */
const SegmentName = Schema.Tuple([Schema.String, Schema.Int])
type SegmentName = typeof SegmentName.Type

/** The records of a segment in order of their offsets, each after its id. */
const Segment = Schema.Array(Schema.Tuple([Schema.String, Json]))
type Segment = typeof Segment.Type
type Stored = Segment[number]

const isFull = (limits: NodeLimits<keyof typeof format>, segment: Segment): boolean =>
  limits.isReached("chainRecords", segment.length) || isLongerThan(segment, limits.chainCharacters)

const orEmpty = Option.getOrElse((): Segment => [])

/** The index of a record in a segment, or −1. */
const indexIn = (segment: Segment, id: string): number => segment.findLastIndex(([known]) => known === id)

/** Ends an update without a change: the segment is full, or the segments before it may be lost. */
class OtherSegment extends Abort {}

/** Tries the next segment at once. */
const inOtherSegment = Schedule.forever.pipe(
  Schedule.setInputType<RpcError>(),
  Schedule.while(({ input }) => input instanceof OtherSegment)
)

/** Whether the compare-and-set was refused. A duplicate of it may have been applied all the same. */
const isRefusal = (error: RpcError): boolean => error.definite && !(error instanceof OtherSegment)

/** A client has stated no precondition, so a lost race reaches it as a temporary refusal. */
const forClient = (refusal: RpcError): RpcError =>
  refusal._tag === "PreconditionFailed" ? new TemporarilyUnavailable({ text: refusal.text }) : refusal

/** The full segments of each log. A reconnection empties the cache, since the store may have lost them. */
interface SegmentCache {
  /** The first segments of a log, as far as they are known to be full. */
  fullSegments(key: string): Effect.Effect<ReadonlyArray<Segment>>
  /** Keeps a segment if it is full and follows the known segments. */
  remember(name: SegmentName, segment: Segment): Effect.Effect<void>
}

const makeCache: Effect.Effect<SegmentCache> = Effect.gen(function* () {
  const currentConnection = Effect.sync(yield* Reconnections)
  const limits = (yield* NodeLimits).including(format)
  const cached = yield* Ref.make(emptyCache(yield* currentConnection))
  const valid = (cache: Cached, connection: number) =>
    cache.connection === connection ? cache : emptyCache(connection)

  return {
    fullSegments: (key) =>
      Effect.zipWith(Ref.get(cached), currentConnection, (cache, now) => segmentsOf(valid(cache, now), key)),
    remember: (name, segment) =>
      isFull(limits, segment)
        ? Effect.flatMap(currentConnection, (now) =>
            Ref.update(cached, (cache) => add(valid(cache, now), name, segment))
          )
        : Effect.void
  }
})

interface Cached {
  /** The connection on which the segments were read. */
  readonly connection: number
  readonly logs: HashMap.HashMap<string, ReadonlyArray<Segment>>
}

const emptyCache = (connection: number): Cached => ({ connection, logs: HashMap.empty() })

const segmentsOf = ({ logs }: Cached, key: string): ReadonlyArray<Segment> =>
  Option.getOrElse(HashMap.get(logs, key), () => [])

const add = (cache: Cached, [key, index]: SegmentName, segment: Segment): Cached => {
  const known = segmentsOf(cache, key)
  return known.length === index ? { ...cache, logs: HashMap.set(cache.logs, key, [...known, segment]) } : cache
}
