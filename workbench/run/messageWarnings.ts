/** Warnings that only the messages of a run show, since they change no answer to an operation. */
import { Init } from "../../src/protocol/Message.ts"
import type { NodeId } from "../../src/protocol/NodeId.ts"
import { found } from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { truncate } from "../data/DisplayText.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { allNodes, type ClientBinding } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import type { Journal, JournalEntry } from "../record/Journal.ts"
import { contentOf } from "../record/Trace.ts"
import type { TestRecord } from "./TestProgram.ts"

export const messageWarnings = (record: TestRecord, binding: ClientBinding): ReadonlyArray<Anomaly> => {
  const nodes = new Set(allNodes(binding))
  return [...repeatedInitReplies(record.journal), ...circulating(record, nodes), ...refusedForever(record, nodes)]
}

/** Nodes that answered one `init` more than once. Each `init` is the only request of its client. */
const repeatedInitReplies = (journal: Journal): ReadonlyArray<Anomaly> => {
  const clients = new Set<NodeId>()
  const replies = new Map<NodeId, { readonly node: NodeId; count: number }>()
  for (const { event, message } of journal) {
    const { dest, src } = message
    if (event !== "send") {
      continue
    }
    // Reading a body parses it, so only the first request of each client is read.
    if (isClient(src) && !clients.has(src)) {
      clients.add(src)
      if (message.body.type === Init.type) {
        replies.set(src, { node: dest, count: 0 })
      }
    } else if (replies.get(dest)?.node === src && message.body.type === Init.replyType) {
      replies.get(dest)!.count++
    }
  }
  return [...replies.values()].flatMap((facts) =>
    facts.count > 1 ? found({ kind: "repeated-init-reply", ...facts }) : []
  )
}

/** The entries of the last second before the final operations. Empty unless clients were quiet for all that time. */
const lastSecond = ({ history, journal, originNanos }: TestRecord): Journal => {
  const final = history.findIndex((entry) => entry.final === true)
  const [from, to] = [(history[final]?.time ?? 0) - 1e9, history[final]?.time ?? 0]
  const firstAt = (time: number) => journal.findLastIndex(({ timeNanos }) => timeNanos - originNanos < time) + 1
  return final < 1 || history[final - 1]!.time > from ? [] : journal.slice(firstAt(from), firstAt(to))
}

/**
 * A message that nodes still pass around in the last second before the final operations, when they have nothing left
 * to do. Both limits must be exceeded, so gossip every 10 ms passes, and so do many values that are each sent every
 * 100 ms. Replies are not counted, since those to different requests may be equal.
 */
const circulating = (record: TestRecord, nodes: ReadonlySet<string>): ReadonlyArray<Anomaly> => {
  const sent = lastSecond(record).filter(
    ({ event, message: { dest, src } }) => event === "send" && nodes.has(src) && nodes.has(dest)
  )
  const [most] = [...Map.groupBy(sent, ({ message: { dest, src } }) => `${src} ${dest}`).values()]
    .filter((link) => link.length > maxOnLink)
    .map((link) => link.filter(({ message }) => message.body.in_reply_to === undefined))
    .filter((link) => link.length > maxOnLink)
    .flatMap((link) => Array.from(Map.groupBy(link, contentOf)))
    .toSorted(([, left], [, right]) => right.length - left.length)
  if (most === undefined || most[1].length <= maxAlike) {
    return []
  }
  const [content, alike] = most
  const { dest, src } = alike[0]!.message
  return [found({ kind: "circulating-message", src, dest, content: truncate(content, 120), count: alike.length })]
}

/** How many messages an idle node may send to another node in a second, and how many of them may be equal. */
const maxOnLink = 200
const maxAlike = 20

/**
 * A request that a store still refuses in that last second, and that its node has kept repeating without a pause.
 * Latency slows such a loop down, so its rate does not show it. A timer that tries for a lease or a missing key passes.
 */
const refusedForever = (record: TestRecord, nodes: ReadonlySet<string>): ReadonlyArray<Anomaly> => {
  const isStore = (name: NodeId) => !nodes.has(name) && !isClient(name)
  const isRefusal = ({ event, message }: JournalEntry) =>
    event === "recv" && isStore(message.src) && message.body["code"] === preconditionFailed
  const late = new Set(lastSecond(record).filter(isRefusal))
  /** The loops by node and content of the request, and again by node and id of each copy. */
  const [loops, asked] = [new Map<string, Loop>(), new Map<string, Loop>()]
  for (const entry of late.size === 0 ? [] : record.journal) {
    const { event, message, timeNanos } = entry
    const { dest, src } = message
    if (event === "send" && isStore(dest)) {
      const content = contentOf(entry)
      const loop = getOrInsert(loops, `${src} ${dest} ${content}`, () => ({
        content,
        refusedNanos: -Infinity,
        count: 0
      }))
      loop.count += timeNanos - loop.refusedNanos <= atOnceNanos ? 1 : 0
      loop.refusedNanos = -Infinity
      asked.set(`${src} ${message.body.msg_id}`, loop)
    }
    const loop = event === "recv" && isStore(src) ? asked.get(`${dest} ${message.body.in_reply_to}`) : undefined
    if (loop === undefined) {
      continue
    }
    if (late.has(entry) && loop.count >= minRepeats) {
      const [content, answer] = [truncate(loop.content, 120), truncate(contentOf(entry), 120)]
      return [found({ kind: "refused-forever", src: dest, dest: src, content, answer, count: loop.count })]
    }
    Object.assign(loop, isRefusal(entry) ? { refusedNanos: timeNanos } : { count: 0 })
  }
  return []
}

interface Loop {
  readonly content: string
  refusedNanos: number
  /** How often the request was repeated at once after a refusal, since the store last accepted it. */
  count: number
}

const preconditionFailed = 22
const minRepeats = 10

/** A process needs a moment to react, and a thread in lock step may stall for a millisecond. */
const atOnceNanos = 2e6
