/**
 * Adds items to the logs, and hands them to the application. It guarantees that each item is delivered once, and the
 * items of one log in their order: a duplicate is skipped, and an item behind a gap waits until the gap is filled.
 */
import { emit, ownLog } from "./Common.ts"
import * as Logs from "./Logs.ts"
import type { Of } from "./ReplicaEvent.ts"
import { limit, type Replica } from "./Truncation.ts"

/** Appends an item to this node's log. It is not delivered, because the application has applied it already. */
export const append = (replica: Replica, item: Logs.Items[number]): void => {
  Logs.append(ownLog(replica), item)
  limit(replica, ownLog(replica))
}

/** Adds the items of a message. Returns whether it delivered any. */
export const addRuns = (replica: Replica, runs: ReadonlyArray<Logs.Run>): boolean =>
  runs.map((run) => add(replica, run)).includes(true)

/** Restores the logs from a journal. */
export const recover = (replica: Replica, { includes, runs }: Of<"Started">): void => {
  includes.forEach(([name, count]) => skip(replica, Logs.positionOf(replica.logs, name), count))
  runs.forEach(([name, first, items]) => add(replica, [Logs.positionOf(replica.logs, name), first, items]))
}

/** Skips the first `count` items of a log, which a snapshot includes, and delivers buffered later items. */
export const skip = (replica: Replica, position: Logs.Position, count: number): void => {
  if (count > replica.logs.all[position]!.count) {
    Logs.skip(replica.logs, position, count)
    add(replica, [position, count, []])
  }
}

/** Adds items to a log, and delivers those that have no gap before them. Returns whether it delivered any. */
const add = (replica: Replica, [position, first, items]: Logs.Run): boolean => {
  if (replica.own.includes(position)) {
    return false
  }
  const log = replica.logs.all[position]!
  const [next, added] = Logs.add(replica.logs, position, first, items, replica.settings.limits)
  if (added.length > 0) {
    emit(replica, { _tag: "Deliver", log: Logs.nameOf(log), first: next, items: added })
    limit(replica, log)
  }
  return added.length > 0
}
