/**
 * Chooses the events that explain a proof, and arranges them in rows. A small run shows all its events if they fit.
 * Any other run shows those nearest to the proof.
 *
 * Bodies of messages between nodes are only compared as a whole, so the choice does not depend on their form.
 */
import { Function } from "effect"
import { maxOf } from "../data/Extremes.ts"
import { isClient } from "../record/isClient.ts"
import { contentOf, isBetweenServers, type Traced } from "../record/Trace.ts"
import { type Event, upTo } from "./Events.ts"
import type { Run } from "./IndexedRun.ts"
import { chainTo, type Reach } from "./Knowledge.ts"
import type { Proof } from "./Proof.ts"
import * as Reactions from "./Reactions.ts"
import * as Stores from "./Stores.ts"
import { fieldsOf } from "./Values.ts"

/** An event, the reply that shares its row, and the later rows that are folded into it. */
export interface Row {
  readonly event: Event
  readonly answer?: Event
  readonly repeats: ReadonlyArray<Row>
  /** Whether the repeats are only of the same kind, and differ in content. */
  readonly isLoose: boolean
}

/** What the rows have to show: the proof, how far its writes reached, and the messages of its cause. */
export interface Subject {
  readonly proof: Proof
  readonly reaches: ReadonlyArray<Reach>
  readonly cited: ReadonlyArray<Traced>
}

/** The rows, and the number of messages and faults up to the last row that they leave out. */
export const choose = (run: Run, subject: Subject): { readonly rows: ReadonlyArray<Row>; readonly leftOut: number } => {
  const { answer, isSmall, wrong } = subject.proof
  const { messages, replyTo } = run.trace
  const pinned = pinnedOf(run, subject)
  // Without a wrong message, the absence of one may be the anomaly, up to the end of the run.
  const isOpenEnded = pinned.size === 0 || (isSmall && wrong.length === 0)
  const end = isOpenEnded ? run.journal.length - 1 : maxOf(Array.from(pinned, shownAt))
  const first = messages.find((each) => pinned.has(each))
  const [since, sinceTime] = isSmall ? [-Infinity, -Infinity] : [first?.position ?? Infinity, first?.sent ?? Infinity]
  const before = messages.filter((each) => each.position <= end && !run.isSetup(each))
  const candidates = isSmall ? withoutNoise(run, before, pinned, end, answer !== undefined) : before

  const rankOf = ranking(run, subject, pinned)
  const wanted = candidates.filter((each) => each.position >= since && rankOf({ traced: each }) < far)
  const all = upTo(run, end, new Set([...wanted, ...wanted.flatMap((each) => replyTo(each) ?? [])]))
  const isInForce = ({ fault }: Event) => fault?.periods.some(({ to = Infinity }) => to >= sinceTime)
  const events = all.filter((event) => event.order >= since || isInForce(event))

  const rank = ({ answer, event }: Row) => Math.min(rankOf(event), answer ? rankOf(answer) : far)
  const room = isSmall ? 30 : 15
  const fits = (some: ReadonlyArray<Row>) => withoutIdleCuts(run, some, isSmall).length <= room
  let rows = fold(run, join(run, events), true, (row) => rank(row) > 0 && changesIn(run, row).length === 0)
  if (!isSmall || !fits(rows)) {
    rows = rows.filter((row) => rank(row) < far)
    const isIdle = (row: Row) => rank(row) > 2 && changesIn(run, row).length === 0
    for (const mayFold of [isIdle, (row: Row) => rank(row) > 2, (row: Row) => rank(row) > 0]) {
      rows = fits(rows) ? rows : fold(run, rows, false, mayFold)
    }
    // Faults must leave room for messages. The first and the last of them are the most likely to matter.
    const faults = rows.filter(({ event }) => event.fault !== undefined && !isOfLinks(event))
    const ranked = withoutIdleCuts(run, rows, isSmall)
      .filter((row) => isSmall || !faults.slice(4, -2).includes(row))
      .toSorted((left, right) => rank(left) - rank(right))
    const kept = new Set(ranked.filter((row, at) => rank(row) === 0 || at < room))
    rows = rows.filter((row) => kept.has(row))
  }
  rows = withoutIdleCuts(run, rows, isSmall)

  const shown = new Set(rows.flatMap(eventsIn).map((event) => event.traced ?? event))
  const hidden = [...candidates, ...all.filter(({ fault }) => fault !== undefined)].filter((each) => !shown.has(each))
  return { rows, leftOut: hidden.length }
}

/** The messages that are always shown. If no write can be followed, they include the last news before the answer. */
const pinnedOf = ({ trace }: Run, { cited, proof, reaches }: Subject): ReadonlySet<Traced> => {
  const { answer, isSmall, requests } = proof
  const isNews = (each: Traced) =>
    each.message.dest === answer!.message.src &&
    isBetweenServers(each) &&
    (each.receivedAt ?? Infinity) < answer!.position
  const news = answer === undefined || isSmall || reaches.length + cited.length > 0 ? [] : trace.messages.filter(isNews)
  return new Set([...requests, ...requests.flatMap((each) => trace.replyTo(each) ?? []), ...cited, ...news.slice(-3)])
}

const shownAt = (each: Traced): number =>
  isClient(each.message.dest) ? each.position : (each.receivedAt ?? each.position)

/** The events of a row, including those that are folded into it. */
export const eventsIn = (row: Row): ReadonlyArray<Event> => [row, ...row.repeats].flatMap(ownEvents)

export const ownEvents = ({ answer, event }: Row): ReadonlyArray<Event> => (answer ? [event, answer] : [event])

/** The variables and the keys of stores that change in a row. */
export const changesIn = (run: Run, row: Row) =>
  ownEvents(row).flatMap(({ order, reaction, traced }) =>
    (reaction?.changes ?? []).concat(traced?.receivedAt === order ? Stores.changesBy(run, traced) : [])
  )

/** Whether a message has no field besides its type and ids. */
export const isBare = ({ message }: Traced): boolean => fieldsOf(message.body).length === 0

const isOfLinks = ({ fault }: Partial<Event>): boolean => fault?.kind === "cut" || fault?.kind === "heal"

/**
 * The request of a client from which each message follows, by the id of the message. A message is taken to follow from
 * what its sender had just received. That may be wrong, so it only chooses rows, and no sentence rests on it.
 */
const originsOf = Function.memoize(({ journal, trace }: Run): ReadonlyArray<Traced | undefined> => {
  const origins: Array<Traced | undefined> = []
  const latest = new Map<string, (typeof journal)[number]>()
  for (const entry of journal) {
    const { dest, id, src } = entry.message
    const last = latest.get(src)
    if (entry.event === "recv") {
      latest.set(dest, entry)
    } else if (isClient(src) || isClient(dest)) {
      origins[id] = isClient(src) ? trace.byId(id) : trace.requestOf(trace.byId(id)!)
    } else {
      origins[id] =
        last !== undefined && entry.timeNanos - last.timeNanos <= 20e6 ? origins[last.message.id] : undefined
    }
  }
  return origins
})

/** Leaves out the final reads that the proof does not name, and late copies of messages that have arrived. */
const withoutNoise = (
  run: Run,
  messages: ReadonlyArray<Traced>,
  pinned: ReadonlySet<Traced>,
  end: number,
  hasAnswer: boolean
) => {
  const finalTime = hasAnswer
    ? (run.calls.find(({ invocation }) => invocation.final)?.invocation.time ?? Infinity)
    : Infinity
  const isOtherFinal = (traced: Traced) => {
    const [origin, request] = [originsOf(run)[traced.message.id], run.trace.requestOf(traced) ?? traced]
    const isRead =
      isClient(request.message.src) ||
      (!run.nodes.includes(request.message.dest) && request.message.body.type === "read")
    const isQuiet = Reactions.isQuiet(Reactions.of(run).at.get(request.receivedAt ?? -1))
    return origin !== undefined && origin.sent >= finalTime && !pinned.has(origin) && isRead && isQuiet
  }
  const hasArrived = ({ receivedAt = Infinity }: Traced) => receivedAt <= end
  const delivered = new Set(messages.filter(hasArrived).map(keyOf))
  const isSpare = (traced: Traced) =>
    isBetweenServers(traced) &&
    !hasArrived(traced) &&
    run.trace.fateOf(traced).kind !== "lost" &&
    delivered.has(keyOf(traced))
  return messages.filter((each) => pinned.has(each) || !(isOtherFinal(each) || isSpare(each)))
}

const keyOf = (traced: Traced) => `${traced.message.src} ${traced.message.dest} ${contentOf(traced)}`

/** The rank of events that are too far from the proof to be shown if there is no room for all. */
const far = 9

/** How near to the proof an event is, from 0 for those that are always shown. */
const ranking = (run: Run, { proof, reaches }: Subject, pinned: ReadonlySet<Traced>) => {
  const { isSmall, requests } = proof
  const concerned = new Set<string>(requests.map(({ message }) => message.dest))
  const reader = proof.answer?.message.src ?? requests.at(-1)?.message.dest ?? ""
  const finalTime = run.calls.find(({ invocation }) => invocation.final)?.invocation.time ?? Infinity
  // The fastest way to the reader, and on each link from the writer the first message that arrived and that did not.
  const ways = new Set(
    reaches.slice(-3).flatMap((reach) => {
      const own = [...reach.carriers].filter(({ message }) => message.src === reach.request.message.dest)
      const firsts = Map.groupBy(own, ({ message, received }) => `${message.dest} ${received === undefined}`)
      return chainTo(reach, reader).concat(Array.from(firsts.values(), ([first]) => first!))
    })
  )
  return (event: Partial<Event>): number => {
    const { fault, node = "", reaction, traced } = event
    if (traced === undefined) {
      const nodes = fault?.nodes ?? [node]
      const isNear = isSmall || isOfLinks(event) || nodes.length === 0 || nodes.some((each) => concerned.has(each))
      return !isNear ? far : fault ? 1 : 3
    }
    const { dest, id, src } = traced.message
    const origin = originsOf(run)[id]
    if (pinned.has(traced) || (isSmall && !isBetweenServers(traced) && (origin ?? traced).sent < finalTime)) {
      return 0
    }
    if (isSmall && (event.delay !== undefined || (event.isArrival && event.order !== traced.receivedAt))) {
      return 1
    }
    if (
      ways.has(traced) ||
      (origin !== undefined && pinned.has(origin) && (concerned.has(src) || concerned.has(dest)))
    ) {
      return 2
    }
    const isNews = dest === reader && reaches.some(({ carriers }) => carriers.has(traced))
    return isNews || (isSmall && !Reactions.isQuiet(reaction)) ? 3 : isSmall ? 4 : far
  }
}

/** Puts a reply in the row of its request, if that keeps the order of everything that happened at both ends. */
const join = (run: Run, events: ReadonlyArray<Event>): ReadonlyArray<Row> => {
  const rows: Array<Row> = []
  const open = new Map<Traced | undefined, number>()
  /** For each node, the order of the last row that changed it. */
  const touched = new Map<string, number>()
  for (const event of events) {
    const { fault, isArrival, node, order, time, traced } = event
    const request = traced && run.trace.requestOf(traced)
    const asked = rows[open.get(request) ?? -1]?.event
    const isToClient = traced !== undefined && isClient(traced.message.dest)
    const isUntouched = (name: string) => (touched.get(name) ?? -1) <= asked!.order
    const next = run.journal[order + 1]
    const isIdle =
      isArrival === true &&
      isBare(traced!) &&
      Reactions.isQuiet(event.reaction) &&
      !(next?.event === "send" && next.message.src === node)
    const joins =
      asked !== undefined &&
      (traced!.sent === asked.time || isUntouched(traced!.message.src)) &&
      (isToClient
        ? time - asked.time < 50e6 && isUntouched(node)
        : !isArrival || ((isIdle || isUntouched(node)) && time - asked.time < 250e6))
    if (joins) {
      rows[open.get(request)!] = { event: asked, answer: event, repeats: [], isLoose: false }
      open.delete(request)
    } else {
      rows.push({ event, repeats: [], isLoose: false })
      if (traced?.receivedAt === order) {
        open.set(traced, rows.length - 1)
      }
    }
    const hasEffect = traced === undefined || (joins ? isArrival && !isIdle : isArrival || isToClient)
    for (const name of hasEffect ? (fault?.kind === "crash" ? fault.nodes : [node]) : []) {
      touched.set(name, order)
    }
  }
  return rows
}

/** Folds each row into the first row like it. No fold reaches across a crash of its node. */
const fold = (
  run: Run,
  rows: ReadonlyArray<Row>,
  isExact: boolean,
  mayFold: (row: Row) => boolean
): ReadonlyArray<Row> => {
  const groups: Array<Array<Row>> = []
  const byKey = new Map<string, Array<Row>>()
  const crashes = new Map<string, number>()
  for (const row of rows) {
    const { fault, node, order } = row.event
    for (const name of fault?.kind === "crash" ? fault.nodes : []) {
      crashes.set(name, order)
    }
    const key =
      fault === undefined && (isExact || mayFold(row))
        ? `${crashes.get(node)} ${signature(run, row, isExact)}`
        : undefined
    const group = key !== undefined && mayFold(row) ? byKey.get(key) : undefined
    if (group === undefined) {
      groups.push([row])
      byKey.set(key ?? "", groups.at(-1)!)
    } else {
      group.push(row)
    }
  }
  return groups.map((group): Row => {
    const [first, ...later] = group as [Row, ...Array<Row>]
    const differs = (row: Row) => row.isLoose || (!isExact && signature(run, row, true) !== signature(run, first, true))
    const repeats = first.repeats
      .concat(
        later,
        later.flatMap((row) => row.repeats)
      )
      .map((row) => Object.assign({}, row, { repeats: [] }))
    return Object.assign({}, first, { repeats, isLoose: first.isLoose || later.some(differs) })
  })
}

/** Rows are alike if their messages have the same ends, types and fates, and the same if all else is equal too. */
const signature = (run: Run, row: Row, isExact: boolean): string =>
  JSON.stringify(
    ownEvents(row).map(({ delay, isArrival, node, order, reaction, traced }) => [
      node,
      delay,
      isExact && [changesIn(run, row).map(({ text }) => text), reaction?.logged],
      traced && [
        [traced.message.src, traced.message.dest].map((end) => (isClient(end) ? "client" : end)),
        isExact ? contentOf(traced) : traced.message.body.type,
        isArrival ? order === traced.receivedAt : run.trace.fateOf(traced).kind,
        Stores.newerThan(run, traced) !== undefined
      ]
    ])
  )

/** A large run shows a cut only if it lost a message that is shown. */
const withoutIdleCuts = ({ trace }: Run, rows: ReadonlyArray<Row>, isSmall: boolean): ReadonlyArray<Row> => {
  const fates = rows.flatMap(ownEvents).flatMap(({ traced }) => (traced ? trace.fateOf(traced) : []))
  const culprits = new Set(fates.map((fate) => fate.kind === "lost" && fate.fault?.from))
  return rows.filter(
    ({ event }) => isSmall || !isOfLinks(event) || event.fault!.periods.some(({ from }) => culprits.has(from))
  )
}
