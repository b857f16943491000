/**
 * A version vector: how many items a node has of each node's log, counted from its beginning. `Replication` reports one
 * to the application. Its own messages count each incarnation of a node separately, see `replica/Logs.ts`.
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

/** Whether `a` counts an item that `b` does not. Counts that are missing at the end of `b` are 0. */
export const isAhead = (a: VersionVector, b: VersionVector): boolean => {
  // This is a plain loop, because it runs several times for each message.
  for (let i = 0; i < a.length; i++) {
    if (a[i]! > (b[i] ?? 0)) {
      return true
    }
  }
  return false
}
