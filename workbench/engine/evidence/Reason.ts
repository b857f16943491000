/**
 * Finds in the messages why an anomaly happened: a request that repeats without end, a node that stopped answering, or
 * a change in a store that was undone or not seen.
 *
 * A reason names only what the messages show. Without one, the anomaly is described by its operations alone.
 */
import type { Body } from "../../../src/protocol/Message.ts"
import { truncate } from "../../../src/protocol/Text.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { append, getOrInsert } from "../collections/MultiMap.ts"
import type { Call } from "../history/History.ts"
import { canonical } from "../json/JsonValue.ts"
import { list } from "../nemesis/FaultsInForce.ts"
import { isClient } from "../network/Network.ts"
import type { RawTransfer } from "./Transfers.ts"

/**
 * A reason as one or more sentences, with the messages that prove it. If it `explainsAll`, other messages and healed
 * partitions are beside the point.
 */
export interface Reason {
  readonly text: string
  readonly messages: ReadonlyArray<RawTransfer>
  readonly explainsAll: boolean
}

/** The anomaly of nodes that never stop sending. The test is stopped. */
export const endless = "endless-messages"

/** The anomaly of a node that fails after a fault has crashed and restarted it. The test ends with it. */
export const failedAfterCrash = "failed-after-crash"

export interface Setting {
  /** In order of sending. */
  readonly transfers: ReadonlyArray<RawTransfer>
  readonly nodes: ReadonlyArray<string>
  readonly calls: ReadonlyArray<Call>
  readonly nodeOf: (call: Call) => string
  /** Whether a fault that concerned a node was in force at some time between these. */
  readonly isFaulty: (node: string, from: number, to: number) => boolean
}

/**
 * The reason for an anomaly with these operations, if the messages show one. `holders` are the nodes that had the value
 * concerned.
 */
export const find = (
  anomaly: Anomaly,
  { concerned, holders }: { readonly concerned: ReadonlyArray<Call>; readonly holders: ReadonlyArray<string> },
  setting: Setting
): Reason | undefined => {
  if (anomaly.name === endless) {
    return repetition(setting)
  }
  if (anomaly.name === "final-read-unacceptable") {
    return wrongTotal(concerned[0], setting)
  }
  const failed = concerned.find(({ completion }) => completion?.type !== "ok")
  // A node that has stopped answering may keep a value to itself.
  const suspects = failed === undefined ? holders : [setting.nodeOf(failed)]
  const silent = suspects.map((node) => silence(node, setting)).find((reason) => reason !== undefined)
  return (
    silent ??
    (failed === undefined ? undefined : lateReply(failed, setting)) ??
    (anomaly.name === "never-succeeded" ? failedHandler(setting) : undefined)
  )
}

/** The reply to an operation, if it was sent after the client had given up. */
const lateReply = (call: Call, { nodeOf, transfers }: Setting): Reason | undefined => {
  const { completion, invocation } = call
  const asked = transfers.find(
    ({ message: { body, dest, src }, sent }) =>
      isClient(src) && dest === nodeOf(call) && body.type === invocation.f && sent >= invocation.time
  )
  if (completion?.error !== "net-timeout" || asked === undefined) {
    return undefined
  }
  const waited = completion.time - invocation.time
  const answer = transfers.find((reply) => reply.sent - asked.sent > waited && isAnsweredBy(asked, reply))
  return answer === undefined
    ? undefined
    : {
        text:
          `${asked.message.dest} answered ${quote(asked.message.body)} from ${asked.message.src} only after ` +
          `${seconds(answer.sent - asked.sent)}, and clients wait for ${seconds(waited)}.`,
        messages: [asked, answer],
        explainsAll: false
      }
}

/** The code of an error that a handler did not expect. */
const unexpected = 13

/** The first request between nodes whose handler failed. */
const failedHandler = ({ nodes, transfers }: Setting): Reason | undefined => {
  const answer = transfers.find(
    ({ message: { body, dest, src } }) => body["code"] === unexpected && nodes.includes(src) && nodes.includes(dest)
  )
  const asked = transfers.find((transfer) => isAnsweredBy(transfer, answer))
  if (answer === undefined || asked === undefined) {
    return undefined
  }
  const { body, dest, src } = answer.message
  return {
    text: `${src} answered ${quote(asked.message.body)} from ${dest} with an error: ${truncate(String(body["text"]), longestBody)}.`,
    messages: [asked, answer],
    explainsAll: false
  }
}

/** The message that was sent most often at the end, without its ids, and what its receiver sent back. */
const repetition = ({ transfers }: Setting): Reason | undefined => {
  const last = transfers.slice(-mostExamined).filter(isBetweenServers)
  const alike = largest(Map.groupBy(last, ({ message }) => payload(message.body)))
  const [first] = alike
  const end = last.findLast(({ received }) => received !== undefined)
  if (first === undefined || end === undefined) {
    return undefined
  }
  if (alike.length < fewest) {
    const { body, dest, src } = end.message
    const text = `Each was another one; the last that arrived was ${quote(body)} from ${src} to ${dest}.`
    return { text, messages: last.filter(({ received }) => received !== undefined).slice(-3), explainsAll: true }
  }
  const { body, dest, src } = first.message
  const senders = [...new Set(alike.map(({ message }) => message.src))].toSorted()
  const isOneLink = senders.length === 1 && alike.every(({ message }) => message.dest === dest)
  const share = Math.round((100 * alike.length) / last.length)
  const cause = body.in_reply_to === undefined ? undefined : transfers.find((each) => isAnsweredBy(each, first))
  const said =
    `${share} % of the last ${last.length} messages between servers were the same: ` +
    `${isOneLink ? `${src} sent ${dest}` : `${list(senders)} sent`} ${quote(body)}` +
    `${cause === undefined ? "" : `, one of them in reply to ${quote(cause.message.body)}`}.`
  const returned = lastReturned(alike, last)
  if (returned === undefined) {
    return { text: said, messages: alike.filter(({ received }) => received !== undefined).slice(-2), explainsAll: true }
  }
  const [asked, answer, again] = returned
  const isSame = payload(answer.message.body) === payload(asked.message.body)
  const back = isSame ? "sent the same back" : `answered ${quote(answer.message.body)}`
  const text = `${said} ${answer.message.src} ${back}, and ${asked.message.src} sent it again.`
  return { text, messages: [asked, answer, again], explainsAll: true }
}

/** The number of messages at the end of a run in which a repetition is looked for, and the fewest that make one. */
const mostExamined = 10_000
const fewest = 100

/** The last of these messages that arrived and was answered, with the answer and the next one of its sender. */
const lastReturned = (alike: ReadonlyArray<RawTransfer>, all: ReadonlyArray<RawTransfer>) => {
  for (const asked of alike.toReversed().slice(0, fewest)) {
    const { body, dest, src } = asked.message
    const after = all.filter(({ message }) => message.id > asked.message.id)
    const answer = after.find(
      ({ message, received, sent }) =>
        message.src === dest &&
        message.dest === src &&
        received !== undefined &&
        sent >= (asked.received ?? Number.POSITIVE_INFINITY) &&
        (body.msg_id === undefined || message.body.in_reply_to === body.msg_id)
    )
    const again = alike.find(
      ({ message }) =>
        answer !== undefined && message.id > answer.message.id && message.src === src && message.dest === dest
    )
    if (answer !== undefined && again !== undefined) {
      return [asked, answer, again] as const
    }
  }
  return undefined
}

/** Since when a node has answered nothing, if it was asked for long enough after its last answer. */
const silence = (node: string, { isFaulty, transfers }: Setting): Reason | undefined => {
  const isReply = ({ message: { body, src } }: RawTransfer) => src === node && body.in_reply_to !== undefined
  const last = transfers.findLast(isReply)
  const since = last?.sent ?? Number.NEGATIVE_INFINITY
  const end = transfers.at(-1)?.sent ?? 0
  const atLast = transfers.filter((transfer) => transfer.sent === since && isReply(transfer))
  const isOpen = (transfer: RawTransfer) => {
    const { message, received = Number.NEGATIVE_INFINITY } = transfer
    return (
      message.dest === node &&
      received >= since &&
      message.body.msg_id !== undefined &&
      message.body.in_reply_to === undefined &&
      !atLast.some((reply) => isAnsweredBy(transfer, reply))
    )
  }
  const open = transfers.filter(isOpen)
  const [first] = open
  const isAsked = open.some(({ message }) => isClient(message.src))
  if (first === undefined || !isAsked || open.length < 2 || end - first.received! < patience) {
    return undefined
  }
  const when = since < 0 ? "since the test began" : `since ${seconds(since)}`
  const calm = isFaulty(node, first.received!, first.received!)
    ? ""
    : isFaulty(node, first.received!, end)
      ? ", when no fault was in force"
      : ", with no fault in force"
  const before = transfers
    .filter((transfer) => transfer.message.dest === node && isAnsweredBy(transfer, last))
    .slice(-1)
  return {
    text:
      `${node} has answered nothing ${when}${calm}. The first of ${open.length} requests that it left open is ` +
      `${quote(first.message.body)} from ${first.message.src}.`,
    messages: [...before, ...(last === undefined ? [] : [last]), first],
    explainsAll: false
  }
}

/** In nanoseconds. A node that takes less time for a reply is slow, and not silent. */
const patience = 1e9

const isAnsweredBy = ({ message: asked }: RawTransfer, reply: RawTransfer | undefined): boolean =>
  reply !== undefined && reply.message.dest === asked.src && reply.message.body.in_reply_to === asked.body.msg_id

/** A value in a store, with the request that wrote it. */
interface Content {
  readonly value: unknown
  readonly by: RawTransfer
  /** The write since which it has this value. Later ones may have written the same. */
  readonly since: RawTransfer
}

/** A change of a number in a store, with the request and its answer. */
interface Addition {
  readonly by: number
  readonly key: string
  readonly asked: RawTransfer
  readonly answer: RawTransfer
}

/** A reason with what the total lost by it. */
interface Change extends Reason {
  readonly lost: number
}

/** A write that replaced a value which its sender had not seen, or had replaced itself. */
interface Overwrite extends Change {
  /** Whether the write was still the latest when a node read the key, or at the end. */
  isSeen: boolean
}

/** What a total lacks or has too often, as far as stores or lost messages show it. */
const wrongTotal = (read: Call | undefined, { calls, nodeOf, transfers }: Setting): Reason | undefined => {
  // Reads have no value to send.
  const added = calls.filter(({ completion, invocation }) => invocation.value !== null && completion?.type === "ok")
  const lack =
    added.reduce((sum, { invocation }) => sum + Number(invocation.value), 0) - Number(read?.completion?.value)
  if (read === undefined || Number.isNaN(lack) || lack === 0) {
    return undefined
  }
  const { changes, overwrites, stale } = replay(transfers)
  if (lack < 0) {
    return repeated(changes, added, -lack, nodeOf)
  }
  const node = nodeOf(read)
  const found: ReadonlyArray<Change> = [
    ...stale.filter(({ at, by }) => by === node && at >= read.invocation.time),
    ...overwrites.filter(({ isSeen }) => isSeen)
  ].filter(({ lost }) => lost > 0 && lost <= lack)
  return found.find(({ lost }) => lost === lack) ?? found[0] ?? lostNews(node, lack, transfers)
}

/** An addition that its node made twice in a store, while only one client asked for it. */
const repeated = (
  changes: ReadonlyMap<string, ReadonlyArray<Addition>>,
  added: ReadonlyArray<Call>,
  surplus: number,
  nodeOf: Setting["nodeOf"]
): Reason | undefined => {
  for (const call of added) {
    const node = nodeOf(call)
    const delta = Number(call.invocation.value)
    const [from, to] = [call.invocation.time, call.completion!.time]
    const isAlike = ({ completion, invocation }: Call) =>
      invocation.time <= to && completion!.time >= from && Number(invocation.value) === delta
    const [first, second] = (changes.get(node) ?? []).filter(
      ({ asked, by }) => by === delta && asked.sent >= from && asked.sent <= to
    )
    if (second !== undefined && delta > 0 && delta <= surplus && added.filter(isAlike).length === 1) {
      const { answer, asked, key } = first!
      const late = answer.received === undefined ? "was lost" : `came at ${seconds(answer.received)}`
      return {
        text:
          `${node} counted ${delta} twice: ${answer.message.src} had added it to ${key} at ${seconds(answer.sent)}, but ` +
          `the answer ${late}, and ${node} added it again at ${seconds(second.answer.sent)}.`,
        messages: [asked, answer, second.asked, second.answer],
        explainsAll: true
      }
    }
  }
  return undefined
}

/** Messages to a node that were lost, if the numbers in one of their fields add up to what its total lacks. */
const lostNews = (node: string, lack: number, transfers: ReadonlyArray<RawTransfer>): Reason | undefined => {
  const sums = new Map<string, { sum: number; readonly messages: Array<RawTransfer> }>()
  for (const transfer of transfers) {
    if (transfer.received === undefined && transfer.message.dest === node && isBetweenServers(transfer)) {
      const { in_reply_to: _answered, msg_id: _id, type, ...fields } = transfer.message.body
      for (const [name, value] of Object.entries(fields).filter(([, value]) => Number(value) !== 0)) {
        const sum = getOrInsert(sums, `${type} ${name}`, () => ({ sum: 0, messages: [] }))
        sum.sum += Number(value)
        sum.messages.push(transfer)
      }
    }
  }
  const { messages = [] } = [...sums.values()].find(({ sum }) => sum === lack) ?? {}
  const [first] = messages
  return first === undefined
    ? undefined
    : {
        text:
          `The missing ${lack} ${messages.length === 1 ? "was in a message" : `were in ${messages.length} messages`} to ` +
          `${node} that did not arrive: ${first.message.src} sent ${quote(first.message.body)} at ${seconds(first.sent)}.`,
        messages: messages.slice(0, 3),
        explainsAll: true
      }
}

/** Replays the numbers that nodes wrote to stores and read from them. */
const replay = (transfers: ReadonlyArray<RawTransfer>) => {
  const contents = new Map<string, Content>()
  const current = new Map<string, Overwrite>()
  const known = new Map<string, Array<Known>>()
  const requests = new Map<string, Array<RawTransfer>>()
  const overwrites: Array<Overwrite> = []
  const stale: Array<Change & { readonly by: string; readonly at: number }> = []
  const changes = new Map<string, Array<Addition>>()
  for (const transfer of transfers.filter(isBetweenServers)) {
    const { body, dest, src } = transfer.message
    if (body.in_reply_to === undefined) {
      if (dest.endsWith("-kv")) {
        append(requests, `${src} ${dest} ${body.msg_id}`, transfer)
      }
      continue
    }
    // A service answers when a request arrives, so its replies are in the order of its changes.
    const asked = requests.get(`${dest} ${src} ${body.in_reply_to}`)?.find(({ received }) => received === transfer.sent)
    if (asked === undefined || body.type === "error") {
      continue
    }
    const request = asked.message.body
    const key = canonical(request["key"])
    const place = `${src} ${key}`
    const content = contents.get(place)
    const value = request.type === "read" ? body["value"] : request.type === "write" ? request["value"] : request["to"]
    if (request.type === "read") {
      if (content !== undefined && canonical(content.value) !== canonical(value)) {
        const lost = Number(content.value) - Number(value)
        const text =
          `${src} answered ${dest} with an old value of ${key}, ${canonical(value)}: ${content.since.message.src} had ` +
          `changed it to ${canonical(content.value)} at ${seconds(content.since.received!)}. A sequential store may do that.`
        stale.push({
          by: dest,
          at: asked.sent,
          lost,
          text,
          messages: [content.since, asked, transfer],
          explainsAll: true
        })
      } else if (current.has(place)) {
        current.get(place)!.isSeen = true
      }
    } else {
      const before = known.get(`${dest} ${place}`)?.findLast(({ at }) => at <= asked.sent)
      const found = request.type === "write" && content !== undefined ? overwrite(content, asked, before) : undefined
      current.delete(place)
      if (found !== undefined) {
        overwrites.push(found)
        current.set(place, found)
      }
      const isSame = content !== undefined && canonical(content.value) === canonical(value)
      contents.set(place, { value, by: asked, since: isSame ? content.since : asked })
      const by = Number(value) - Number(request.type === "cas" ? request["from"] : (before?.value ?? 0))
      append(changes, dest, { by, key, asked, answer: transfer })
    }
    append(known, `${dest} ${place}`, { at: transfer.received ?? Number.POSITIVE_INFINITY, value, answer: transfer })
  }
  for (const last of current.values()) {
    last.isSeen = true
  }
  return { changes, overwrites, stale }
}

/** What a node was told of a key, and when. */
interface Known {
  readonly at: number
  readonly value: unknown
  readonly answer: RawTransfer
}

/** What a write undid, given the value that its sender knew. */
const overwrite = ({ by, value }: Content, write: RawTransfer, known: Known | undefined): Overwrite | undefined => {
  const { body, dest, src } = write.message
  const [key, next] = [canonical(body["key"]), canonical(body["value"])]
  const old = canonical(value)
  const rest = { messages: [by, write], explainsAll: true, isSeen: false }
  if (by.message.src === src) {
    return by.sent <= write.sent || old === next
      ? undefined
      : {
          ...rest,
          lost: Number(value) - Number(body["value"]),
          text:
            `An older write undid a newer one: ${src} wrote ${key} = ${next} at ${seconds(write.sent)}, and ${dest} ` +
            `received it only at ${seconds(write.received!)}, after ${key} = ${old}, which ${src} wrote at ${seconds(by.sent)}.`
        }
  }
  return canonical(known?.value) === old
    ? undefined
    : {
        ...rest,
        messages: [...(known === undefined ? [] : [known.answer]), by, write],
        lost: Number(value) - Number(known?.value ?? 0),
        text:
          `${src} undid a change of ${by.message.src}: it wrote ${key} = ${next} to ${dest} at ${seconds(write.received!)} ` +
          `and did not know that ${by.message.src} had written ${old} at ${seconds(by.received!)}.`
      }
}

const isBetweenServers = ({ message: { dest, src } }: RawTransfer): boolean => !isClient(src) && !isClient(dest)

/** A body as text, without what differs between repetitions. */
const payload = ({ in_reply_to: _answered, msg_id: _id, ...rest }: Body): string => JSON.stringify(rest)

const quote = (body: Body): string => truncate(payload(body), longestBody)

const longestBody = 120

const largest = <A>(groups: ReadonlyMap<string, ReadonlyArray<A>>): ReadonlyArray<A> =>
  [...groups.values()].reduce<ReadonlyArray<A>>((most, next) => (next.length > most.length ? next : most), [])

const seconds = (nanos: number): string => `${(nanos / 1e9).toFixed(3)} s`
