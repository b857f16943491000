/** Finds an anomaly's cause in the records of the network and the stores. For most anomalies, no cause is proved. */
import { isUntested } from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { minOf } from "../data/Extremes.ts"
import type { Call } from "../record/History.ts"
import { arrival } from "../record/Replies.ts"
import { isBetweenServers, isRequest } from "../record/Trace.ts"
import { isOfMessage } from "../world/faults/Intervention.ts"
import { endOf, index, type Reason, type Run, sentDuring, sentOf, type Setting } from "./IndexedRun.ts"
import * as Proof from "./Proof.ts"
import * as StoppedTimer from "./StoppedTimer.ts"
import * as Stores from "./Stores.ts"
import * as Traffic from "./Traffic.ts"

/**
 * Chooses the anomaly with the fewest operations, if possible among those that show a bug. In a tie, an anomaly without
 * a stale read is preferred, because a stale read would hide another cause.
 */
export const clearest = (run: Run, all: ReadonlyArray<Anomaly>): Anomaly => {
  const alike = all.every(isUntested) ? all : all.filter((anomaly) => !isUntested(anomaly))
  const fewest = minOf(alike.map(({ operations }) => operations.length))
  const smallest = alike.filter(({ operations }) => operations.length === fewest).slice(0, 5)
  const isFresh = (anomaly: Anomaly) => Stores.staleReadsIn(run, Proof.make(run, anomaly, true)).length === 0
  return (smallest.length > 1 ? smallest.find(isFresh) : undefined) ?? smallest[0]!
}

/** Whether the anomalies of another run have the same cause. A lost update and a stale read are different bugs. */
export const isKept = ({ cause }: Anomaly, alike: ReadonlyArray<Anomaly>, setting: Setting): boolean => {
  if (cause?.kind !== "blind-write" && cause?.kind !== "overtaken-write" && cause?.kind !== "stale-read") {
    return true
  }
  const run = index(setting)
  const anomaly = clearest(run, alike)
  const reason = Stores.reasonFor(run, anomaly, Proof.make(run, anomaly, true))
  return reason?.cause.kind === cause.kind && reason.isObserved !== true
}

export const find = (run: Run, anomaly: Anomaly, proof: Proof.Proof): Reason | undefined => {
  const { finding } = anomaly
  switch (finding?.kind) {
    case "endless-messages":
      return Traffic.repetition(run)
    case "too-many-messages":
      return Traffic.commonest(run)
    case "too-slow":
      return Traffic.slowRoute(run)
  }
  // A node without its background work also reads stale values, and loses writes.
  const stopped = StoppedTimer.find(run, proof)
  if (stopped !== undefined) {
    return stopped
  }
  const failed = proof.calls.find((call) => call.completion?.type !== "ok" && !Proof.isConjectured(finding, call))
  if (failed !== undefined) {
    const futile = finding?.kind === "never-succeeded" ? proof.calls : []
    return silence(run, run.nodeOf(failed)) ?? lateReply(run, failed) ?? failedHandler(run, futile)
  }
  // A node that has stopped answering may never have passed a write on.
  const [silent] = proof.changing.flatMap((write) => silence(run, run.nodeOf(write)) ?? [])
  // The stores may have nothing to do with the anomaly of a custom workload, whose meaning is unknown.
  return silent ?? (finding && Stores.reasonFor(run, anomaly, proof))
}

/** Finds the reply to an operation, if that reply was sent after the client had timed out. */
const lateReply = ({ requestsOf, trace }: Run, call: Call): Reason | undefined => {
  const asked = call.completion?.error === "net-timeout" ? requestsOf(call).at(-1) : undefined
  const answer = asked && trace.replyTo(asked)
  const times = answer && { took: answer.sent - asked.sent, waited: endOf(call) - call.invocation.time }
  return times && times.took > times.waited
    ? { cause: { kind: "late-reply", ...sentOf(asked), ...times }, messages: [asked, answer] }
    : undefined
}

/** The protocol's code for an error that a handler did not expect. */
const unexpected = 13

/** Finds the first request that the node of an operation sent to a peer meanwhile, and whose handler failed there. */
const failedHandler = ({ nodeOf, nodes, trace }: Run, calls: ReadonlyArray<Call>): Reason | undefined => {
  const answer = calls
    .flatMap((call) =>
      sentDuring(call, trace.messages).filter(
        ({ message }) => nodes.includes(message.src) && message.dest === nodeOf(call)
      )
    )
    .find(({ message: { body } }) => body.type === "error" && body["code"] === unexpected)
  const [asked, error] = [answer && trace.requestOf(answer), String(answer?.message.body["text"])]
  return asked && { cause: { kind: "failed-handler", ...sentOf(asked), error }, messages: [asked, answer!] }
}

/** Reports that a node stopped answering, if several requests arrived after its last reply and waited for `timeout`. */
const silence = (run: Run, node: string): Reason | undefined => {
  const { faults = {}, interventions = [], periods } = run
  const { messages, replyTo } = run.trace
  const last = messages.findLast(({ message }) => message.src === node && message.body.in_reply_to !== undefined)
  const arrived = messages
    .filter(({ message, receivedAt = -1 }) => message.dest === node && receivedAt > (last?.position ?? -1))
    .toSorted((left, right) => left.receivedAt! - right.receivedAt!)
  const open = arrived.filter((each) => isRequest(each) && replyTo(each) === undefined)
  const [first, end] = [open[0]!, messages.at(-1)?.sent ?? 0]
  if (open.every(isBetweenServers) || open.length < 2 || end - arrival(first) < timeout) {
    return undefined
  }
  // The history records neither faults of single messages nor faults that last for the whole test.
  const isUnrecorded =
    interventions.some(isOfMessage) || Object.values<number>(faults).some((probability) => probability > 0)
  const wasFaulty = (until: number) =>
    isUnrecorded ||
    periods.some(({ from, to = Infinity }) => from <= until && to >= Math.min(last?.sent ?? Infinity, arrival(first)))
  const spoke = messages.findLast(({ message, position }) => message.src === node && position < first.receivedAt!)
  const next = arrived.find(({ receivedAt }) => receivedAt! > (spoke?.position ?? -1))!
  // A node that handles one request at a time may have skipped requests of clients even before its last reply.
  const passed = messages.filter(
    (each) =>
      each.message.dest === node &&
      !isBetweenServers(each) &&
      (each.receivedAt ?? Infinity) < (last?.position ?? -1) &&
      replyTo(each) === undefined
  )
  const [oldest = first] = passed
  return {
    cause: {
      kind: "silent-node",
      ...sentOf(oldest),
      since: last === undefined || last.sent < 0 ? null : last.sent,
      open: passed.length + open.length,
      faults: wasFaulty(arrival(first)) ? "always" : wasFaulty(end) ? "later" : "none",
      ...(next !== first && oldest === first && { next: sentOf(next) })
    },
    messages: [...new Set([oldest === first ? next : oldest, first])]
  }
}

/** The nanoseconds after which a node without a reply counts as silent. Until then, the node may only be slow. */
const timeout = 1e9
