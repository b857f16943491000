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
 */
import { Effect, Option, Schema } from "effect"
import { Json } from "../../../protocol/Json.ts"
import { Kafka, Offsets } from "../../../protocol/WorkloadCalls.ts"
import { NodeId } from "../../../protocol/NodeId.ts"
import { Abort, type RpcError, TemporarilyUnavailable } from "../../../protocol/RpcError.ts"
import { LinKv, Reconnections } from "../../../services/Kv.ts"
import * as GroupCommit from "../../../services/GroupCommit.ts"
import { makeIds } from "../../../services/Incarnation.ts"
import { Node } from "../../../services/Node.ts"
import * as Policy from "../../../services/Policy.ts"
import type { NodeLayer } from "../../../services/NodeProgram.ts"
import { type CommitHandlers, defaultLimits, highest, withinLimits } from "../Logs.ts"

/** An acknowledged record is in the store and survives every crash. */
export const layer: NodeLayer = Kafka.toLayer(
  Effect.gen(function* () {
    const segments = (yield* LinKv).collection({ key: SegmentName, value: Segment })
    const nextId = yield* makeIds
    const reconnections = yield* Reconnections
    let cache = { connection: reconnections(), logs: new Map<string, Array<Segment>>() }

    /** The full segments of a log that were seen on this connection. The store may have lost those seen before. */
    const fullOf = (key: string): ReadonlyArray<Segment> => {
      cache = cache.connection === reconnections() ? cache : { connection: reconnections(), logs: new Map() }
      return cache.logs.get(key) ?? []
    }

    const keepIfFull = (key: string, index: number, segment: Segment) => {
      if (segment.length === segmentSize && fullOf(key).length === index) {
        cache.logs.set(key, [...fullOf(key), segment])
      }
    }

    const read = (key: string, index: number): Effect.Effect<Segment, RpcError> =>
      Effect.map(segments.readOption([key, index]), orEmpty)

    const append = (key: string, name: string, record: Schema.Json): Effect.Effect<number, RpcError> => {
      const index = fullOf(key).length
      return segments
        .updateEffect([key, index], (current) => {
          const segment = orEmpty(current)
          keepIfFull(key, index, segment)
          if (indexIn(name, segment) >= 0) {
            return Effect.succeed(segment)
          }
          return segment.length < segmentSize && fullOf(key).length >= index
            ? Effect.succeed([...segment, [name, record]])
            : Effect.fail(new OtherSegment({ text: "the segment is not the last one" }))
        })
        .pipe(
          Effect.catchIf(isRefusal, (error) =>
            Effect.filterOrFail(
              read(key, index),
              (segment) => indexIn(name, segment) >= 0,
              // Hides the store's values from clients.
              () => (error._tag === "PreconditionFailed" ? new TemporarilyUnavailable({ text: error.text }) : error)
            )
          ),
          Effect.map((segment) => {
            keepIfFull(key, index, segment)
            return index * segmentSize + indexIn(name, segment)
          }),
          Effect.catchIf(
            (error) => error instanceof OtherSegment,
            () => append(key, name, record)
          )
        )
    }

    const readFrom = Effect.fnUntraced(function* (key: string, from: number) {
      const records: Array<readonly [number, Schema.Json]> = []
      for (let index = Math.floor(from / segmentSize); records.length < defaultLimits.perKey; index++) {
        const segment = fullOf(key)[index] ?? (yield* read(key, index))
        keepIfFull(key, index, segment)
        const numbered = segment.map(([, record], i) => [index * segmentSize + i, record] as const)
        records.push(...numbered.filter(([offset]) => offset >= from))
        if (segment.length < segmentSize) {
          break
        }
      }
      return records
    })

    return {
      send: ({ key, msg }) => Effect.map(append(key, nextId(), msg), (offset) => ({ offset })),
      poll: Effect.fnUntraced(function* ({ offsets }) {
        const polled = yield* Effect.forEach(
          Object.entries(offsets),
          ([key, from]) => Effect.map(readFrom(key, from), (records) => [key, records] as const),
          { concurrency: "unbounded" }
        )
        return { msgs: withinLimits(polled) }
      }),
      ...(yield* committedOffsets)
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
const indexIn = (name: string, segment: Segment) => segment.findLastIndex(([known]) => known === name)

/** The maximum number of records in a segment. */
const segmentSize = 64

/** Ends an update without a change: the segment is full, or the segments before it may be lost. */
class OtherSegment extends Abort {}

/** Whether the compare-and-set was refused. It may have been applied all the same, see above. */
const isRefusal = (error: RpcError) => error.definite && !(error instanceof OtherSegment)

/**
 * Committed offsets: each node stores the commits that it received under its own key, several at a time.
 *
 * Only the node itself writes this key, but the last write of an earlier incarnation may arrive late. A refused
 * compare-and-set therefore reads the value again. Offsets only grow, so a write can be repeated after a timeout. A
 * list reads the keys of all nodes, so it contains every commit that was acknowledged before it began.
 */
const committedOffsets = Effect.gen(function* () {
  const node = yield* Node
  const committed = (yield* LinKv).collection({ key: CommitsOf, value: Offsets })
  const commits = yield* GroupCommit.make({
    run: (batch: ReadonlyArray<Offsets>) =>
      Effect.as(
        Policy.retryForever(
          committed.update(["committed", node.id], (current) =>
            highest([Option.getOrElse(current, () => ({})), ...batch])
          )
        ),
        batch
      )
  })
  const handlers: CommitHandlers = {
    commit_offsets: ({ offsets }) => Effect.as(commits.submit(offsets), {}),
    list_committed_offsets: Effect.fnUntraced(function* ({ keys }) {
      const all = yield* Effect.forEach(node.nodeIds, (id) => committed.readOption(["committed", id]), {
        concurrency: "unbounded"
      })
      const offsets = Object.entries(highest(all.map(Option.getOrElse(() => ({})))))
      const asked = new Set(keys)
      return { offsets: Object.fromEntries(offsets.filter(([key]) => asked.has(key))) }
    })
  }
  return handlers
})

const CommitsOf = Schema.Tuple([Schema.Literal("committed"), NodeId])
