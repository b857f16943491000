/** Explains a wrong answer by what its node could know: which messages had reached it, and what a crash had left. */
import { Predicate } from "effect"
import type { Body } from "../../src/protocol/Message.ts"
import { logs } from "../checkers/findings/logs.ts"
import type { Call } from "../record/History.ts"
import { label, same } from "../data/JsonValue.ts"
import type { Written } from "../workloads/Workload.ts"
import type { Reason, Run } from "./IndexedRun.ts"
import type { RawTransfer } from "../record/Transfers.ts"
import { arrival, byArrival, endOf, isBetweenServers, isLost, sentDuring, sentOf } from "../record/Transfers.ts"
import * as ValueLife from "./ValueLife.ts"

/** A node that gave out an id or an offset before a crash and again after it, and what its disk held by then. */
export const reuse = (run: Run, calls: ReadonlyArray<Call>, what: "id" | "offset"): Reason | undefined => {
  const [first, second] = calls.flatMap((call) => answerTo(run, call) ?? [])
  if (first === undefined || second?.node !== first.node || !second.isAlone) {
    return undefined
  }
  const { crashes, disks, originNanos = 0 } = run
  const { node } = first
  const crashBetween = (from: number, to: number) => crashes.get(node)?.findLast((at) => from <= at && at <= to)
  const at = crashBetween(first.reply.sent, second.request.sent)
  // If the node also repeats this id without a crash, the crash explains nothing.
  const times = run.calls.flatMap((call) =>
    run.nodeOf(call) === node && same(call.completion?.value, calls[0]!.completion?.value) ? endOf(call) : []
  )
  if (at === undefined || times.slice(1).some((time, index) => crashBetween(times[index]!, time) === undefined)) {
    return undefined
  }
  const crash = disks?.[node]?.find(({ timeNanos }) => Math.abs(timeNanos - originNanos - at) < 1e3)
  // A disk records no crash before its first use.
  const isUnused = disks?.[node]?.every(({ timeNanos }) => timeNanos - originNanos > at) === true
  const disk = crash ? { left: crash.left, damaged: crash.files.map(({ file }) => file) } : isUnused && emptyDisk
  return reason({ kind: "reused-after-crash", what, node, at, ...(disk && { disk }) })
}

const emptyDisk = { left: [], damaged: [] }

/** Two sends that got the same offset, from one node around a crash or from two nodes that asked no server. */
export const sameOffset = (run: Run, calls: ReadonlyArray<Call>): Reason | undefined => {
  const answers = calls.filter(({ invocation }) => invocation.f === "send").flatMap((call) => answerTo(run, call) ?? [])
  const nodes = [...new Set(answers.map(({ node }) => node))].toSorted()
  if (answers.length !== 2 || nodes.length === 1) {
    return answers.length === 2 ? reuse(run, calls, "offset") : undefined
  }
  return answers.every(({ isAlone }) => isAlone) ? reason({ kind: "assigned-alone", nodes }) : undefined
}

/** A record that a poll skipped because it was still on its way to that node, or had no offset yet. */
export const lateRecord = (run: Run, poll: Call, record: Written, offset: string): Reason | undefined => {
  const send = run.writerOf(record)
  const [shown, assigned] = [answerTo(run, poll), send && answerTo(run, send)]
  if (!shown || !assigned || label(assigned.reply.message.body["offset"]) !== offset) {
    return undefined
  }
  const facts = { offset, origin: assigned.node, node: shown.node, at: shown.reply.sent }
  if (assigned.reply.message.id > shown.reply.message.id) {
    return { cause: { kind: "late-offset", ...facts, assigned: assigned.reply.sent }, messages: [], calls: [send!] }
  }
  const [life] = ValueLife.verified([{ ...record, request: assigned.request }], run, Infinity)
  const carriers = life?.carriers.filter(({ message }) => message.dest === shown.node) ?? []
  const [first] = carriers.toSorted(byArrival)
  // A node that fetches records could have asked for this one in time.
  return first && first.message.body.in_reply_to === undefined && !carriers.some(shown.had)
    ? { ...reason({ kind: "record-in-transit", ...facts, arrived: first.received ?? null }, first), calls: [send!] }
    : undefined
}

/** A commit that another node does not list, if the node that acknowledged it has passed nothing on since. */
export const keptCommit = (run: Run, poll: Call, list: Call): Reason | undefined => {
  const [commit, listed] = [poll, list].map((call, index) => answerTo(run, call, logs["lost-commit"].calls[index]))
  if (!commit || !listed || commit.node === listed.node) {
    return undefined
  }
  const isPassedOn = (each: RawTransfer) =>
    each.message.src === commit.node &&
    each.message.id > commit.request.message.id &&
    each.message.id < listed.reply.message.id &&
    isBetweenServers(each) &&
    !(each.message.dest.endsWith("-kv") && each.message.body.type === "read")
  const facts = { node: commit.node, at: arrival(commit.request) }
  return run.transfers.some(isPassedOn) ? undefined : reason({ kind: "kept-commit", ...facts })
}

/** The latest poll that ended at an offset which a node then listed as committed, though no client had committed it. */
export const polledOffset = (run: Run, list: Call, key: string, offset: string): Reason | undefined => {
  const listed = answerTo(run, list, logs["phantom-commit"].calls[1])
  const endsThere = ({ message }: RawTransfer) => {
    const records = (message.body["msgs"] as Partial<Record<string, unknown>> | null | undefined)?.[key]
    return Array.isArray(records) && label(records.at(-1)?.[0]) === offset
  }
  const reply = listed && run.transfers.findLast((each) => each.message.id < listed.reply.message.id && endsThere(each))
  const asked = run.counterpart(reply)
  return reply && asked && reason({ kind: "polled-offset", node: reply.message.src, at: reply.sent }, asked, reply)
}

/** A read that a node answered without asking, from a copy that it had fetched or before a newer write reached it. */
export const localRead = (
  run: Run,
  read: Call,
  { key, value }: Written,
  all: ReadonlyArray<Call>
): Reason | undefined => {
  const answer = answerTo(run, read)
  if (!answer?.isAlone) {
    return undefined
  }
  const { had, node, request } = answer
  const toNode = run.transfers.filter((each) => isBetweenServers(each) && each.message.dest === node)
  const isOfKey = (reply: RawTransfer) => same(run.counterpart(reply)?.message.body["key"], key)
  const copy = toNode.findLast((each) => had(each) && hasValue(each) && isOfKey(each))
  if (copy !== undefined && same(copy.message.body["value"], value)) {
    const facts = { ...sentOf(copy), at: arrival(copy), answered: answer.reply.sent }
    return reason({ kind: "cached-read", ...facts }, run.counterpart(copy)!, copy)
  }
  const write = all.findLast((call) => call.completion?.type === "ok" && endOf(call) <= request.sent)
  const [newer] = write ? (run.workload.rewritten?.(write.invocation) ?? []) : []
  const written = newer && answerTo(run, write!)
  if (!written || written.node === node) {
    return undefined
  }
  const since = toNode.filter(({ sent }) => sent >= written.request.sent)
  const valuesIn = ValueLife.valueFinder([newer], run.transfers)
  const carriers = since.filter(({ message }) => valuesIn(message.body, message.body["key"]).length > 0)
  // Without a recognised carrier, any message may have brought the value.
  if ((carriers.length > 0 ? carriers : since).some(had)) {
    return undefined
  }
  const late = carriers.find((each) => !isLost(each) && each.sent <= answer.reply.sent)
  const facts = { node, origin: written.node, value: newer.value, at: written.reply.sent }
  return { cause: { kind: "missed-write", ...facts, arrived: late?.received ?? null }, messages: late ? [late] : [] }
}

const hasValue = ({ message: { body } }: RawTransfer): boolean => body.in_reply_to !== undefined && "value" in body

/** A message that arrived between two reads and after a newer one, with a number that is lower by at least `drop`. */
export const overtaken = (run: Run, reads: ReadonlyArray<Call>, drop: number): Reason | undefined => {
  const [first, second] = reads.map((read) => answerTo(run, read))
  const toNode = run.transfers.filter((each) => isBetweenServers(each) && each.message.dest === first?.node)
  for (const older of first && second ? toNode.filter((each) => second.had(each) && !first.had(each)) : []) {
    const { body, id, src } = older.message
    const fields = Object.keys(body).filter((name) => name !== "msg_id" && name !== "in_reply_to")
    const isHigher = (other: Body) =>
      other.type === body.type && fields.some((name) => numberOf(other[name]) - numberOf(body[name]) >= drop)
    const later = toNode.filter(({ message }) => message.src === src && message.id > id)
    const newer = later.findLast((each) => first!.had(each) && isHigher(each.message.body))
    if (newer !== undefined) {
      const facts = { ...sentOf(older), at: arrival(older), newer: newer.message.body }
      return { cause: { kind: "overtaken-message", ...facts }, messages: [newer, older], explainsAll: true }
    }
  }
  return undefined
}

const numberOf = (json: unknown): number => (Predicate.isNumber(json) ? json : Number.NaN)

/**
 * A write of the value that `wrong` found, which its node reported as failed and no write of the `proof` replaced.
 * Clients write few different values, so it is blamed only if a server executed it or all writes of that value failed.
 */
export const failedWrite = (run: Run, wrong: Call, found: Written, proof: ReadonlyArray<Call>): Reason | undefined => {
  const isFound = ({ key, value }: Written) => same(key, found.key) && same(value, found.value)
  const begun = run.calls.filter(({ invocation }) => invocation.time <= endOf(wrong))
  const writers = begun.filter(({ invocation }) => run.workload.rewritten?.(invocation).some(isFound))
  const failed = writers.filter(({ completion }) => completion?.type === "fail")
  const isCurrent = (call: Call) => proof.every((other) => other === wrong || other.invocation.time <= endOf(call))
  return failed
    .filter(isCurrent)
    .flatMap((call): Reason | [] => {
      const { reply, request } = answerTo(run, call) ?? {}
      const [code, done] = [Number(reply?.message.body["code"]), request && execution(run, call, request)]
      // Correct nodes refuse a missing key (20) and a failed comparison (22) all the time.
      if (!request || !reply || (!done && (failed.length < writers.length || code === 20 || code === 22))) {
        return []
      }
      const facts = { ...sentOf(request), code, at: reply.sent, executor: done?.message.src ?? null }
      const messages = done ? [run.counterpart(done)!, done, reply] : [reply]
      return { cause: { kind: "failed-write", ...facts }, messages, calls: [call] }
    })
    .at(-1)
}

/** The successful reply of a server to which a node forwarded a request, unless another client sent the same. */
const execution = ({ counterpart, requestOf, transfers, calls }: Run, call: Call, request: RawTransfer) => {
  const { body, dest: node } = request.message
  const isSame = ({ message }: RawTransfer) => same({ ...message.body, msg_id: 0 }, { ...body, msg_id: 0 })
  const meanwhile = calls.filter((other) => other.invocation.time <= endOf(call) && endOf(other) >= request.sent)
  const asked = meanwhile.map(requestOf).filter((each) => each?.message.dest === node && isSame(each))
  const forwarded = sentDuring(call, transfers).filter((each) => each.message.src === node && isSame(each))
  const isDone = (reply?: RawTransfer) => reply?.message.body.type === `${body.type}_ok` && reply.sent <= endOf(call)
  return asked.length === 1 ? forwarded.map(counterpart).find(isDone) : undefined
}

/**
 * A client's request of this type, and the node's reply. `had` tells whether a message had reached the node by then.
 * The node answered `isAlone` if no message of a server arrived after the request. Without latency many events have
 * the same time, so their order comes from the journal.
 */
const answerTo = (run: Run, call: Call, type = call.invocation.f) => {
  const request = run.exchange(call).find((each) => !isBetweenServers(each) && each.message.body.type === type)
  const reply = run.counterpart(request)
  if (request === undefined || reply === undefined) {
    return undefined
  }
  const node = run.nodeOf(call)
  const end = run.journal!.findIndex(({ message }) => message.id === reply.message.id)
  const inbox = run.journal!.slice(0, end).filter(({ event, message }) => event === "recv" && message.dest === node)
  const ids = new Set(inbox.map(({ message }) => message.id))
  const isAlone = !inbox
    .slice(inbox.findIndex(({ message }) => message.id === request.message.id))
    .some(isBetweenServers)
  return { node, request, reply, isAlone, had: ({ message }: RawTransfer): boolean => ids.has(message.id) }
}

const reason = (cause: Reason["cause"], ...messages: ReadonlyArray<RawTransfer>): Reason => ({ cause, messages })
