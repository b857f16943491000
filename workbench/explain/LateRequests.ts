/** Finds the requests of clients that reached their nodes so late that their delay can explain a timeout. */
import { isTimedOut } from "../checkers/Silences.ts"
import { maxOf, minOf } from "../data/Extremes.ts"
import { counted } from "../data/list.ts"
import { calls, type History } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import * as Trace from "../record/Trace.ts"
import { endOf, type Run } from "./IndexedRun.ts"
import type { Proof } from "./Proof.ts"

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
  const fact = `${delivery}. Clients wait for ${seconds(timeout)}.`
  return [isRealTime ? `${fact} ${overload}` : fact]
}

/** The fact that explains the blamed operation of a proof, if its request arrived late and its client timed out. */
export const facts = ({ requestsOf }: Run, { blamed }: Proof): ReadonlyArray<string> =>
  blamed.slice(-1).flatMap((call) => {
    const [request, waited] = [requestsOf(call).at(-1), endOf(call) - call.invocation.time]
    if (!request || !call.completion || !isTimedOut(call.completion) || !isLate(request, waited)) {
      return []
    }
    const { dest, src } = request.message
    return `${src} timed out after ${seconds(waited)}, and its request took ${seconds(delayOf(request))} to reach ${dest}.`
  })

/** The nanoseconds that do not count as the node's time for a request: the delay of a late request, or else 0. */
export const excusedDelay = (request: Trace.Traced, timeoutNanos: number): number =>
  isLate(request, timeoutNanos) ? delayOf(request) : 0

/** Whether a request spent more than half of its client's timeout on its way to the node. */
const isLate = (request: Trace.Traced, timeoutNanos: number): boolean => delayOf(request) > timeoutNanos / 2

const overload = "If the test's latency does not explain this, the machine may have been overloaded."

/** The nanoseconds that a message took to arrive, or 0 if it never arrived. */
const delayOf = ({ sent, received = sent }: Trace.Traced): number => received - sent

const seconds = (nanos: number): string => `${(nanos / 1e9).toFixed(1)} s`
