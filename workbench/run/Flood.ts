/** Notices nodes that send messages without end while their test is running, and tells them from nodes that poll. */
import { Data, Effect } from "effect"
import { isTimedOut } from "../checkers/Silences.ts"
import { maxOf, minOf } from "../data/Extremes.ts"
import { firstWhere } from "../data/Sorted.ts"
import * as FaultsInForce from "../record/FaultsInForce.ts"
import { type History, isClientOperation } from "../record/History.ts"
import type { Journal, JournalEntry } from "../record/Journal.ts"
import { bodyOf, contentOf, isBetweenServers, isRequest, isShort } from "../record/Trace.ts"
import * as frozenLoops from "./frozenLoops.ts"

/** About `messages` were sent within a second. If they kept a client waiting, `stalled` has the seconds. */
export class Flood extends Data.TaggedError("Flood")<{ readonly messages: number; readonly stalled?: number }> {}

interface Counts {
  readonly seconds: number
  readonly operations: number
  readonly messages: number
}

/** The test that a guard watches. Its journal and its history grow while it runs. */
export interface Guarded {
  readonly nodes: ReadonlyArray<string>
  /** The lengths in seconds of the periods in which messages are counted. */
  readonly periods: ReadonlyArray<number>
  readonly journal: Journal
  readonly history: () => History
  readonly faults: FaultsInForce.Constant
  /** Lets every further message between servers take as long as between processes. */
  readonly pace: () => void
}

/**
 * Stops a simulated test that has too many messages within a period. Without latency, simulated time may never advance.
 * With latencies, the messages may multiply at each hop. The limit is far above the traffic of correct nodes, even if
 * each node keeps sending all values to all others. So it grows with the operations. Messages that keep causing each
 * other while time stands still are stopped at the limit for no operations, see `frozenLoops`.
 *
 * Nodes that poll, as for a lock, may be waiting for something that only needs time to pass. So their test is paced
 * instead, and from then on {@link pacedGuard} decides.
 */
export const guard = (test: Guarded): ((now: Counts) => Effect.Effect<void, Flood>) => {
  const { journal, nodes, pace, periods } = test
  const zero = { seconds: 0, operations: 0, messages: 0 }
  const counters = periods.map((seconds) => ({ minimum: 50_000 * seconds, since: counter(seconds, zero) }))
  const chains = frozenLoops.follow(journal)
  const maxInLoops = Math.max(minOf(counters.map(({ minimum }) => minimum)), limitAt(zero, nodes.length))
  let paced: ReturnType<typeof pacedGuard> | undefined
  const check = (now: Counts): Flood | undefined => {
    const [messages] = counters
      .map(({ minimum, since }) => ({ minimum, count: since(now).messages }))
      .flatMap(({ count, minimum }) => (count > Math.max(minimum, limitAt(now, nodes.length)) ? count : []))
    const isFrozen =
      journal.length > 2 * sampled &&
      journal.at(-1)!.timeNanos - journal.at(-2 * sampled)!.timeNanos < frozenLoops.instantNanos
    const polls = messages !== undefined || isFrozen ? pollsIn(journal.slice(-sampled)) : []
    // Within the limit, a node that reads many keys in turn is left alone.
    if (polls.length > 0 && (messages !== undefined || 10 * new Set(polls).size <= polls.length)) {
      pace()
      paced = pacedGuard(test)
      return undefined
    }
    if (messages !== undefined) {
      return new Flood({ messages })
    }
    const { longest, repeated } = isFrozen ? chains() : { longest: 0, repeated: 0 }
    const looping = Math.max(repeated, longest > perOperation * now.operations ? longest : 0)
    return looping > maxInLoops ? new Flood({ messages: looping }) : undefined
  }
  return (now) => {
    const flood = (paced ?? check)(now)
    return flood === undefined ? Effect.void : Effect.fail(flood)
  }
}

/** The messages that servers sent to each other in the last seconds of a journal, whether or not they have arrived. */
export const sentInLast = (journal: Journal, seconds: number): Journal =>
  journal
    .slice(firstWhere(journal, ({ timeNanos }) => timeNanos > journal.at(-1)!.timeNanos - seconds * 1e9))
    .filter((entry) => entry.event === "send" && isBetweenServers(entry))

/** The most messages that correct nodes send within a period. */
const limitAt = ({ operations }: Counts, nodeCount: number): number => {
  const pairs = nodeCount ** 2
  return Math.min(100 * pairs * (1 + operations), Math.max(1_000_000, 1000 * pairs))
}

/** The length of a chain of different messages that one operation explains, as when values are sent one by one. */
const perOperation = 10

/** The number of entries at the end of the journal in which polls are looked for. */
const sampled = 4000

/** Returns a function that counts the operations and messages since the current period began. */
const counter = (periodSeconds: number, first: Counts) => {
  let start = first
  return (now: Counts): Omit<Counts, "seconds"> => {
    start = now.seconds >= start.seconds + periodSeconds ? now : start
    return { operations: now.operations - start.operations, messages: now.messages - start.messages }
  }
}

/**
 * The contents of the polls among some entries, or none unless polling causes their traffic. A poll is a request that
 * a node sends when it has just received a reply. Polls do not multiply, so nearly all requests have been answered.
 */
const pollsIn = (entries: Journal): ReadonlyArray<string> => {
  const hasReply = new Map<string, boolean>()
  const open = new Set<string>()
  const polls: Array<string> = []
  let requests = 0
  for (const entry of entries.filter(isBetweenServers)) {
    const [{ dest, src }, body] = [entry.message, bodyOf(entry)]
    if (entry.event === "recv") {
      hasReply.set(dest, body.inReplyTo !== undefined)
    } else if (isRequest(entry)) {
      requests++
      open.add(`${src} ${dest} ${body.id}`)
      polls.push(...(hasReply.get(src) === true ? [`${linkOf(entry)} ${contentOf(entry)}`] : []))
    } else {
      open.delete(`${dest} ${src} ${body.inReplyTo}`)
    }
  }
  // A poll has four entries with its reply, and eight if its receiver passes it on.
  return 12 * polls.length >= entries.length && 5 * open.size <= requests ? polls : []
}

/**
 * Stops a paced test whose loops get nowhere: they multiply or keep a client waiting, and their answers stay the same.
 * A loop is always allowed for each pair of nodes, and for each node and unanswered request.
 */
const pacedGuard = ({ faults, history: soFar, journal, nodes }: Guarded) => {
  const nodeCount = nodes.length
  const since = counter(0.1, { seconds: -Infinity, operations: 0, messages: 0 })
  /** When each process sent the request that has not been answered. */
  const waiting = new Map<number, number>()
  let [seen, answeredNanos, countedSeconds, lookedSeconds] = [0, 0, -Infinity, -Infinity]

  const multiplied = (now: Counts): Flood | undefined => {
    const { messages, operations } = since(now)
    const allowed = perLoop * nodeCount * (nodeCount + waiting.size) + 10 * nodeCount ** 2 * operations
    const isDue = messages > allowed && now.seconds > countedSeconds + 0.1
    countedSeconds = isDue ? now.seconds : countedSeconds
    const isFlood =
      messages > Math.max(allowed, limitAt(now, nodeCount)) ||
      (isDue && streaksIn(sentInLast(journal, 0.1)).ended === 0)
    return isFlood ? new Flood({ messages }) : undefined
  }

  const stalled = (now: Counts, history: History): Flood | undefined => {
    const long = [...waiting.values()].filter((nanos) => now.seconds - nanos / 1e9 >= stallSeconds)
    if (long.length === 0 || now.seconds < lookedSeconds + 1) {
      return undefined
    }
    lookedSeconds = now.seconds
    // A cut between nodes cannot delay nodes that only talk to stores.
    const havePeers = journal.some(({ message }) => nodes.includes(message.src) && nodes.includes(message.dest))
    const excuses = FaultsInForce.periods(history, faults).filter(
      (fault) => havePeers || fault.effect !== "isolated" || !fault.nodes.every((node) => nodes.includes(node))
    )
    const overdue = long.filter((nanos) => excuses.every(({ to = Infinity }) => nanos >= to + recoveryNanos))
    const sent = overdue.length === 0 ? [] : sentInLast(journal, 1)
    const { ended, open } = streaksIn(sent)
    // If other clients are answered, a request may just be unlucky in the competition for a lock.
    const isStuck = maxOf(overdue) >= answeredNanos || (open >= 100 && ended < 10)
    return isStuck && sent.length >= minBusy ? new Flood({ messages: sent.length, stalled: stallSeconds }) : undefined
  }

  return (now: Counts): Flood | undefined => {
    const history = soFar()
    for (const entry of history.slice(seen).filter(isClientOperation)) {
      if (entry.type === "invoke") {
        waiting.set(entry.process, entry.time)
      } else if (!isTimedOut(entry)) {
        waiting.delete(entry.process)
        answeredNanos = entry.time
      }
    }
    seen = history.length
    return seen === 0 ? undefined : (multiplied(now) ?? stalled(now, history))
  }
}

/** The most messages that one loop sends in a tenth of a second once it is paced. */
const perLoop = 250

/** How long a client may wait in vain, how long after a fault that time begins, and a slow loop's messages a second. */
const stallSeconds = 3
const recoveryNanos = 5e9
const minBusy = 500

/**
 * The longest streak of equal replies to equal requests that has `ended`, as when a lock changes hands, and the longest
 * that is still `open`. The texts of errors are ignored.
 */
const streaksIn = (sent: Journal): { readonly ended: number; readonly open: number } => {
  const asked = new Map<string, string>()
  const streaks = new Map<string, { readonly answer: string; readonly length: number }>()
  let ended = 0
  for (const entry of sent) {
    const [{ dest, src }, body] = [entry.message, bodyOf(entry)]
    const request = asked.get(`${dest} ${src} ${body.inReplyTo}`)
    if (isRequest(entry)) {
      asked.set(`${src} ${dest} ${body.id}`, `${dest} ${contentOf(entry)}`)
    } else if (request !== undefined) {
      const answer = body.error === undefined ? body.content : `${body.error.code ?? body.error.problem}`
      const before = streaks.get(request) ?? { answer, length: 0 }
      ended = before.answer === answer ? ended : Math.max(ended, before.length)
      streaks.set(request, { answer, length: before.answer === answer ? before.length + 1 : 1 })
    }
  }
  return { ended, open: maxOf(Array.from(streaks.values(), ({ length }) => length)) }
}

/**
 * The type of a message that floods the network at the end of a journal: clients send almost nothing, and
 * equal copies keep crossing the same links. Periodic gossip does so too, so the copies must also be faster than any
 * usual timer, or the run must have hundreds of messages for each operation. This decides no verdict.
 */
export const repeatedType = (journal: Journal, { messages, operations }: Counts): string | undefined => {
  const last = journal.slice(-examined)
  const ofServers = last.filter(isBetweenServers)
  if (ofServers.length < Math.max(1000, 0.95 * last.length)) {
    return undefined
  }
  const seconds = (last.at(-1)!.timeNanos - last[0]!.timeNanos) / 1e9
  const maxOnLink = messages > 500 * (1 + operations) ? 2 : Math.max(2, 200 * seconds)
  // Only busy links are parsed. Long bodies take too long to compare, and replies to different requests may be equal.
  const short = ofServers.filter((entry) => entry.event === "send" && isShort(entry))
  const sent = [...Map.groupBy(short, linkOf).values()]
    .filter((link) => link.length > maxOnLink)
    .flatMap((link) => link.filter((entry) => bodyOf(entry).inReplyTo === undefined))
  const repeated = [...Map.groupBy(sent, contentOf).values()].find(
    (copies) => copies.length > Math.max(100, maxOnLink * new Set(copies.map(linkOf)).size)
  )
  // A flood of messages without a type has no name.
  return (repeated && bodyOf(repeated[0]!).type) || undefined
}

const linkOf = ({ message: { dest, src } }: JournalEntry): string => `${src} ${dest}`

const examined = 10_000
