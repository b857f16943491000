/** Finds the cause of an anomaly in the messages, stores and disks of a run. Without proof, an anomaly has no cause. */
import { isMalformed, problemIn } from "../checkers/Composite.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import type { Cause } from "../findings/Cause.ts"
import type { Call } from "../history/History.ts"
import { same } from "../json/JsonValue.ts"
import { isClient } from "../network/Network.ts"
import type { Reason, Run } from "./Run.ts"
import * as Stores from "./Stores.ts"
import { wrongTotal } from "./Totals.ts"
import * as Traffic from "./Traffic.ts"
import { isAnsweredBy, type RawTransfer, sentOf } from "./Transfers.ts"
import type { Told } from "./ValueLife.ts"

/** The reason for an anomaly with these operations, given the lives of the values that they wrote. */
export const reasonFor = (
  run: Run,
  { finding }: Anomaly,
  concerned: ReadonlyArray<Call>,
  lives: ReadonlyArray<Told>
): Reason | undefined => {
  switch (finding?.kind) {
    case "endless-messages":
      return Traffic.repetition(run)
    case "too-many-messages":
      return Traffic.waste(run)
    case "final-read-unacceptable":
      return concerned[0] && wrongTotal(run, concerned[0])
    case "copies-disagree":
      return dispute(
        lives,
        finding.key,
        finding.reads.flatMap(({ read }) => read)
      )
    case "unheard-writes":
      return dispute(lives, finding.key, [finding.value])
  }
  const failed = concerned.find(({ completion }) => completion?.type !== "ok")
  if (failed !== undefined) {
    const isFutile = finding?.kind === "never-succeeded"
    return (
      silence(run, run.nodeOf(failed)) ??
      lateReply(run, failed) ??
      (isFutile ? failedHandler(run, concerned) : undefined)
    )
  }
  const life = lives.length === 1 ? lives[0] : undefined
  // A node that has stopped answering may keep a value to itself.
  const holders = life === undefined || life.lacked.length === 0 ? [] : life.had
  return (
    holders.map(([node]) => silence(run, node)).find((reason) => reason !== undefined) ??
    (life && isMissing.has(finding?.kind)
      ? (rejectedReply(run, life) ?? diskLoss(run, life) ?? Stores.erased(run, life.carriers))
      : undefined) ??
    (finding?.kind === "inconsistent-offsets" ? Stores.race(run, finding.key, concerned) : undefined)
  )
}

/** The kinds of anomalies in which clients miss a value. */
const isMissing: ReadonlySet<unknown> = new Set(["lost", "forgotten", "sets-disagree", "unseen", "lost-record"])

/** Whether the values of a key on which nodes disagree reached all nodes, or one was lost on its way. */
const dispute = (lives: ReadonlyArray<Told>, key: unknown, values: ReadonlyArray<unknown>): Reason | undefined => {
  const disputed = lives.filter((life) => same(life.key, key) && values.some((value) => same(life.value, value)))
  for (const { carriers, had, lacked, value } of disputed) {
    const lost = carriers.find(
      ({ message }) => lacked.includes(message.dest) && had.every(([node]) => node !== message.dest)
    )
    if (lost !== undefined && lost.received === undefined) {
      return { cause: { kind: "write-did-not-arrive", key, value, node: lost.message.dest }, messages: [lost] }
    }
  }
  const hasArrived = disputed.length > 0 && disputed.every(({ fate }) => fate === "everywhere")
  return hasArrived ? { cause: { kind: "writes-arrived", key }, messages: [] } : undefined
}

/** The last reply that had a value, if its client rejected it as malformed. */
const rejectedReply = (run: Run, { replies }: Told): Reason | undefined => {
  const reply = replies.at(-1)
  const isRejected = ({ completion, invocation }: Call) =>
    completion !== undefined &&
    isMalformed(completion) &&
    invocation.time <= reply!.sent &&
    reply!.sent <= completion.time &&
    reply!.message.body.type === `${invocation.f}_ok`
  const call = reply && run.calls.find((each) => isRejected(each) && run.nodeOf(each) === reply.message.src)
  const problem = call && problemIn(call.completion!)
  return problem === undefined
    ? undefined
    : { cause: { kind: "rejected-reply", node: reply!.message.src, at: reply!.sent, problem }, messages: [reply!] }
}

/** What the disk lost in the crashes after which a node never showed a value again, if that node uses its disk. */
const diskLoss = ({ disks, originNanos = 0 }: Run, { forgot }: Told): Reason | undefined => {
  const crashes = forgot.flatMap(({ node, since, until }) =>
    (disks?.[node] ?? [])
      .map(({ files, timeNanos }) => ({ node, at: timeNanos - originNanos, files }))
      .filter(({ at }) => since <= at && at <= until)
  )
  const damage = crashes.flatMap(({ files, ...crash }) => files.map((file) => ({ ...crash, ...file })))
  const worst = damage.find(({ lost }) => lost === "synced") ?? damage[0]
  const [first] = crashes
  const cause: Cause | undefined = worst
    ? { kind: "damaged-file", ...worst }
    : first && { kind: "intact-disk", node: first.node, at: first.at }
  return cause && { cause, messages: [] }
}

/** The reply to an operation, if it was sent after the client had given up. */
const lateReply = ({ requestOf, transfers }: Run, call: Call): Reason | undefined => {
  const { completion, invocation } = call
  const asked = requestOf(call)
  if (completion?.error !== "net-timeout" || asked === undefined) {
    return undefined
  }
  const waited = completion.time - invocation.time
  const answer = transfers.find((reply) => reply.sent - asked.sent > waited && isAnsweredBy(asked, reply))
  return (
    answer && {
      cause: { kind: "late-reply", ...sentOf(asked), took: answer.sent - asked.sent, waited },
      messages: [asked, answer]
    }
  )
}

/** The code of an error that a handler did not expect. */
const unexpected = 13

/** The first request whose handler failed, of those that a node sent to another during one of these operations. */
const failedHandler = ({ nodeOf, nodes, transfers }: Run, calls: ReadonlyArray<Call>): Reason | undefined => {
  const answer = transfers.find(
    ({ message, sent }) =>
      nodes.includes(message.src) &&
      nodes.includes(message.dest) &&
      message.body["code"] === unexpected &&
      calls.some(
        (call) =>
          nodeOf(call) === message.dest && call.invocation.time <= sent && sent <= (call.completion?.time ?? sent)
      )
  )
  const asked = answer && transfers.find((transfer) => isAnsweredBy(transfer, answer))
  return (
    asked && {
      cause: { kind: "failed-handler", ...sentOf(asked), error: String(answer.message.body["text"]) },
      messages: [asked, answer]
    }
  )
}

/** Since when a node has answered nothing, if it was asked for long enough after its last answer. */
const silence = ({ faultsIn, transfers }: Run, node: string): Reason | undefined => {
  const isReply = ({ message }: RawTransfer) => message.src === node && message.body.in_reply_to !== undefined
  const last = transfers.findLast(isReply)
  const since = last?.sent ?? Number.NEGATIVE_INFINITY
  const end = transfers.at(-1)?.sent ?? 0
  const atLast = transfers.filter((transfer) => transfer.sent === since && isReply(transfer))
  const open = transfers.filter((transfer) => {
    const { message, received = Number.NEGATIVE_INFINITY } = transfer
    return (
      message.dest === node &&
      received >= since &&
      message.body.msg_id !== undefined &&
      message.body.in_reply_to === undefined &&
      !atLast.some((reply) => isAnsweredBy(transfer, reply))
    )
  })
  const from = open[0]?.received ?? end
  if (!open.some(({ message }) => isClient(message.src)) || open.length < 2 || end - from < patience) {
    return undefined
  }
  const isFaulty = (to: number) =>
    faultsIn({ from, to, nodes: new Set([node]) }).some(({ nodes }) => nodes.length === 0 || nodes.includes(node))
  const faults = isFaulty(from) ? "always" : isFaulty(end) ? "later" : "none"
  const answered = transfers.filter((transfer) => transfer.message.dest === node && isAnsweredBy(transfer, last))
  return {
    cause: { kind: "silent-node", ...sentOf(open[0]!), since: since < 0 ? null : since, open: open.length, faults },
    messages: [...answered.slice(-1), ...(last === undefined ? [] : [last]), open[0]!]
  }
}

/** In nanoseconds. A node that takes less time for a reply is slow, and not silent. */
const patience = 1e9
