/** Finds the requests of clients that reached their nodes so late that the nodes are not to blame for a timeout. */
import { isTimedOut } from "../checkers/Silences.ts"
import { maxOf, minOf } from "../data/Extremes.ts"
import { counted } from "../data/list.ts"
import { calls, type History } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import * as Trace from "../record/Trace.ts"

/** A remark on the late requests of a run in which a client timed out. Load can delay requests only in real time. */
export const remarks = (record: Trace.Source & { history: History }, isRealTime: boolean): ReadonlyArray<string> => {
  const waits = calls(record.history).flatMap(({ completion, invocation }) =>
    completion !== undefined && isTimedOut(completion) ? completion.time - invocation.time : []
  )
  if (waits.length === 0) {
    return []
  }
  const timeout = minOf(waits)
  const late = Trace.make(record).messages.filter((each) => isClient(each.message.src) && isLate(each, timeout))
  if (late.length === 0) {
    return []
  }
  const delivery = `The network delivered ${counted(late.length, "request")} late, by up to ${seconds(maxOf(late.map(delayOf)))}`
  const fact = `${delivery}, and a client gave up after ${seconds(timeout)}.`
  return [isRealTime ? `${fact} ${overload}` : fact]
}

/** Whether a request spent more than half of its client's timeout on its way to the node. */
export const isLate = (request: Trace.Traced, timeoutNanos: number): boolean => delayOf(request) > timeoutNanos / 2

const overload = "Unless the test makes messages that slow, other work or these nodes may have overloaded the machine."

/** The nanoseconds that a message took to arrive, or 0 if it never arrived. */
const delayOf = ({ sent, received = sent }: Trace.Traced): number => received - sent

const seconds = (nanos: number): string => `${(nanos / 1e9).toFixed(1)} s`
