/**
 * The temporary refusals that late messages explain. If a test holds messages between servers back, each late or lost
 * message is a fault that the history does not name. A right node may refuse requests during it, and while it recovers.
 */
import { callsWhere } from "../checkers/callsWhere.ts"
import { isTemporaryRefusal, recoveryNanos, startNanos } from "../checkers/Composite.ts"
import type { Call, ClientOperation, History } from "../record/History.ts"
import * as Trace from "../record/Trace.ts"
import { toNanos } from "../world/time/Timeline.ts"
import { areDelaysRecorded, shortDelay } from "./areDelaysRecorded.ts"
import type { TestOptions } from "./TestOptions.ts"
import type { TestRecord } from "./TestProgram.ts"

/** The completions of those refusals. If the record lacks its messages, any message may have been late. */
export const find = (record: TestRecord, options: TestOptions): ReadonlySet<ClientOperation> => {
  const refusals = candidates(record.history, options)
  const isExplained = refusals.length === 0 || record.journal.length === 0 ? () => true : lateness(record, options)
  return new Set(refusals.filter(isExplained).map(({ completion }) => completion!))
}

/** The refusals of which only the messages show whether they have a cause, in the order of their completions. */
export const candidates = (history: History, options: TestOptions): ReadonlyArray<Call> =>
  areDelaysRecorded(options)
    ? []
    : callsWhere(history, ({ completion }) => completion !== undefined && isTemporaryRefusal(completion)).toSorted(
        (left, right) => left.completion!.index - right.completion!.index
      )

/** Returns a function that checks whether a message was late during a call or shortly before. Calls come in order. */
const lateness = ({ journal, originNanos }: TestRecord, { latency }: TestOptions): ((call: Call) => boolean) => {
  // The test's latency is no fault. But it prolongs the start of a node, which can take many round trips.
  const dueAt = (sent: number): number => sent + toNanos(shortDelay) + (sent > startNanos ? toNanos(latency) : 0)
  const late = Trace.make({ journal: journal.filter(Trace.isBetweenServers), originNanos }).messages.filter(
    ({ received = Infinity, sent }) => received > dueAt(sent)
  )
  let [next, lateUntil] = [0, -Infinity]
  return ({ completion, invocation }) => {
    for (; next < late.length && late[next]!.sent <= completion!.time; next++) {
      lateUntil = Math.max(lateUntil, late[next]!.received ?? late[next]!.sent)
    }
    return invocation.time <= lateUntil + recoveryNanos
  }
}
