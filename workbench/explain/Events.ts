/** The events of a run in the order in which they took effect: messages, faults, and what nodes did on their own. */
import { Predicate } from "effect"
import { list } from "../data/list.ts"
import { firstWhere } from "../data/Sorted.ts"
import { inWords, isOutage, linksOf, type Period } from "../record/FaultsInForce.ts"
import { isClient } from "../record/isClient.ts"
import type { Traced } from "../record/Trace.ts"
import { matcher } from "../world/faults/ChosenMessages.ts"
import type { ClockSetting } from "../world/time/VirtualTime.ts"
import type { FaultEvent } from "./Explanation.ts"
import type { Run } from "./IndexedRun.ts"
import * as Reactions from "./Reactions.ts"

/**
 * Something that happened in a run.
 * - `order`: the event's position in the journal, or a fraction if it happened between two entries.
 * - `node`: the node at which the event took effect; empty for a fault.
 */
export interface Event {
  readonly order: number
  readonly time: number
  readonly node: string
  readonly traced?: Traced
  /** Whether this is the arrival of `traced`. For a message to a client or an undelivered one, it is the sending. */
  readonly isArrival?: boolean
  /** The latency in milliseconds that an intervention chose for the message. */
  readonly delay?: number | undefined
  readonly fault?: Fault
  readonly reaction?: Reactions.Reaction | undefined
}

/** A change of the faults in force, with the `periods` that begin or end at this moment. */
export interface Fault extends FaultEvent {
  readonly text: string
  readonly periods: ReadonlyArray<Period>
}

/** The events up to position `end` of the journal. Messages are included only if they are in `messages`. */
export const upTo = (run: Run, end: number, messages: ReadonlySet<Traced>): ReadonlyArray<Event> => {
  const { journal, originNanos, trace } = run
  const reactions = Reactions.of(run)
  const delays = delaysOf(run)
  const events: Array<Event> = []
  for (let order = 0; order <= end; order++) {
    const { event, message, timeNanos } = journal[order]!
    const traced = trace.byId(message.id)!
    const isWhenSent = isClient(message.dest) || (traced?.receivedAt ?? Infinity) > end
    const isArrival = event === "recv"
    if (messages.has(traced) && isArrival !== isWhenSent && !(isArrival && trace.crashAt(message.dest, order))) {
      const [time, node] = [Math.round(timeNanos - originNanos), isArrival ? message.dest : message.src]
      const delay = isArrival && order !== traced.receivedAt ? undefined : delays.get(traced)
      events.push({ order, time, node, traced, isArrival, delay, reaction: reactions.at.get(order) })
    }
  }
  const own = reactions.own.map((reaction): Event => ({
    order: reaction.position - 0.5,
    time: reaction.time,
    node: reaction.node,
    reaction
  }))
  const restarts = trace.restarts.map(({ message: { dest }, position, sent }): Event => {
    const periods = run.periods
      .filter((each) => isOutage(each) && each.nodes.includes(dest) && each.from <= sent)
      .slice(-1)
    const fault = { kind: "restart", nodes: [dest], links: [], text: `${dest} starts again`, periods } as const
    return { order: position, time: sent, node: dest, fault, reaction: reactions.at.get(position) }
  })
  const lossTimes = new Set([...messages].flatMap(({ received, sent }) => (received === undefined ? sent : [])))
  const faults = [...ofLinks(run), ...run.periods.flatMap(ofNodes)].map(([time, fault]): Event => {
    // A crash is ordered after all other events of its instant, and a healing after the losses of its instant.
    const isLast = fault.kind === "crash" || (fault.kind === "heal" && lossTimes.has(time))
    const next = firstWhere(journal, ({ timeNanos }) => Math.round(timeNanos - originNanos) >= time + Number(isLast))
    const restart =
      fault.kind === "crash" ? restarts.find((each) => each.time >= time && fault.nodes.includes(each.node)) : undefined
    return { order: Math.min(next, restart?.order ?? Infinity) - 0.5, time, node: "", fault }
  })
  return [...faults, ...restarts, ...own, ...events]
    .filter(({ order }) => order < end + 1)
    .toSorted((left, right) => left.order - right.order || left.time - right.time)
}

const delaysOf = ({ interventions = [], trace }: Run): ReadonlyMap<Traced, number | undefined> => {
  const match = matcher(interventions)
  return new Map(
    trace.messages.flatMap((traced) =>
      match(traced.message).flatMap((each) => (each.what === "delay" ? [[traced, each.millis] as const] : []))
    )
  )
}

type Timed = readonly [time: number, fault: Fault]

/**
 * The changes of the cut links. The history records a change as a healing and a new cut, which become one event. If the
 * same links are cut afterwards, nothing has changed, and the periods belong to the previous event.
 */
const ofLinks = ({ nodes, periods }: Run): ReadonlyArray<Timed> => {
  const cuts = periods.filter(({ effect, from, to }) => effect === "isolated" && from !== to)
  const times = new Set(cuts.flatMap(({ from, to }) => (to === undefined ? [from] : [from, to])))
  const changes: Array<Timed> = []
  for (const time of [...times].toSorted((left, right) => left - right)) {
    const changed = cuts.filter(({ from, to }) => from === time || to === time)
    const now = cuts.filter(({ from, to = Infinity }) => from <= time && time < to)
    const said = [...new Set(now.map((period) => present(inWords(period, new Set(nodes)).description)))].join("; ")
    const isNew = changed.every(({ from }) => from === time)
    const text = now.length === 0 ? "the network heals" : isNew ? said : `the cuts change: now ${said}`
    const [links, struck] = [now.flatMap(linksOf), [...new Set(changed.flatMap((period) => period.nodes))]]
    const [since, last] = changes.at(-1) ?? []
    if (last !== undefined && haveSameLinks(last, { links })) {
      changes.splice(-1, 1, [since!, { ...last, periods: [...last.periods, ...changed] }])
    } else {
      changes.push([time, { kind: now.length === 0 ? "heal" : "cut", nodes: struck, links, text, periods: changed }])
    }
  }
  return changes
}

export const haveSameLinks = (one: Pick<Fault, "links">, other: Pick<Fault, "links">): boolean =>
  namesOf(one.links) === namesOf(other.links)

const namesOf = (links: Fault["links"]): string => [...new Set(links.map(String))].toSorted().join(" ")

/** The beginning and the end of a fault other than a cut. The loss of one message is shown with that message. */
const ofNodes = (period: Period): ReadonlyArray<Timed> => {
  const { effect, from, nodes, struck, struckAt, to } = period
  const at = (time: number, text: string, kind: Fault["kind"] = "other"): Timed => [
    time,
    { kind, nodes, links: [], text, periods: [period] }
  ]
  const they = (one: string, many: string) => `${list(nodes)} ${nodes.length > 1 ? many : one}`
  if (isOutage(period)) {
    const text = effect === "crashed" ? they("crashes", "crash") : they("is told to stop", "are told to stop")
    return [at(struckAt, text, "crash")]
  }
  if (effect === "isolated" || effect === "lost") {
    return []
  }
  const clocks = effect === "skewed" ? (struck as readonly [unknown, unknown])[1] : undefined
  const text = Predicate.isObject(clocks)
    ? Object.entries(clocks)
        .map(([node, clock]) => clockText(node, clock as ClockSetting))
        .join("; ")
    : present(inWords(period, new Set(nodes)).description)
  const over =
    effect === "paused"
      ? they("resumes", "resume")
      : clocks
        ? they("has the right time again", "have the right time again")
        : `no longer: ${text}`
  return [at(from, text), ...(to === undefined ? [] : [at(to, over)])]
}

const clockText = (node: string, { aheadMillis, driftPpm }: ClockSetting): string =>
  `the clock of ${node} is ${Number(Math.abs(aheadMillis).toFixed(1))} ms ${aheadMillis < 0 ? "behind" : "ahead"}` +
  (driftPpm === 0
    ? ""
    : ` and runs ${Number((Math.abs(driftPpm) / 1e4).toPrecision(2))} % ${driftPpm < 0 ? "slow" : "fast"}`)

const present = (text: string): string =>
  text
    .replaceAll(/\bwas\b/g, "is")
    .replaceAll(/\bwere\b/g, "are")
    .replaceAll(/\barrived\b/g, "arrive")
