/**
 * The trace of a test: every message of its journal, with its reply and its fate.
 *
 * A journal may hold millions of messages whose bodies are text. So replies are paired only for the links that are
 * asked for, and fates are found on demand.
 */
import { Function } from "effect"
import { Init } from "../../src/protocol/Message.ts"
import { append } from "../data/MultiMap.ts"
import * as FaultsInForce from "./FaultsInForce.ts"
import type { History } from "./History.ts"
import { isClient } from "./isClient.ts"
import { type Journal, type Loss, type NumberedMessage, SentMessage } from "./Journal.ts"

export interface Trace {
  /** In order of sending. */
  readonly messages: ReadonlyArray<Traced>
  readonly byId: (id: number) => Traced | undefined
  /** The first reply that was sent to a request. The reply has a fate of its own. */
  readonly replyTo: (request: Traced) => Traced | undefined
  readonly repliesTo: (request: Traced) => ReadonlyArray<Traced>
  readonly requestOf: (reply: Traced) => Traced | undefined
  readonly fateOf: (traced: Traced) => Fate
  /** The crash due to which a node was down at a position of the journal. */
  readonly crashAt: (node: string, position: number) => FaultsInForce.FaultInForce | undefined
}

/** A message of the journal. Times are nanoseconds of the history's time. */
export interface Traced {
  readonly message: NumberedMessage
  readonly sent: number
  /** The position of its sending in the journal. Without latency, only positions give the order of events. */
  readonly position: number
  /** When it first reached a receiver that was not down, and the position of that arrival. */
  readonly received?: number
  readonly receivedAt?: number
}

/**
 * A message that was still in flight when the test ended is not lost.
 *
 * `by` is `fault` if the record does not tell how the message was lost. `fault` is the fault that was responsible.
 */
export type Fate =
  | { readonly kind: "arrived" | "in-flight" }
  | { readonly kind: "lost"; readonly by: Loss["by"] | "crash"; readonly fault: FaultsInForce.FaultInForce | undefined }

/** The parts of a test's record that make its trace. Without a history, no fault is known. */
export interface Source {
  readonly journal?: Journal
  /** The journal's time at which the history begins. */
  readonly originNanos?: number
  readonly history?: History
  /** Faults of the network during the whole test, which no entry of the history names. */
  readonly faults?: FaultsInForce.Constant
}

export const make = ({ faults, history = [], journal = [], originNanos = 0 }: Source): Trace => {
  const timeAt = (position: number) => Math.round(journal[position]!.timeNanos - originNanos)
  const crashAt = crashFinder(history, journal, timeAt)
  const sent: Array<{ -readonly [Key in keyof Traced]: Traced[Key] }> = []
  // Ids count from 0, so an array is faster than a map.
  const byId: typeof sent = []
  const crashed = new Map<Traced, FaultsInForce.FaultInForce>()
  let longestTransit = 0
  journal.forEach(({ event, message }, position) => {
    const traced = byId[message.id]
    if (event === "send") {
      sent.push((byId[message.id] = { message, sent: timeAt(position), position }))
    } else if (traced !== undefined && traced.received === undefined) {
      const crash = crashAt(message.dest, position)
      if (crash === undefined) {
        traced.received = timeAt(position)
        traced.receivedAt = position
        longestTransit = Math.max(longestTransit, traced.received - traced.sent)
      } else {
        crashed.set(traced, crash)
      }
    }
  })
  // Maelstrom's clocks may differ a little from the order in which it numbered the messages.
  const messages = sent.toSorted((left, right) => left.sent - right.sent)
  const culpritOf = FaultsInForce.culprits(history, faults)

  const fateOf = (traced: Traced): Fate => {
    const { message, received, sent } = traced
    if (received !== undefined) {
      return { kind: "arrived" }
    }
    if (crashed.has(traced)) {
      return { kind: "lost", by: "crash", fault: crashed.get(traced) }
    }
    if (message instanceof SentMessage) {
      const loss = message.loss && { by: message.loss.by, nanos: message.loss.nanos - originNanos }
      return loss
        ? { kind: "lost", by: loss.by, fault: culpritOf(message.src, message.dest, sent, loss) }
        : { kind: "in-flight" }
    }
    // A stored journal records no losses. A message counts as lost if it is overdue and a fault explains that.
    const isOverdue = sent + longestTransit < timeAt(journal.length - 1)
    const fault = isOverdue ? culpritOf(message.src, message.dest, sent) : undefined
    return fault ? { kind: "lost", by: "fault", fault } : { kind: "in-flight" }
  }

  return { messages, byId: (id) => byId[id], ...pairing(messages), fateOf, crashAt }
}

export const isBetweenServers = ({ message: { dest, src } }: Pick<Traced, "message">): boolean =>
  !isClient(src) && !isClient(dest)

/** Whether a message expects a reply. */
export const isRequest = ({ message: { body } }: Pick<Traced, "message">): boolean =>
  body.msg_id !== undefined && body.in_reply_to === undefined

/** The time of arrival, which is infinite for a message that did not arrive. */
export const arrival = ({ received = Infinity }: Traced): number => received

/** A body as text, without the ids that differ between repetitions. */
export const contentOf = ({ message }: Pick<Traced, "message">): string => {
  const { in_reply_to: _answered, msg_id: _id, ...rest } = message.body
  return JSON.stringify(rest)
}

/** Nanoseconds within which a node is assumed to react to a message. */
export const reaction = 1e6

/** Whether a server may still wait for a reply: no request with the same content on its link was ever answered. */
export const isWaiting = (journal: Journal): boolean => {
  const { messages, repliesTo } = make({ journal })
  const requests = messages.filter((each) => isBetweenServers(each) && isRequest(each))
  const alike = Map.groupBy(requests, (each) => `${each.message.src} ${each.message.dest} ${contentOf(each)}`)
  return [...alike.values()].some((all) => all.flatMap(repliesTo).every(({ received }) => received === undefined))
}

/** A node is down from its crash until it is sent `init` again. It then keeps messages until it has started. */
const crashFinder = (history: History, journal: Journal, timeAt: (position: number) => number): Trace["crashAt"] => {
  const crashes = new Map<string, Array<FaultsInForce.Period>>()
  for (const period of FaultsInForce.periods(history).filter(({ effect }) => effect === "crashed")) {
    period.nodes.forEach((node) => append(crashes, node, period))
  }
  const starts = new Map<string, Array<number>>()
  for (const [position, { event, message }] of crashes.size === 0 ? [] : journal.entries()) {
    if (event === "send" && isClient(message.src) && crashes.has(message.dest) && message.body.type === Init.type) {
      append(starts, message.dest, position)
    }
  }
  return (node, position) => {
    const crash = crashes.get(node)?.findLast(({ struckAt }) => struckAt < timeAt(position))
    if (crash === undefined || timeAt(position) >= (crash.to ?? Infinity)) {
      return undefined
    }
    const hasStarted = starts.get(node)?.some((start) => timeAt(start) >= crash.struckAt && start < position)
    return hasStarted ? undefined : FaultsInForce.inWords(crash, new Set([node]))
  }
}

/** Pairs the requests and replies of a link when one of its messages is first asked for. */
const pairing = (messages: ReadonlyArray<Traced>): Pick<Trace, "replyTo" | "repliesTo" | "requestOf"> => {
  const linkOf = ({ message: { dest, src } }: Traced) => (src < dest ? `${src} ${dest}` : `${dest} ${src}`)
  const byLink = Function.memoize((all: ReadonlyArray<Traced>) => Map.groupBy(all, linkOf))
  const replies = new Map<Traced, Array<Traced>>()
  const requests = new Map<Traced, Traced>()

  /** A node may reuse a `msg_id`. Prompt replies then answer its requests in order, and a late reply the last one. */
  const answeredBy = ({ sent }: Traced, open: Array<Traced>): Traced => {
    while (open.length > 1 && (replies.has(open[0]!) || arrival(open[0]!) < sent - reaction)) {
      open.shift()
    }
    return arrival(open[0]!) <= sent ? open[0]! : open.at(-1)!
  }

  const paired = (traced: Traced): Traced => {
    const [unpaired, link] = [byLink(messages), linkOf(traced)]
    const open = new Map<string, Array<Traced>>()
    for (const each of unpaired.get(link) ?? []) {
      const { body, dest, src } = each.message
      const candidates = open.get(`${dest} ${JSON.stringify(body.in_reply_to)}`)
      if (candidates !== undefined) {
        const request = answeredBy(each, candidates)
        requests.set(each, request)
        append(replies, request, each)
      } else if (body.msg_id !== undefined && each.received !== undefined) {
        append(open, `${src} ${JSON.stringify(body.msg_id)}`, each)
      }
    }
    unpaired.delete(link)
    return traced
  }

  const repliesTo = (request: Traced) => replies.get(paired(request)) ?? []
  return { repliesTo, replyTo: (request) => repliesTo(request)[0], requestOf: (reply) => requests.get(paired(reply)) }
}
