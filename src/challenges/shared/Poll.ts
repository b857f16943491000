/** The limits of the reply to a poll. A consumer gets the remaining records with its next poll. */
import { Array } from "effect"
import { MessageBudget, type NodeLimits } from "../../services/index.ts"
import type { Entry } from "./OffsetTree.ts"

/** Records of several logs, each in order of their offsets. */
export type Records = { readonly [key: string]: ReadonlyArray<Entry> }

/** The records in a reply: in all, and of one log. */
export const sizes = { pollRecords: 4_096, pollRecordsPerLog: 512 }

/**
 * Takes the first records of each log, as many as fit into a reply. `read` returns at most `max` records of a log. Logs
 * without records are left out.
 *
 * The remaining logs get equal shares of the remaining records, so a log is not starved by others that always have more
 * records. Long records end the reply early, but never before its first record.
 */
export const select = <A>(
  nodeLimits: NodeLimits,
  logs: ReadonlyArray<readonly [key: string, log: A]>,
  read: (log: A, max: number, key: string) => ReadonlyArray<Entry>
): Records => {
  const limits = nodeLimits.including(sizes)
  const [, selected] = Array.mapAccum(logs, MessageBudget.of(limits, "pollRecords"), (budget, [key, log], index) => {
    const share = Math.ceil(budget.items / (logs.length - index))
    const [left, records] = MessageBudget.take(budget, read(log, Math.min(share, limits.pollRecordsPerLog), key))
    if (records.length === limits.pollRecordsPerLog) {
      limits.reached("pollRecordsPerLog")
    }
    return [left, [key, records] as const]
  })
  return Object.fromEntries(selected.filter(([, records]) => records.length > 0))
}

/** Applies the limits to records that were already read, for example from several nodes. */
export const limit = (
  limits: NodeLimits,
  logs: ReadonlyArray<readonly [key: string, records: ReadonlyArray<Entry>]>
): Records => select(limits, logs, (records, max) => records.slice(0, max))
