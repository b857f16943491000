/**
 * Logs in `lin-kv` to which every node may append.
 *
 * A log is a chain of segments, each a key that is full at `chainRecords` or `chainCharacters`. A node appends to the
 * last segment that it knows, until its compare-and-set succeeds. A full segment never changes again, so it is read
 * only once. Offsets follow from the segment and the index in it, so they have a gap only after a long segment.
 *
 * A compare-and-set that timed out may have been applied, and is not repeated: the append fails with that error, which
 * leaves its outcome unknown. A refused compare-and-set may have been applied too, if the network duplicated it. So
 * every record has an id, and a node looks for it before it appends the record again.
 */
import { Context, Effect, HashMap, Layer, Option, Ref, Schedule, Schema } from "effect"
import { idGenerator, LinKv, type Node, RpcError } from "../../../index.ts"
import { Json } from "../../../protocol.ts"
import { isLongerThan, NodeLimits, Reconnections } from "../../../internal.ts"
import type { Entry } from "../../shared/OffsetTree.ts"

export class SegmentChains extends Context.Service<
  SegmentChains,
  {
    /** Appends a record to a log, and returns its offset. */
    append(key: string, record: Schema.Json): Effect.Effect<number, RpcError>
    /** Reads a log from an offset on, segment by segment, until it ends or `wanted` records or a message are filled. */
    read(key: string, from: number, wanted: number): Effect.Effect<ReadonlyArray<Entry>, RpcError>
  }
>()("glomers/challenges/log/SegmentChains") {
  static readonly layer: Layer.Layer<SegmentChains, never, Node | LinKv> = Layer.effect(
    SegmentChains,
    Effect.suspend(() => make)
  )
}

/** A segment is full at this many records or characters. Offsets depend on both, so they are part of the format. */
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

  /** After a refused write, checks whether the segment has the record anyway, because a duplicate was applied. */
  const findDespite = Effect.fnUntraced(function* (refusal: RpcError, name: SegmentName, id: string) {
    // If this read fails, it is unknown whether the record was appended, so the error must be indefinite.
    const segment = yield* Effect.mapError(fetch(name), ({ text }) => new RpcError.Timeout({ text }))
    return indexIn(segment, id) >= 0 ? segment : yield* forClient(refusal)
  })

  /** Appends a record to the first segment not known to be full. Fails with `OtherSegment` if that is the wrong one. */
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
    append: (key, record) => Effect.flatMap(nextId, (id) => Effect.retry(tryAppend(key, [id, record]), inOtherSegment)),
    read
  }
})

/** The name of a segment in the store: the key of its log, and the segment's number. */
const SegmentName = Schema.Tuple([Schema.String, Schema.Int])
type SegmentName = typeof SegmentName.Type

/** The records of a segment in order of their offsets, each as a pair of its id and the record. */
const Segment = Schema.Array(Schema.Tuple([Schema.String, Json]))
type Segment = typeof Segment.Type
type Stored = Segment[number]

const isFull = (limits: NodeLimits<keyof typeof format>, segment: Segment): boolean =>
  limits.markIfReached("chainRecords", segment.length) || isLongerThan(segment, limits.chainCharacters)

const orEmpty = Option.getOrElse((): Segment => [])

/** The index of the record with this id in a segment, or −1 if the segment lacks it. */
const indexIn = (segment: Segment, id: string): number => segment.findLastIndex(([known]) => known === id)

/** Cancels an append to a segment, because the segment is full, or the store may have lost earlier segments. */
class OtherSegment extends RpcError.Abort {}

/** Retries an append at once if it failed with `OtherSegment`. */
const inOtherSegment = Schedule.forever.pipe(
  Schedule.setInputType<RpcError>(),
  Schedule.while(({ input }) => input instanceof OtherSegment)
)

/** Whether an error means that the compare-and-set was refused. A duplicate of it may still have been applied. */
const isRefusal = (error: RpcError): boolean => error.definite && !(error instanceof OtherSegment)

/** Reports a lost race as `TemporarilyUnavailable`, because the client's request had no precondition to fail. */
const forClient = (refusal: RpcError): RpcError =>
  refusal._tag === "PreconditionFailed" ? new RpcError.TemporarilyUnavailable({ text: refusal.text }) : refusal

/** Caches the full segments of each log. A reconnection empties the cache, since the store may have lost them. */
interface SegmentCache {
  /** The first segments of a log, as far as they are known to be full. */
  fullSegments(key: string): Effect.Effect<ReadonlyArray<Segment>>
  /** Caches a segment if it is full and directly follows the cached segments of its log. */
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
  /** The count of `Reconnections` at which the cached segments were read. */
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
