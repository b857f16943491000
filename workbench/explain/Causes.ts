/** Finds the cause of an anomaly in the records of the network and the stores. Most anomalies have only their steps. */
import type { Anomaly } from "../checkers/Verdict.ts"
import type { Call } from "../record/History.ts"
import { arrival } from "../record/Replies.ts"
import { isBetweenServers, isRequest } from "../record/Trace.ts"
import { endOf, type Reason, type Run, sentDuring, sentOf } from "./IndexedRun.ts"
import type { Proof } from "./Proof.ts"
import * as Stores from "./Stores.ts"
import * as Traffic from "./Traffic.ts"

export const find = (run: Run, { finding }: Anomaly, proof: Proof): Reason | undefined => {
  switch (finding?.kind) {
    case "endless-messages":
      return Traffic.repetition(run)
    case "too-many-messages":
      return Traffic.commonest(run)
    case "too-slow":
      return Traffic.slowRoute(run)
  }
  const failed = proof.calls.find(({ completion }) => completion?.type !== "ok")
  if (failed !== undefined) {
    const futile = finding?.kind === "never-succeeded" ? proof.calls : []
    return silence(run, run.nodeOf(failed)) ?? lateReply(run, failed) ?? failedHandler(run, futile)
  }
  // A node that has stopped answering may keep a write to itself.
  const [silent] = proof.changing.flatMap((write) => silence(run, run.nodeOf(write)) ?? [])
  return silent ?? Stores.reasonFor(run, proof)
}

/** The reply to an operation, if it was sent after the client had given up. */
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

/** The first request whose handler failed, of those that a node sent to another during one of these operations. */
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

/** A node that stopped answering, if it received requests for long enough after its last reply. */
const silence = ({ periods, trace: { messages, replyTo } }: Run, node: string): Reason | undefined => {
  const last = messages.findLast(({ message }) => message.src === node && message.body.in_reply_to !== undefined)
  const arrived = messages
    .filter(({ message, receivedAt = -1 }) => message.dest === node && receivedAt > (last?.position ?? -1))
    .toSorted((left, right) => left.receivedAt! - right.receivedAt!)
  const open = arrived.filter((each) => isRequest(each) && replyTo(each) === undefined)
  const [first, end] = [open[0]!, messages.at(-1)?.sent ?? 0]
  if (open.every(isBetweenServers) || open.length < 2 || end - arrival(first) < timeout) {
    return undefined
  }
  const wasFaulty = (until: number) =>
    periods.some(({ from, to = Infinity }) => from <= until && to >= Math.min(last?.sent ?? Infinity, arrival(first)))
  const spoke = messages.findLast(({ message, position }) => message.src === node && position < first.receivedAt!)
  const next = arrived.find(({ receivedAt }) => receivedAt! > (spoke?.position ?? -1))!
  return {
    cause: {
      kind: "silent-node",
      ...sentOf(first),
      since: last === undefined || last.sent < 0 ? null : last.sent,
      open: open.length,
      faults: wasFaulty(arrival(first)) ? "always" : wasFaulty(end) ? "later" : "none",
      ...(next !== first && { next: sentOf(next) })
    },
    messages: [...new Set([next, first])]
  }
}

/** In nanoseconds. A node that takes less time for a reply is only slow. */
const timeout = 1e9
