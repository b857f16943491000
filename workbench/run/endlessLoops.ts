/** Finds loops of messages that last until the final operations, but are too slow for `Flood.guard` to stop them. */
import { Array as Arrays } from "effect"
import type { NodeId } from "../../src/protocol/NodeId.ts"
import { found } from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { truncate } from "../data/DisplayText.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { firstFinal } from "../record/firstFinal.ts"
import { invocations, isClientOperation } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import type { Journal, JournalEntry } from "../record/Journal.ts"
import { bodyOf, contentOf, isShort } from "../record/Trace.ts"
import type { TestRecord } from "./TestProgram.ts"

/** At most one loop between the nodes, and one with a store. */
export const endlessLoops = (record: TestRecord, nodes: ReadonlySet<string>): ReadonlyArray<Anomaly> => {
  const ending = lastSecond(record)
  const fast = circulating(record, ending, nodes)
  const betweenNodes = fast.length > 0 ? fast : forwardedForever(record.journal, ending, nodes)
  return [...betweenNodes, ...refusedForever(record.journal, ending, nodes)]
}

/** The entries of the last second before the final operations. Empty unless clients were quiet for all that time. */
const lastSecond = ({ history, journal, originNanos }: TestRecord): Journal => {
  const final = firstFinal(history)
  if (final === undefined) {
    return []
  }
  // The clients of a log are replaced just before that phase, which sends nothing.
  const previous = history.slice(0, final.index).findLast((entry) => !(isClientOperation(entry) && entry.f === "crash"))
  const from = final.time - 1e9
  const firstAt = (time: number) => journal.findLastIndex(({ timeNanos }) => timeNanos - originNanos < time) + 1
  return previous === undefined || previous.time > from ? [] : journal.slice(firstAt(from), firstAt(final.time))
}

/**
 * A message that nodes still pass around in the last second before the final operations, when they have nothing left
 * to do. Both limits must be exceeded, so gossip every 10 ms passes, and so do many values that are each sent every
 * 100 ms. Replies are not counted, since those to different requests may be equal.
 */
const circulating = (record: TestRecord, ending: Journal, nodes: ReadonlySet<string>): ReadonlyArray<Anomaly> => {
  const sent = ending.filter(
    ({ event, message: { dest, src } }) => event === "send" && nodes.has(src) && nodes.has(dest)
  )
  const [most] = [...Map.groupBy(sent, ({ message: { dest, src } }) => `${src} ${dest}`).values()]
    .filter((link) => link.length > maxOnLink)
    .map((link) => link.filter((entry) => bodyOf(entry).inReplyTo === undefined))
    .filter((link) => link.length > maxOnLink)
    .map((link) => [...Map.groupBy(link, contentOf)].filter(([, alike]) => alike.length > maxAlike))
    .filter((repeated) => repeated.length > 0 && !areOfOperations(new Map(repeated), record))
    .flat()
    .toSorted(([, left], [, right]) => right.length - left.length)
  if (most === undefined) {
    return []
  }
  const [content, alike] = most
  const { dest, src } = alike[0]!.message
  return [found({ kind: "circulating-message", src, dest, content: truncate(content, 120), count: alike.length })]
}

/**
 * Whether the equal messages of a link, grouped by content, may be different requests: most of them were answered, and
 * the whole run has no more answers to such requests than operations. A node that ignores answers soon gets more.
 */
const areOfOperations = (repeated: ReadonlyMap<string, Journal>, { history, journal }: TestRecord): boolean => {
  const late = [...repeated.values()].flat()
  const { dest, src } = late[0]!.message
  const sent = (from: string, to: string) =>
    journal.filter(({ event, message }) => event === "send" && message.src === from && message.dest === to)
  const answered = new Set(sent(dest, src).flatMap((reply) => bodyOf(reply).inReplyTo ?? []))
  const isAnswered = (request: JournalEntry) => answered.has(bodyOf(request).id ?? "")
  const answeredAlike = () => sent(src, dest).filter((each) => isAnswered(each) && repeated.has(contentOf(each)))
  return 2 * late.filter(isAnswered).length > late.length && answeredAlike().length <= invocations(history).length
}

/** How many messages an idle node may send to another node in a second, and how many of them may be equal. */
const maxOnLink = 200
const maxAlike = 20

/**
 * A message that a client's request began, and that nodes still forward in that last second as soon as they receive
 * it. Latency makes such a loop as slow as periodic gossip, and a timer may even fire just when each copy arrives. But
 * a timer also sends before any copy has come back. So the first copies must form an unbroken chain from one request.
 * Later copies need not, since a process is sometimes late.
 */
const forwardedForever = (journal: Journal, ending: Journal, nodes: ReadonlySet<string>): ReadonlyArray<Anomaly> => {
  const late = new Set(copiesIn(ending, nodes).flatMap(({ after, entry }) => (after === "copy" ? entry : [])))
  const copies = late.size === 0 ? [] : copiesIn(journal, nodes)
  for (const [content, alike] of Map.groupBy(copies, ({ content }) => content)) {
    const last = alike.findLast(({ entry }) => late.has(entry))
    if (last === undefined) {
      continue
    }
    const { dest, src } = last.entry.message
    const isForward = ({ after, entry: { message } }: Copy) =>
      after === "copy" && message.src === src && message.dest === dest
    const isInChain = ({ after, entry }: Copy) =>
      after === "copy" || (after === "request" && entry.timeNanos - alike[0]!.entry.timeNanos <= atOnceNanos)
    if (Arrays.takeWhile(alike, isInChain).filter(isForward).length >= minRepeats) {
      const count = alike.filter(isForward).length
      return [found({ kind: "forwarded-forever", src, dest, content: truncate(content, 120), count })]
    }
  }
  return []
}

interface Copy {
  readonly entry: JournalEntry
  readonly content: string
  /** What its sender had just received: an equal message, the request of a client, or neither. */
  readonly after: "copy" | "request" | "pause"
}

/** The messages that nodes sent each other. Long bodies are left out, since they take too long to compare. */
const copiesIn = (journal: Journal, nodes: ReadonlySet<string>): ReadonlyArray<Copy> => {
  /** When each node last received a request, and by node and content when it last received a copy. */
  const [requested, received] = [new Map<string, number>(), new Map<string, number>()]
  const copies: Array<Copy> = []
  for (const entry of journal) {
    const { event, message, timeNanos } = entry
    const { dest, src } = message
    const isBetweenNodes = nodes.has(src) && nodes.has(dest) && isShort(entry)
    if (event === "recv" && isClient(src)) {
      requested.set(dest, timeNanos)
    } else if (event === "recv" && isBetweenNodes) {
      received.set(`${dest} ${contentOf(entry)}`, timeNanos)
    } else if (isBetweenNodes) {
      const content = contentOf(entry)
      const isJust = (nanos = -Infinity) => timeNanos - nanos <= atOnceNanos
      const after = isJust(received.get(`${src} ${content}`))
        ? "copy"
        : isJust(requested.get(src))
          ? "request"
          : "pause"
      copies.push({ entry, content, after })
    }
  }
  return copies
}

/**
 * A request that a store still refuses in that last second, and that its node has kept repeating without a pause.
 * Latency slows such a loop down, so its rate does not show it. A timer that tries for a lease or a missing key passes.
 */
const refusedForever = (journal: Journal, ending: Journal, nodes: ReadonlySet<string>): ReadonlyArray<Anomaly> => {
  const isStore = (name: NodeId) => !nodes.has(name) && !isClient(name)
  const isRefusal = ({ event, message }: JournalEntry) =>
    event === "recv" && isStore(message.src) && bodyOf({ message }).error?.code === preconditionFailed
  const late = new Set(ending.filter(isRefusal))
  /** The loops by node and content of the request, and again by node and id of each copy. */
  const [loops, asked] = [new Map<string, Loop>(), new Map<string, Loop>()]
  for (const entry of late.size === 0 ? [] : journal) {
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
      asked.set(`${src} ${bodyOf(entry).id}`, loop)
    }
    const loop = event === "recv" && isStore(src) ? asked.get(`${dest} ${bodyOf(entry).inReplyTo}`) : undefined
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
