/**
 * Logs in `lin-kv` without owners: every node appends to every log, by compare-and-set.
 *
 * A log is a chain of segments, each a key with a bounded number of records. A node appends to the last segment that it
 * knows, until its compare-and-set succeeds. A full segment never changes again, so it is read only once. Offsets
 * follow from the segment and the index in it, without gaps. Any node can answer any request as long as it reaches the
 * store, but nodes that append to the same log slow each other down.
 *
 * A compare-and-set that timed out may have been applied, and is not repeated: the send fails with that error, which
 * leaves its outcome unknown. A refused compare-and-set may have been applied too, if the network duplicated it. So
 * every record has an id, and a node looks for it before it appends the record again.
 *
 * An acknowledged record is in the store, and survives every crash. Not guaranteed: any request without the store.
 */
import { Effect, HashMap, type Layer, Option, Ref, Schedule, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import { NodeId } from "../../../protocol/NodeId.ts"
import { Abort, type RpcError, TemporarilyUnavailable, Timeout } from "../../../protocol/RpcError.ts"
import type { RpcServer } from "../../../protocol/Rpcs.ts"
import { Kafka, Offsets } from "../../../protocol/WorkloadCalls.ts"
import * as GroupCommit from "../../../services/GroupCommit.ts"
import { idGenerator } from "../../../services/Incarnation.ts"
import { LinKv, Reconnections } from "../../../services/Kv.ts"
import { Node } from "../../../services/Node.ts"
import * as Policy from "../../../services/Policy.ts"
import type { Entry } from "../OffsetTree.ts"
import * as Poll from "../Poll.ts"
import * as Topics from "../Topics.ts"

export const layer: Layer.Layer<never, never, RpcServer | Node | LinKv> = Kafka.toLayer(
  Effect.gen(function* () {
    const segments = (yield* LinKv).collection({ key: SegmentName, value: Segment })
    const nextId = yield* idGenerator
    const full = yield* makeFullSegments
    const commits = yield* makeCommits

    const read = (key: string, index: number): Effect.Effect<Segment, RpcError> =>
      Effect.map(segments.readOption([key, index]), orEmpty)

    /** Appends a record to the first segment that is not known to be full. Fails with `OtherSegment` if it is full. */
    const tryAppend = Effect.fnUntraced(function* (key: string, id: string, record: Schema.Json) {
      const index = (yield* full.of(key)).length
      const withRecord = Effect.fnUntraced(function* (current: Option.Option<Segment>) {
        const segment = orEmpty(current)
        yield* full.remember(key, index, segment)
        if (indexIn(segment, id) >= 0) {
          return segment
        }
        const isLast = segment.length < segmentSize && (yield* full.of(key)).length >= index
        return isLast ? [...segment, [id, record] as const] : yield* new OtherSegment({ text: "not the last segment" })
      })
      /** Looks for the record after a refusal. If this read fails, the outcome is unknown. */
      const check = (refusal: RpcError) =>
        read(key, index).pipe(
          Effect.mapError(({ text }) => new Timeout({ text })),
          Effect.filterOrFail(
            (segment) => indexIn(segment, id) >= 0,
            // Hides the store's values from clients.
            () => (refusal._tag === "PreconditionFailed" ? new TemporarilyUnavailable({ text: refusal.text }) : refusal)
          )
        )
      const segment = yield* Effect.catchIf(segments.updateEffect([key, index], withRecord), isRefusal, check)
      yield* full.remember(key, index, segment)
      return { offset: index * segmentSize + indexIn(segment, id) }
    })

    /** The records of a log from an offset on, until the log ends or a reply has `room` records. */
    const readFrom: (key: string, from: number, room: number) => Effect.Effect<ReadonlyArray<Entry>, RpcError> =
      Effect.fnUntraced(function* (key, from, room) {
        const index = Math.floor(from / segmentSize)
        const segment = (yield* full.of(key))[index] ?? (yield* read(key, index))
        yield* full.remember(key, index, segment)
        const records = segment.slice(from % segmentSize).map(([, record], i): Entry => [from + i, record])
        return segment.length < segmentSize || records.length >= room
          ? records
          : [...records, ...(yield* readFrom(key, from + records.length, room - records.length))]
      })

    return {
      send: ({ key, msg }) => Effect.flatMap(nextId, (id) => Policy.retry(tryAppend(key, id, msg), inOtherSegment)),
      poll: Effect.fnUntraced(function* ({ offsets }) {
        const polled = yield* Effect.forEach(
          Object.entries(offsets),
          ([key, from]) => Effect.map(readFrom(key, from, Poll.maxRecordsPerLog), (records) => [key, records] as const),
          { concurrency: "unbounded" }
        )
        return { msgs: Poll.limit(polled) }
      }),
      commit_offsets: ({ offsets }) => Effect.as(commits.commit(offsets), {}),
      list_committed_offsets: ({ keys }) => Effect.map(commits.list(keys), (offsets) => ({ offsets }))
    }
  })
)

/** The key of a log and the number of a segment. */
const SegmentName = Schema.Tuple([Schema.String, Schema.Int])

/** The records of a segment in order of their offsets, each with its id. */
const Segment = Schema.Array(Schema.Tuple([Schema.String, Json]))
type Segment = typeof Segment.Type

const orEmpty = Option.getOrElse((): Segment => [])

/** The index of a record in a segment, or −1. */
const indexIn = (segment: Segment, id: string): number => segment.findLastIndex(([known]) => known === id)

/** The maximum number of records in a segment. */
const segmentSize = 64

/** Ends an update without a change: the segment is full, or the segments before it may be lost. */
class OtherSegment extends Abort {}

/** Tries the next segment at once. */
const inOtherSegment = Schedule.forever.pipe(
  Schedule.setInputType<RpcError>(),
  Schedule.while(({ input }) => input instanceof OtherSegment)
)

/** Whether the compare-and-set was refused. A duplicate of it may have been applied all the same. */
const isRefusal = (error: RpcError): boolean => error.definite && !(error instanceof OtherSegment)

/** A cache of the full segments of each log. It is emptied at a reconnection, since the store may have lost them. */
const makeFullSegments = Effect.gen(function* () {
  const reconnections = Effect.sync(yield* Reconnections)
  const none = HashMap.empty<string, ReadonlyArray<Segment>>()
  const cache = yield* Ref.make({ connection: yield* reconnections, logs: none })

  /** Changes the full segments of a log, and returns them. */
  const update = (key: string, change: (known: ReadonlyArray<Segment>) => ReadonlyArray<Segment>) =>
    Effect.flatMap(reconnections, (connection) =>
      Ref.modify(cache, (cached) => {
        const logs = cached.connection === connection ? cached.logs : none
        const known = Option.getOrElse(HashMap.get(logs, key), () => [])
        const next = change(known)
        return [next, { connection, logs: next === known ? logs : HashMap.set(logs, key, next) }]
      })
    )

  return {
    of: (key: string) => update(key, (known) => known),
    /** Keeps a segment if it is full and follows the known segments. */
    remember: (key: string, index: number, segment: Segment) =>
      update(key, (known) => (segment.length === segmentSize && known.length === index ? [...known, segment] : known))
  }
})

/**
 * Committed offsets: each node stores the commits that it received under its own key, several at a time.
 *
 * Only the node itself writes this key, but the last write of an earlier incarnation may arrive late. A refused
 * compare-and-set therefore reads the value again. Offsets only grow, so a write can be repeated after a timeout. A
 * list reads the keys of all nodes, so it contains every commit that was acknowledged before it began.
 */
const makeCommits = Effect.gen(function* () {
  const node = yield* Node
  const committed = (yield* LinKv).collection({ key: CommitsOf, value: Offsets })
  const batches = yield* GroupCommit.bounded({
    run: (batch: ReadonlyArray<Offsets>) =>
      committed
        .update(["committed", node.id], (current) => Topics.highest([...Option.toArray(current), ...batch]))
        .pipe(Policy.retryForever, Effect.as(batch))
  })
  return {
    commit: batches.submit,
    list: Effect.fnUntraced(function* (keys: ReadonlyArray<string>) {
      const stored = yield* Effect.forEach(node.nodeIds, (id) => committed.readOption(["committed", id]), {
        concurrency: "unbounded"
      })
      return Topics.committed(stored.flatMap(Option.toArray).reduce(Topics.commit, Topics.empty), keys)
    })
  }
})

const CommitsOf = Schema.Tuple([Schema.Literal("committed"), NodeId])
