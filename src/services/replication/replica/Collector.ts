/**
 * Keeps the collector (see `collectorOf`) supplied with this node's counts. Without it, there might be no node that has
 * the reports of all nodes, so no item would become stable (`Truncation`), and no view would settle (`Settling`).
 */
import { collectorOf } from "./Common.ts"
import type { Peer } from "./Progress.ts"
import * as Reports from "./Reports.ts"
import { isAwaited, isSettled } from "./Settling.ts"

/** Sends a report that is due. An idle node asks instead (`Idle`), but under load a node is never idle. */
export const onNewItems = (replica: Reports.Replica): void =>
  isDue(replica) ? Reports.send(replica, collectorOf(replica)!) : undefined

/**
 * Whether an idle node should compare its counts with the collector, instead of with another peer. It should if the
 * collector needs its counts, or if its application waits for all nodes to agree on the logs, which the collector sees.
 */
export const isToAsk = (replica: Reports.Replica): boolean => isDue(replica) || isAwaited(replica)

/** The collector, if a report to it is soon due, so that a push should carry that report. */
export const toInform = (replica: Reports.Replica): Peer | undefined =>
  Reports.sinceCollected(replica) >= replica.settings.millis.reportAfter / 2 ? collectorOf(replica) : undefined

/** Whether the last report is old, and items are still kept or the view is unsettled. */
const isDue = (replica: Reports.Replica): boolean =>
  collectorOf(replica) !== undefined &&
  Reports.sinceCollected(replica) >= replica.settings.millis.reportAfter &&
  (!isSettled(replica) || replica.logs.all.some(({ early, items }) => items.length + early.length > 0))
