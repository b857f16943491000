/**
 * One total for each replicated log. Their sum is the counter.
 *
 * This is a G-counter or PN-counter whose entries are named after a node and its incarnation, so a restarted node does
 * not overwrite its earlier additions. Of two totals of the same log, the total that covers more items is newer. Every
 * incarnation that has added something keeps an entry: some tens of bytes for each restart.
 */
import { HashMap, Option, Schema } from "effect"
import { Incarnation, NodeId } from "../../index.ts"
import { type Replicated, type Replication, VersionVector } from "../../replication.ts"

/** A log's node, incarnation, item count and total. The total is text, as it may be too large for a JSON number. */
const Element = Schema.Tuple([NodeId, Incarnation.Incarnation, VersionVector.Count, Schema.BigIntFromString])
type Element = typeof Element.Type

export type LogTotals = HashMap.HashMap<string, Element>

/** The fold over logs of integers. `next` computes the total of a log after one more item. */
export const fold = (
  next: (total: bigint, item: bigint) => bigint
): Replicated.Mergeable<LogTotals, number, Element> => ({
  initial: HashMap.empty(),
  item: Schema.Int,
  apply: (totals, item, log) => {
    const [node, incarnation, count, total] = get(totals, log)
    return HashMap.set(totals, nameOf(log), [node, incarnation, count + 1, next(total, BigInt(item))])
  },
  element: Element,
  snapshot: HashMap.toValues,
  merge: (totals, elements) => elements.reduce(keepNewer, totals)
})

/** The fold over logs whose items are additions. */
export const ofDeltas: Replicated.Mergeable<LogTotals, number, Element> = fold((total, delta) => total + delta)

/** The total of a log, or 0 if the log is unknown. */
export const totalOf = (totals: LogTotals, log: Replication.Origin): bigint => get(totals, log)[3]

/** The sum of all totals. */
export const sum = (totals: LogTotals): bigint => HashMap.reduce(totals, 0n, (sum, [, , , total]) => sum + total)

const nameOf = ({ incarnation, node }: Replication.Origin): string => `${node} ${incarnation}`

const get = (totals: LogTotals, log: Replication.Origin): Element =>
  Option.getOrElse(HashMap.get(totals, nameOf(log)), (): Element => [log.node, log.incarnation, 0, 0n])

const keepNewer = (totals: LogTotals, element: Element): LogTotals => {
  const [node, incarnation, count] = element
  const log = { node, incarnation }
  return count > get(totals, log)[2] ? HashMap.set(totals, nameOf(log), element) : totals
}
