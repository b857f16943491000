/**
 * One total for each replicated log. Their sum is the counter.
 *
 * This is a G-counter or PN-counter whose entries are named after a node and its incarnation, so a restarted node does
 * not overwrite its earlier additions. Of two totals of the same log, the one with more items is newer. Every
 * incarnation that has added something keeps an entry: some tens of bytes for each restart.
 */
import { Schema } from "effect"
import { NodeId } from "../../../protocol/NodeId.ts"
import { Incarnation } from "../../../services/Incarnation.ts"
import type { Origin } from "../../../services/replication/Replication.ts"
import { Count } from "../../../services/replication/VersionVector.ts"

/** A log's node, incarnation and item count, and its total as text: a JSON number may be too small for the total. */
const Element = Schema.Tuple([NodeId, Incarnation, Count, Schema.BigIntFromString])
type Element = typeof Element.Type

/** Starts without totals. They are part of a snapshot. */
export const make = () => {
  const totals = new Map<string, Element>()
  let sum = 0n

  const get = ({ incarnation, node }: Origin): Element =>
    totals.get(`${node} ${incarnation}`) ?? [node, incarnation, 0, 0n]
  const set = (element: Element) => {
    const [node, incarnation, , total] = element
    sum += total - get({ node, incarnation })[3]
    totals.set(`${node} ${incarnation}`, element)
  }

  return {
    /** Counts one more item of a log, and computes its new total from the present one. */
    add: (origin: Origin, next: (total: bigint) => bigint): void => {
      const [node, incarnation, count, total] = get(origin)
      set([node, incarnation, count + 1, next(total)])
    },
    /** The total of a log, or 0 if it is unknown. */
    of: (origin: Origin): bigint => get(origin)[3],
    /** The sum of all totals. */
    sum: (): bigint => sum,
    element: Element,
    take: (): ReadonlyArray<Element> => [...totals.values()],
    merge: (elements: ReadonlyArray<Element>): void => {
      for (const element of elements) {
        const [node, incarnation, count] = element
        if (count > get({ node, incarnation })[2]) {
          set(element)
        }
      }
    }
  }
}
