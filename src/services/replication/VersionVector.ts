/**
 * A version vector: how many items a node has of each node's log, counted from its beginning. `Replication` reports one
 * to the application. Its own messages count each incarnation of a node separately, see `ReplicaLogs`.
 *
 * After Parker et al., "Detection of Mutual Inconsistency in Distributed Systems" (1983).
 */
import { Schema } from "effect"

/**
 * A count, a sequence number or an index, from 0. Numbers above 2^40 are refused as forged: a node would have to append
 * a million items per second for twelve days.
 */
export const Count = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 2 ** 40 }))

/** A count for each node, in the order of the cluster's node ids. */
export const VersionVector = Schema.Array(Count)
export type VersionVector = typeof VersionVector.Type

/** The vector of a node without items, in a cluster of `size` nodes. */
export const empty = (size: number): Array<number> => Array.from({ length: size }, () => 0)

/** Whether both count the same items. */
export const equals = (a: VersionVector, b: VersionVector): boolean => a.every((count, index) => count === b[index])

/** Whether `a` counts an item that `b` does not. Counts that are missing at the end of `b` are 0. */
export const isAhead = (a: VersionVector, b: VersionVector): boolean => {
  // Called several times for each message.
  for (let i = 0; i < a.length; i++) {
    if (a[i]! > (b[i] ?? 0)) {
      return true
    }
  }
  return false
}

/** Raises `self`, in place, to the least upper bound of both: the element-wise maximum. */
export const merge = (self: Array<number>, other: VersionVector): void => {
  for (let i = 0; i < self.length; i++) {
    self[i] = Math.max(self[i]!, other[i]!)
  }
}

/** Lowers `self`, in place, to the greatest lower bound of both: the element-wise minimum. */
export const meet = (self: Array<number>, other: VersionVector): void => {
  for (let i = 0; i < self.length; i++) {
    self[i] = Math.min(self[i]!, other[i]!)
  }
}
