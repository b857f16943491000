/**
 * A node's replica of one write-ahead log in `lin-kv`.
 *
 * The log is a sequence of segments with consecutive numbers, and ends at the first missing number. A segment is a key
 * that is created once and never changes. So all nodes apply the same segments in the same order, and derive the same
 * offsets from them. Every `blockSize` segments are also merged into a _block_, so a long replay reads few keys.
 *
 * After Schneider, "Implementing Fault-Tolerant Services Using the State Machine Approach" (1990).
 */
import { Array, Chunk } from "effect"
import * as Segment from "./Segment.ts"

export interface LogReplica {
  /**
   * The count of `Reconnections` for which the replica is valid. A store that was down may have lost its last segments.
   * A node that still counted them would append after a gap, where every replay stops.
   */
  readonly connection: number
  readonly state: Segment.State
  /** The applied segments that have not been merged into a block yet. */
  readonly unmerged: Chunk.Chunk<Segment.Segment>
  /**
   * When this node began the last requests that found the replica at the end of the log. The time of their replies
   * proves nothing: a reply may be old, and other nodes may have appended segments since.
   */
  readonly atEndAt: number
}

export const empty = (connection: number): LogReplica => ({
  connection,
  state: Segment.initial,
  unmerged: Chunk.empty(),
  atEndAt: -Infinity
})

/** Whether the first replay is complete. */
export const hasSeenEnd = ({ atEndAt }: LogReplica): boolean => atEndAt > -Infinity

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

/** The blocks that the unmerged segments fill. */
export const completeBlocks = ({ state, unmerged }: LogReplica, blockSize: number): ReadonlyArray<Segment.Numbered> =>
  Array.chunksOf(unmerged, blockSize)
    .filter(({ length }) => length === blockSize)
    .map((segments, index) => [(state.length - unmerged.length) / blockSize + index, Segment.concat(segments)])

export const withoutCompleteBlocks = (replica: LogReplica, blockSize: number): LogReplica => ({
  ...replica,
  unmerged: Chunk.takeRight(replica.unmerged, replica.state.length % blockSize)
})
