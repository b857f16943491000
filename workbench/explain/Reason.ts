/** Finds the cause of an anomaly in the messages, stores and disks of a run. Without proof, an anomaly has no cause. */
import { isMalformed, problemIn } from "../checkers/Composite.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { payload } from "../checkers/findings/Cause.ts"
import type { Finding } from "../checkers/findings/kinds.ts"
import type { Call } from "../record/History.ts"
import { same } from "../data/JsonValue.ts"
import * as Knowledge from "./Knowledge.ts"
import type { Reason, Run } from "./IndexedRun.ts"
import * as Stores from "./Stores.ts"
import { wrongTotal } from "./Totals.ts"
import * as Traffic from "./Traffic.ts"
import {
  arrival,
  endOf,
  isBetweenServers,
  isLost,
  isRequest,
  type RawTransfer,
  sentDuring,
  sentOf
} from "../record/Transfers.ts"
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
    case "too-slow":
      return Traffic.slowRoute(run)
    case "final-read-unacceptable":
      return concerned[0] && wrongTotal(run, concerned[0])
    case "copies-disagree":
      return dispute(lives, finding.key, finding.reads, ...finding.reads.flatMap(({ read }) => read))
    case "unheard-writes":
      return dispute(lives, finding.key, [finding], finding.value)
  }
  const ignorance = () => finding && unaware(run, finding, concerned)
  const failed = concerned.find(({ completion }) => completion?.type !== "ok")
  if (failed !== undefined) {
    const futile = finding?.kind === "never-succeeded" ? concerned : []
    return ignorance() ?? silence(run, run.nodeOf(failed)) ?? lateReply(run, failed) ?? failedHandler(run, futile)
  }
  const life = lives.length === 1 ? lives[0] : undefined
  // A node that has stopped answering may keep a value to itself.
  const holders = life === undefined || life.lacked.length === 0 ? [] : life.had
  const reader = concerned.at(-1)
  const isRace = finding?.kind === "inconsistent-offsets" || (finding?.transactions ?? []).length > 1
  return (
    holders.map(([node]) => silence(run, node)).find((reason) => reason !== undefined) ??
    (life && reader && isMissing.has(finding?.kind) ? loss(run, life, reader) : undefined) ??
    (isRace ? Stores.race(run, concerned) : undefined) ??
    ignorance()
  )
}

/** Why a node did not know what it needed for a right answer. */
const unaware = (run: Run, finding: Finding, concerned: ReadonlyArray<Call>): Reason | undefined => {
  const wrong = run.callAt(finding.entry ?? -1)
  switch (finding.kind) {
    case "duplicated-id":
      return Knowledge.reuse(run, concerned, "id")
    case "inconsistent-offsets":
      return Knowledge.sameOffset(run, concerned)
    case "int-poll-skip":
    case "poll-skip": {
      const record = { key: finding.key, value: finding.values[0], hasOffset: true } as const
      return wrong && Knowledge.lateRecord(run, wrong, record, finding.offsets[0]!)
    }
    case "lost-commit":
      return wrong && Knowledge.keptCommit(run, run.callAt(finding.since)!, wrong)
    case "went-back":
      return Knowledge.overtaken(run, concerned, finding.before - Number(finding.returned))
    case "phantom-commit":
      return wrong && Knowledge.polledOffset(run, wrong, finding.key, finding.listed)
    case "nonlinearizable": {
      const { f, isUnwrittenZero, key, value } = finding
      const found = { key, value: f === "cas" && Array.isArray(value) ? value[0] : value }
      const failed = wrong && !isUnwrittenZero ? Knowledge.failedWrite(run, wrong, found, concerned) : undefined
      return failed ?? (f === "read" ? wrong && Knowledge.localRead(run, wrong, found, concerned) : undefined)
    }
    case "wrong-refusal":
      return finding.f === "read" ? wrong && Knowledge.localRead(run, wrong, finding, concerned) : undefined
  }
  return undefined
}

/** Why a read lacks a value. */
const loss = (run: Run, life: Told, read: Call): Reason | undefined =>
  rejectedReply(run, life) ??
  diskLoss(run, life) ??
  Stores.erased(run, life.carriers) ??
  (life.key === undefined
    ? (dropped(run, life, read) ?? leftOut(run, life) ?? notPassedOn(run, life))
    : outdatedCopy(run, life, read))

/** The kinds of anomalies in which clients miss a value. */
const isMissing = new Set<unknown>(["lost", "forgotten", "sets-disagree", "unseen", "lost-record", "hidden-records"])

/** Whether the values of a key on which nodes disagree reached all nodes, or one of the values was lost on its way. */
const dispute = (
  lives: ReadonlyArray<Told>,
  key: unknown,
  reads: ReadonlyArray<{ readonly node: string; readonly read: unknown }>,
  ...values: ReadonlyArray<unknown>
): Reason | undefined => {
  const disputed = lives.filter((life) => same(life.key, key) && values.some((value) => same(life.value, value)))
  for (const { carriers, had, lacked, value } of disputed) {
    const lost = carriers.find(({ message: { dest } }) => lacked.includes(dest) && had.every(([node]) => node !== dest))
    if (lost !== undefined && isLost(lost)) {
      return { cause: { kind: "write-did-not-arrive", key, value, node: lost.message.dest }, messages: [lost] }
    }
  }
  const messages = disputed.flatMap(({ carriers }) => carriers.slice(1).find((each) => !isLost(each)) ?? [])
  if (disputed.length === 0 || disputed.some(({ fate }) => fate !== "everywhere")) {
    return undefined
  }
  const arrivals = disputed.slice(0, 2).flatMap(({ had, value }) => {
    const lacking = reads.find(({ read }) => ![read].flat().some((each) => same(each, value)))
    const since = (life?: Pick<Told, "had">) => life?.had.find(([node]) => node === lacking?.node)?.[1]
    const kept = disputed.find((other) => same(other.value, lacking?.read))
    const other = kept && { kept: kept.value, since: since(kept)! }
    return lacking ? Object.assign({ node: lacking.node, value, at: since({ had })! }, other) : []
  })
  const versions = messages.map(versionOf)
  const tie = versions.length === 2 && versions[0] === versions[1] ? versions[0] : undefined
  return { cause: { kind: "writes-arrived", key, arrivals, ...(tie && { tie }) }, messages, explainsAll: true }
}

/** The field of a message that is named like a version, with its number, if the message has only one version. */
const versionOf = ({ message }: RawTransfer): string | undefined => {
  const [only, ...others] = new Set(payload(message.body).match(/"(time|timestamp|ts|version|clock)":[\d.]+/gi))
  return others.length === 0 ? only : undefined
}

/** A read that lacks a value at the only node that had it, with the first message that this node received later. */
const dropped = (run: Run, { fate, had, replies }: Told, read: Call): Reason | undefined => {
  const { calls, crashes, nodeOf, transfers } = run
  const [node, since] = had[0] ?? ["", 0]
  const own = calls.findLast((call) => nodeOf(call) === node && call.invocation.f === read.invocation.f)
  const at = own?.completion?.type === "ok" ? own.invocation.time : -Infinity
  const next = transfers.find((each) => isBetweenServers(each) && each.message.dest === node && each.sent > since)
  return fate === "kept" && at > since && !crashes.get(node)?.length && replies.every(({ sent }) => sent < at)
    ? { cause: { kind: "dropped-value", node, at }, messages: next ? [next] : [], calls: [own!] }
    : undefined
}

/** Batches to a node that lacks a value, sent by a node that had it, and of a type that carried it to other nodes. */
const leftOut = ({ transfers }: Run, { carriers, fate, forgot, had, lacked, value }: Told): Reason | undefined => {
  const hasValue = (field: unknown) => Array.isArray(field) && field.some((item) => same(item, value))
  const type = carriers.slice(1).find(({ message }) => Object.values(message.body).some(hasValue))?.message.body.type
  const since = new Map(fate === "partial" && forgot.length === 0 ? had : [])
  const isBatch = ({ message, sent }: RawTransfer) =>
    lacked.includes(message.dest) && sent > (since.get(message.src) ?? Infinity) && message.body.type === type
  const batch = transfers.find((each) => isBatch(each) && !isLost(each))
  return (
    batch && {
      cause: { kind: "left-out", ...sentOf(batch), value, at: since.get(batch.message.src)! },
      messages: [batch]
    }
  )
}

/** A value that only its first node sent, and only to some of the other nodes. */
const notPassedOn = ({ nodes }: Run, { carriers, fate, forgot, had, value }: Told): Reason | undefined => {
  const [node, sent] = [carriers[0]!.message.dest, carriers.slice(1)]
  const receivers = had.flatMap(([other]) => (other === node ? [] : other))
  const isDirect = sent.every(({ message: { dest, src } }) => src === node && dest !== node && nodes.includes(dest))
  return fate === "partial" && forgot.length === 0 && isDirect
    ? { cause: { kind: "not-passed-on", node, value, receivers }, messages: [] }
    : undefined
}

/** The reader's last request for a key, if that was answered before the missing value was written. */
const outdatedCopy = (run: Run, { carriers: [write], had, key }: Told, read: Call): Reason | undefined => {
  const node = run.nodeOf(read)
  const isFetch = ({ message: { body } }: RawTransfer) =>
    Stores.isNamedAfter(String(body["key"]), key) && ![write!.message.body.type, "write", "cas"].includes(body.type)
  const asked = run.transfers.findLast((each) => each.message.src === node && isBetweenServers(each) && isFetch(each))
  const answer = run.counterpart(asked)
  const facts = asked && { ...sentOf(asked), at: asked.sent, written: write!.sent }
  return facts &&
    answer &&
    asked.message.id < answer.message.id &&
    answer.sent < write!.sent &&
    had.every(([other]) => other !== node)
    ? { cause: { kind: "outdated-copy", ...facts }, messages: [asked, answer] }
    : undefined
}

/** The last reply that contained a value, if its client rejected the reply as malformed. */
const rejectedReply = ({ calls, nodeOf }: Run, { replies }: Told): Reason | undefined => {
  const reply = replies.at(-1)
  const isAnswered = (call: Call) =>
    sentDuring(call, replies).includes(reply!) &&
    nodeOf(call) === reply!.message.src &&
    reply!.message.body.type === `${call.invocation.f}_ok`
  const call = calls.find((each) => each.completion !== undefined && isMalformed(each.completion) && isAnswered(each))
  const problem = call && problemIn(call.completion!)
  return reply && problem !== undefined
    ? { cause: { kind: "rejected-reply", node: reply.message.src, at: reply.sent, problem }, messages: [reply] }
    : undefined
}

/** The damage from the crashes after which a node never showed a value again, if that node uses its disk. */
const diskLoss = ({ disks, originNanos = 0 }: Run, { forgot }: Told): Reason | undefined => {
  const crashes = forgot.flatMap(({ node, since, until }) =>
    (disks?.[node] ?? [])
      .map(({ files, timeNanos }) => ({ node, at: timeNanos - originNanos, files }))
      .filter(({ at }) => since <= at && at <= until)
  )
  const damage = crashes.flatMap(({ files, ...crash }) => files.map((file) => ({ ...crash, ...file })))
  const worst = damage.find(({ lost }) => lost === "synced") ?? damage[0]
  const intact = crashes[0] && ({ kind: "intact-disk", node: crashes[0].node, at: crashes[0].at } as const)
  return intact && { cause: worst ? { kind: "damaged-file", ...worst } : intact, messages: [] }
}

/** The reply to an operation, if it was sent after the client had given up. */
const lateReply = ({ counterpart, requestOf }: Run, call: Call): Reason | undefined => {
  const asked = call.completion?.error === "net-timeout" ? requestOf(call) : undefined
  const answer = counterpart(asked)
  const times = answer && { took: answer.sent - asked!.sent, waited: endOf(call) - call.invocation.time }
  return times && times.took > times.waited
    ? { cause: { kind: "late-reply", ...sentOf(asked!), ...times }, messages: [asked!, answer] }
    : undefined
}

/** The code of an error that a handler did not expect. */
const unexpected = 13

/** The first request whose handler failed, of those that a node sent to another during one of these operations. */
const failedHandler = (run: Run, calls: ReadonlyArray<Call>): Reason | undefined => {
  const isFromPeer = ({ message }: RawTransfer, call: Call) =>
    run.nodes.includes(message.src) && message.dest === run.nodeOf(call)
  const replies = calls.flatMap((call) => sentDuring(call, run.transfers).filter((each) => isFromPeer(each, call)))
  const answer = replies.find(({ message }) => message.body["code"] === unexpected)
  const [asked, error] = [run.counterpart(answer), String(answer?.message.body["text"])]
  return asked && { cause: { kind: "failed-handler", ...sentOf(asked), error }, messages: [asked, answer!] }
}

/** A node that stopped answering, if it received requests for long enough after its last reply. */
const silence = ({ counterpart, faultsIn, transfers }: Run, node: string): Reason | undefined => {
  const last = transfers.findLast(({ message }) => message.src === node && message.body.in_reply_to !== undefined)
  const since = last?.sent ?? -Infinity
  const end = transfers.at(-1)?.sent ?? 0
  const arrived = transfers.filter((each) => each.message.dest === node && !isLost(each) && arrival(each) >= since)
  const open = arrived.filter((each) => isRequest(each) && counterpart(each) === undefined)
  const from = open[0]?.received ?? end
  if (open.every(isBetweenServers) || open.length < 2 || end - from < patience) {
    return undefined
  }
  const isFaulty = (to: number) =>
    faultsIn({ from, to, nodes: new Set([node]) }).some(({ nodes }) => nodes.length === 0 || nodes.includes(node))
  const faults = isFaulty(from) ? "always" : isFaulty(end) ? "later" : "none"
  return {
    cause: { kind: "silent-node", ...sentOf(open[0]!), since: since < 0 ? null : since, open: open.length, faults },
    messages: [counterpart(last), last, open[0]].filter((each) => each !== undefined)
  }
}

/** In nanoseconds. A node that takes less time for a reply is only slow. */
const patience = 1e9
