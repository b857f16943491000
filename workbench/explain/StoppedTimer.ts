/**
 * Finds a node whose background work ended with an error. A trace does not show timers. But a node that sends a message
 * although nothing has arrived and no request is open can only have been woken by a timer.
 */
import { maxOf } from "../data/Extremes.ts"
import { firstWhere } from "../data/Sorted.ts"
import { isStandstill } from "../record/FaultsInForce.ts"
import { isClient } from "../record/isClient.ts"
import { arrival } from "../record/Replies.ts"
import { bodyOf, type Traced } from "../record/Trace.ts"
import { endOf, type Reason, type Run, sentOf } from "./IndexedRun.ts"
import type { Proof } from "./Proof.ts"

/** The node whose timer stopped first, before the wrong answer. Any node counts, since the others may depend on it. */
export const find = (run: Run, { blamed }: Proof): Reason | undefined => {
  const [first] = Array.from(lastWakings(run).values())
    .flatMap((waking) => stopAfter(run, waking) ?? [])
    .filter(({ answer }) => blamed.some((call) => arrival(answer) < endOf(call)))
    .toSorted((left, right) => left.answer.position - right.answer.position)
  if (first === undefined) {
    return undefined
  }
  const { answer, asked, rest } = first
  const facts = { ...sentOf(asked), error: sentOf(answer).body, at: arrival(answer), rest }
  return { cause: { kind: "stopped-timer", ...facts }, messages: [asked, answer] }
}

/** The nanoseconds after an arrival within which a node's messages count as its reaction. */
const reaction = 25e6

/** A message of a timer, and the nanoseconds since the node's previous such message or its start. */
interface Waking {
  readonly traced: Traced
  readonly pause: number
}

/** For each node, the last message to a server that was no reaction to an arrival. */
const lastWakings = ({ journal, nodes, trace }: Run): ReadonlyMap<string, Waking> => {
  const wakings = new Map<string, Waking>()
  const times = new Map(nodes.map((node) => [node, { arrived: Number.NaN, woke: Number.NaN }]))
  for (const { event, message, timeNanos } of journal) {
    const own = times.get(event === "recv" ? message.dest : message.src)
    if (own !== undefined && event === "recv") {
      own.arrived = timeNanos
      own.woke = Number.isNaN(own.woke) ? timeNanos : own.woke
    } else if (own !== undefined && event === "send" && !isClient(message.dest)) {
      if (timeNanos - Math.max(own.arrived, own.woke) > reaction) {
        wakings.set(message.src, { traced: trace.byId(message.id)!, pause: timeNanos - own.woke })
        own.woke = timeNanos
      }
    }
  }
  return wakings
}

/** The last request of a timer's last round with its error, if the timer could have run again and stayed silent. */
const stopAfter = (run: Run, { pause, traced: first }: Waking) => {
  const { journal, originNanos, periods, trace } = run
  const node = first.message.src
  const sent = trace.messages.filter(({ message, position }) => message.src === node && position >= first.position)
  const last = endOfRound(run, sent)
  if (last === undefined || bodyOf(last.answer).error === undefined) {
    return undefined
  }
  const [failedAt, end] = [arrival(last.answer), journal.at(-1)!.timeNanos - originNanos]
  const busy = handling(run, node).filter(({ to }) => to >= first.sent)
  // Any later request may come from the timer, unless it is sent for a client.
  const isForClient = ({ sent }: Traced) => (busy[firstWhere(busy, ({ to }) => to >= sent)]?.from ?? Infinity) <= sent
  const isSilent = sent.every(
    (each) => each.position <= last.asked.position || bodyOf(each).inReplyTo !== undefined || isForClient(each)
  )
  const idle = [...busy, { from: end }].map(({ from }, at) => from - (busy[at - 1]?.to ?? failedAt))
  const wasDown = periods.some(
    (period) => isStandstill(period) && period.nodes.includes(node) && (period.to ?? Infinity) > first.sent
  )
  return isSilent && !wasDown && idle[0]! >= 0 && maxOf(idle) >= Math.max(minIdle, 2 * pause)
    ? { ...last, rest: end - failedAt }
    : undefined
}

/** How many nanoseconds an idle node must stay silent before its timer counts as stopped, besides two of its pauses. */
const minIdle = 1e9

/** The last exchange of the requests that follow one another from the first on. Undefined if one has no reply. */
const endOfRound = ({ trace }: Run, sent: ReadonlyArray<Traced>) => {
  let last: { readonly asked: Traced; readonly answer: Traced } | undefined
  for (const asked of sent) {
    if (last !== undefined && asked.sent > arrival(last.answer) + reaction) {
      break
    }
    const answer = trace.replyTo(asked)
    if (answer?.received === undefined) {
      return undefined
    }
    last = { asked, answer }
  }
  return last
}

/** The times in which a node handled requests of clients, or had just done so, in order and without overlaps. */
const handling = ({ trace }: Run, node: string): ReadonlyArray<{ readonly from: number; readonly to: number }> => {
  const spans: Array<{ readonly from: number; to: number }> = []
  for (const request of trace.messages) {
    const { message, received: from } = request
    if (message.dest === node && isClient(message.src) && from !== undefined) {
      const [to, last] = [(trace.replyTo(request)?.sent ?? Infinity) + reaction, spans.at(-1)]
      if (last !== undefined && from <= last.to) {
        last.to = Math.max(last.to, to)
      } else {
        spans.push({ from, to })
      }
    }
  }
  return spans
}
