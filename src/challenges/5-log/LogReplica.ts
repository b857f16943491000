/**
 * A node's replica of one write-ahead log in `lin-kv`, and the pure function that decides how the node stores a batch
 * in that log. `SegmentStore` performs these decisions.
 *
 * Segments have consecutive numbers. A segment is a key that is created once and never changes. To append, a node
 * creates the next segment. If it already exists, another node was faster: the node reads and applies that segment, and
 * tries the next number. So all nodes have the same segments in the same order, and derive the same offsets from them.
 * A create that timed out can be repeated, since it cannot change a segment. Every record carries the id of its send,
 * so no node appends the record a second time, even after a restart.
 *
 * After Schneider, "Implementing Fault-Tolerant Services Using the State Machine Approach" (1990).
 */
import { Array, Chunk, Data, Option } from "effect"
import type { Offsets } from "../../protocol.ts"
import { invariant } from "../../internal.ts"
import * as Segment from "./Segment.ts"

export interface LogReplica {
  /**
   * The count of `Reconnections` for which the replica is valid. A store that was down may have lost its last segments.
   * A node that still counted them would append after a gap, where every replay stops.
   */
  readonly connection: number | undefined
  readonly state: Segment.State
  /** The applied segments that have not been merged into a block yet. */
  readonly unmerged: Chunk.Chunk<Segment.Segment>
}

export const empty = (connection?: number): LogReplica => ({
  connection,
  state: Segment.initial,
  unmerged: Chunk.empty()
})

export interface Batch {
  readonly sends: ReadonlyArray<Segment.Send>
  readonly commits: ReadonlyArray<Offsets>
  /** Whether the replica has to reach the end of the log, even if there is nothing to store. */
  readonly mustSeeEnd: boolean
}

/**
 * What a node has learnt while it stores one batch. After it has lost the race for a segment, its replica is `Behind`
 * the log in the store, until the node has read the segments that other nodes have appended.
 */
export interface Attempt {
  readonly position: "Unknown" | "Behind" | "AtEnd"
  readonly lostRaces: number
}

export type Action = Data.TaggedEnum<{
  /** Reads the segments after `from`. `lacks` is a guess, by which the shell chooses how many keys to read at once. */
  Replay: { readonly from: LogReplica; readonly lacks: "nothing" | "a few" | "all" }
  /** Creates these segments after the replica's last one. If one of them exists, the race is lost. */
  Create: { readonly segments: ReadonlyArray<Segment.Segment> }
  Done: {}
}>
export const Action = Data.taggedEnum<Action>()

export interface Writer {
  readonly connection: number
  readonly isOwner: boolean
  readonly maxLeap: number
  /** A unique name for the next segment. */
  readonly name: string
}

/** Decides the next action for a batch. The batch is done only if a replica of the current connection contains it. */
export const next = (replica: LogReplica, batch: Batch, { lostRaces, position }: Attempt, writer: Writer): Action => {
  if (replica.connection !== writer.connection) {
    return Action.Replay({ from: empty(writer.connection), lacks: "all" })
  }
  if (position === "Behind") {
    return Action.Replay({ from: replica, lacks: "a few" })
  }
  const segment = Segment.next(replica.state, writer.name, batch.sends, batch.commits)
  if (Option.isSome(segment)) {
    return Action.Create({ segments: [...leap(lostRaces, writer), segment.value] })
  }
  return batch.mustSeeEnd && position === "Unknown" ? Action.Replay({ from: replica, lacks: "nothing" }) : Action.Done()
}

/**
 * A busy node creates a segment in every round trip, so a node that reads first would always be too late. After lost
 * races a node therefore _leaps_: it puts 1, 3, 7, … empty segments before its own. The log ends at the first missing
 * number, so a segment counts only once all earlier ones exist. If an earlier segment has the same send, the replay
 * skips the duplicate. A node other than the owner leaps only after a second lost race: by then an owner that is merely
 * slow has stored the same sends, and need not be disturbed.
 */
const leap = (lostRaces: number, { isOwner, maxLeap, name }: Writer): ReadonlyArray<Segment.Segment> => {
  const length = Math.min(2 ** (isOwner ? lostRaces : lostRaces - 1) - 1, maxLeap)
  return length >= 1 ? Array.replicate({ name, records: [] }, length) : []
}

export const withSegment = (replica: LogReplica, segment: Segment.Segment): LogReplica => ({
  ...replica,
  state: Segment.apply(replica.state, segment),
  unmerged: Chunk.append(replica.unmerged, segment)
})

/** Applies the block that contains the replica's next segment. Segments that were already applied change nothing. */
export const withBlock = (replica: LogReplica, block: Segment.Segment, blockSize: number): LogReplica => ({
  ...replica,
  state: Segment.apply(replica.state, block, (Math.floor(replica.state.length / blockSize) + 1) * blockSize),
  unmerged: Chunk.empty()
})

/** Moves on to a later replica. The segments that were merged into blocks meanwhile are not merged again. */
export const advance = (old: LogReplica, later: LogReplica): LogReplica => {
  if (old.connection !== later.connection) {
    return later
  }
  const added = later.state.length - old.state.length
  invariant(added >= 0, "a replica grows while its connection lasts")
  return { ...later, unmerged: Chunk.takeRight(later.unmerged, old.unmerged.length + added) }
}

/** The blocks that the unmerged segments fill, each with its number. */
export const completeBlocks = (
  { state, unmerged }: LogReplica,
  blockSize: number
): ReadonlyArray<readonly [number, Segment.Segment]> =>
  Array.chunksOf(unmerged, blockSize)
    .filter(({ length }) => length === blockSize)
    .map((segments, index) => [(state.length - unmerged.length) / blockSize + index, Segment.concat(segments)])

export const withoutCompleteBlocks = (replica: LogReplica, blockSize: number): LogReplica => ({
  ...replica,
  unmerged: Chunk.takeRight(replica.unmerged, replica.state.length % blockSize)
})
