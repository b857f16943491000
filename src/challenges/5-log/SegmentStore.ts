/**
 * The segments of one write-ahead log in `lin-kv`, and this node's copy of them.
 *
 * Segments have consecutive numbers. A segment is a key that is created once and never changes. To append, a node
 * creates the next segment. If it exists already, another node was faster: the node reads and applies that segment, and
 * tries the next number. So all nodes have the same segments in the same order, and derive the same offsets from them.
 * A create that timed out can be repeated, since it creates the same value. Every record carries the id of its send, so
 * no node appends the record a second time, even after a restart.
 *
 * A store that was away may have lost its last segments. A node that still counted them would append after a gap, where
 * every replay stops. So a node's copy is valid for one connection, and is then replaced by a full replay.
 *
 * Every 64 segments are merged into a block, so a full replay reads few keys, 32 at a time.
 *
 * After Schneider, "Implementing Fault-Tolerant Services Using the State Machine Approach" (1990).
 */
import { Array, Chunk, Effect, Option, Ref, Schedule, Schema, Stream } from "effect"
import { MalformedRequest, type Offsets, type RpcError } from "../../protocol/index.ts"
import {
  idGenerator,
  LinKv,
  MessageBudget,
  type Node,
  NodeLimits,
  Policy,
  Reconnections
} from "../../services/index.ts"
import * as Segment from "./Segment.ts"
import * as Topics from "../shared/Topics.ts"

/** Operations wait until the store answers. */
export interface SegmentStore {
  /** The state of this node's copy. */
  readonly state: Effect.Effect<Segment.State>
  /** Whether the store is known to have these committed offsets, or higher ones. */
  hasCommitted(offsets: Offsets): Effect.Effect<boolean>
  /**
   * Stores the sends and commits that the log lacks, in one segment. With `mustSeeEnd`, the copy is brought up to date
   * even if there is nothing to store. Fails if the segment is too long. Only one fiber at a time may run this.
   */
  store(
    sends: ReadonlyArray<Segment.Send>,
    commits: ReadonlyArray<Offsets>,
    options: { readonly mustSeeEnd: boolean }
  ): Effect.Effect<void, RpcError>
  /** Stores all complete blocks of the copy. A block that is too long is skipped: a replay then reads its segments. */
  readonly mergeBlocks: Effect.Effect<void>
}

/** Opens the log of this name. Nothing is replayed yet. */
export const make = Effect.fnUntraced(function* (name: string): Effect.fn.Return<SegmentStore, never, Node | LinKv> {
  const limits = yield* NodeLimits
  const { blockSegments: blockSize, readAhead } = limits
  const values = (yield* LinKv).collection({ key: Schema.String, value: Segment.Segment })
  const connection = Effect.sync(yield* Reconnections)
  const nextId = yield* idGenerator
  const copy = yield* Ref.make(emptyCopy(undefined))

  const segmentKey = (number: number): string => `segment ${number} of ${name}`
  const blockKey = (number: number): string => `block ${number} of ${name}`
  const isValid = (known: Copy): Effect.Effect<boolean> => Effect.map(connection, (now) => now === known.connection)
  const read = (key: string) => Policy.retryForever(values.readOption(key))

  /** Reads segments or blocks from a number on, until one is missing. Any later value was stored in the meantime. */
  const readFrom = (first: number, keyOf: (number: number) => string, concurrency: number) =>
    Stream.iterate(first, (number) => number + 1).pipe(
      Stream.mapEffect((number) => read(keyOf(number)), { concurrency }),
      Stream.takeWhile(Option.isSome),
      Stream.runCollect,
      Effect.map(Array.getSomes)
    )

  /** Builds a new copy, and replaces the old copy only then, so polls never see a part of the log. */
  const replayAll = Effect.gen(function* () {
    const empty = emptyCopy(yield* connection)
    const exists = Option.isSome(yield* read(segmentKey(0)))
    const blocks = exists ? yield* readFrom(0, blockKey, readAhead) : []
    const segments = exists ? yield* readFrom(blocks.length * blockSize, segmentKey, readAhead) : []
    if (Math.max(blocks.length, segments.length) >= readAhead) {
      limits.reached("readAhead")
    }
    if (yield* isValid(empty)) {
      yield* Ref.set(copy, segments.reduce(withSegment, blocks.reduce(withBlock(blockSize), empty)))
    }
  })

  const replayNew = Effect.fnUntraced(function* (known: Copy) {
    const segments = yield* readFrom(known.length, segmentKey, 1)
    if (yield* isValid(known)) {
      yield* Ref.update(copy, (current) => segments.reduce(withSegment, current))
    }
  })

  /** Creates a value that follows from a copy. Returns false if the key exists, or if the copy is no longer valid. */
  const create = Effect.fnUntraced(function* (known: Copy, key: string, value: Segment.Segment) {
    if (MessageBudget.partsOf(value.records, MessageBudget.of(limits)).length > 1) {
      return yield* new MalformedRequest({ text: `${key} is too long for one message` })
    }
    return yield* Effect.when(values.createIfNotExists(key, value), isValid(known)).pipe(
      Effect.map(Option.isSome),
      Effect.catchTag("KeyAlreadyExists", () => Effect.succeed(false)),
      Policy.retryForever
    )
  })

  /** One attempt of `store`. Returns false if the copy was out of date. */
  const tryStore = Effect.fnUntraced(function* (
    ...[sends, commits, { mustSeeEnd }]: Parameters<SegmentStore["store"]>
  ) {
    const known = yield* Ref.get(copy)
    if (!(yield* isValid(known))) {
      return yield* Effect.as(replayAll, false)
    }
    const segment = Segment.next(known.state, yield* nextId, sends, commits)
    if (Option.isNone(segment)) {
      yield* mustSeeEnd ? replayNew(known) : Effect.void
    } else if (yield* create(known, segmentKey(known.length), segment.value)) {
      yield* Ref.update(copy, (current) => withSegment(current, segment.value))
    } else {
      return yield* Effect.as(replayNew(known), false)
    }
    return yield* isValid(known)
  })

  return {
    state: Effect.map(Ref.get(copy), ({ state }) => state),
    hasCommitted: Effect.fnUntraced(function* (offsets) {
      const known = yield* Ref.get(copy)
      return (yield* isValid(known)) && Option.isNone(Topics.uncommitted(known.state.topics, offsets))
    }),
    store: (sends, commits, options) =>
      tryStore(sends, commits, options).pipe(
        // There is no delay, because the other node would be faster again after one.
        Effect.repeat({ schedule: Schedule.forever, until: (isStored) => isStored }),
        Effect.asVoid
      ),
    mergeBlocks: Effect.gen(function* () {
      const known = yield* Ref.getAndUpdate(copy, withoutCompleteBlocks(blockSize))
      const first = (known.length - known.unmerged.length) / blockSize
      const blocks = Array.chunksOf(known.unmerged, blockSize).filter(({ length }) =>
        limits.isReached("blockSegments", length)
      )
      yield* Effect.forEach(blocks, (segments, index) =>
        Effect.ignore(create(known, blockKey(first + index), Segment.concat(segments)))
      )
    })
  }
})

/** The log as a node has read and written it on one connection to the store. */
interface Copy {
  /** Undefined before the first replay. */
  readonly connection: number | undefined
  readonly state: Segment.State
  /** The number of segments. */
  readonly length: number
  /** The segments after the last block. */
  readonly unmerged: Chunk.Chunk<Segment.Segment>
}

const emptyCopy = (connection: number | undefined): Copy => ({
  connection,
  state: Segment.initial,
  length: 0,
  unmerged: Chunk.empty()
})

const withBlock =
  (blockSize: number) =>
  (copy: Copy, block: Segment.Segment): Copy => ({
    ...copy,
    state: Segment.apply(copy.state, block),
    length: copy.length + blockSize
  })

const withSegment = (copy: Copy, segment: Segment.Segment): Copy => ({
  ...copy,
  state: Segment.apply(copy.state, segment),
  length: copy.length + 1,
  unmerged: Chunk.append(copy.unmerged, segment)
})

const withoutCompleteBlocks =
  (blockSize: number) =>
  (copy: Copy): Copy => ({
    ...copy,
    unmerged: Chunk.takeRight(copy.unmerged, copy.length % blockSize)
  })
