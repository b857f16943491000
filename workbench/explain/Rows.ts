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
  const { answer, isProblem, isSmall, requests, wrong } = subject.proof
  const { messages, replyTo, requestOf } = run.trace
  const pinned = pinnedOf(run, subject)
  // Without a wrong message, the absence of one may be the anomaly, up to the end of the run.
  const isOpenEnded = pinned.size === 0 || (isProblem && wrong.length === 0 && (isSmall || requests.length > 0))
  const end = isOpenEnded ? run.journal.length - 1 : maxOf(Array.from(pinned, shownAt))
  const first = messages.find((each) => pinned.has(each))
  const isWhole = isSmall || isUntraceable(subject)
  const [since, sinceTime] = isWhole ? [-Infinity, -Infinity] : [first?.position ?? Infinity, first?.sent ?? Infinity]
  const before = messages.filter((each) => each.position <= end && !run.isSetup(each))
  const candidates = isSmall ? withoutNoise(run, before, pinned, end, answer !== undefined) : before

  const rankOf = ranking(run, subject, pinned)
  const wanted = candidates.filter((each) => each.position >= since && rankOf({ traced: each }) < far)
  const all = upTo(run, end, new Set([...wanted, ...wanted.flatMap((each) => replyTo(each) ?? requestOf(each) ?? [])]))
  const isInForce = ({ fault }: Event) => fault?.periods.some(({ to = Infinity }) => to >= sinceTime)
  const events = all.filter((event) => event.order >= since || isInForce(event))

  const rank = ({ answer, event }: Row) => Math.min(rankOf(event), answer ? rankOf(answer) : far)
  const room = isSmall ? 30 : 15
  // A crash of a node that was sent a write may be why the write is gone.
  const nearest = isOpenEnded ? wanted : wanted.filter((each) => rankOf({ traced: each }) <= near)
  const concerned = new Set<string>([...requests, ...nearest].map(({ message }) => message.dest))
  /** Faults that are shown even if they lost no message that is shown. */
  const matters = ({ event }: Row) =>
    isSmall || (!isOfLinks(event) && (isWhole || event.fault!.nodes.some((node) => concerned.has(node))))
  const withoutIdle = (some: ReadonlyArray<Row>) => withoutIdleFaults(run, some, matters)
  const fits = (some: ReadonlyArray<Row>) => withoutIdle(some).length <= room
  const isRepeatable = (row: Row) =>
    (rank(row) > 0 || (wrong.length === 0 && isBetweenServers(row.event.traced!))) && changesIn(run, row).length === 0
  let rows = fold(run, join(run, events), true, isRepeatable)
  if (!isSmall || !fits(rows)) {
    rows = rows.filter((row) => rank(row) < far)
    const isIdle = (row: Row) => rank(row) > near && changesIn(run, row).length === 0
    for (const mayFold of [isIdle, (row: Row) => rank(row) > near, (row: Row) => rank(row) > 0]) {
      rows = fits(rows) ? rows : fold(run, rows, false, mayFold)
    }
    const ranked = withoutIdle(rows).toSorted((left, right) => rank(left) - rank(right))
    const kept = new Set(ranked.filter((row, at) => rank(row) === 0 || at < room))
    rows = rows.filter((row) => kept.has(row))
  }
  rows = withoutIdle(rows)

  const shown = new Set(rows.flatMap(eventsIn).map((event) => event.traced ?? event))
  const hidden = [...candidates, ...all.filter(({ fault }) => fault !== undefined)].filter((each) => !shown.has(each))
  return { rows, leftOut: hidden.length }
}

/** Whether a final read is wrong and the proof names no write, so that anything in the run may be the reason. */
const isUntraceable = ({ cited, proof: { answer, calls }, reaches }: Subject): boolean =>
  answer !== undefined && reaches.length + cited.length === 0 && calls.every(({ invocation }) => invocation.final)

/**
 * The messages that are always shown and never folded. If a large run has no write to follow, they include the first
 * message to the answering node that was lost, and the last messages that reached it.
 */
const pinnedOf = (run: Run, { cited, proof, reaches }: Subject): ReadonlySet<Traced> => {
  const { trace } = run
  const { answer, isSmall, requests } = proof
  const isNews = (each: Traced) =>
    each.message.dest === answer!.message.src && each.position < answer!.position && isBetweenServers(each)
  const news = answer === undefined || isSmall || reaches.length + cited.length > 0 ? [] : trace.messages.filter(isNews)
  const lost = news.find((each) => trace.fateOf(each).kind === "lost")
  const arrived = news.filter(({ receivedAt = Infinity }) => receivedAt < answer!.position).slice(-3)
  const replies = requests.flatMap((each) => trace.replyTo(each) ?? [])
  const missed = isSmall ? [] : Stores.missedWrites(run, proof)
  const lastCalls = proof.wrong.flatMap((each) => lastCallBefore(run, each))
  return new Set([...requests, ...replies, ...lastCalls, ...cited, ...missed, ...arrived, ...(lost ? [lost] : [])])
}

/** The reply that a node received just before it answered a client, with its request. The node probably acted on it. */
const lastCallBefore = ({ journal, trace }: Run, answer: Traced): ReadonlyArray<Traced> => {
  const last = journal
    .slice(trace.requestOf(answer)?.receivedAt ?? answer.position, answer.position)
    .findLast(({ event, message }) => event === "recv" && message.dest === answer.message.src)
  const reply = last && trace.byId(last.message.id)
  const request = reply && trace.requestOf(reply)
  return request === undefined ? [] : [request, reply!]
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

const isOfLinks = ({ fault }: Event): boolean => fault?.kind === "cut" || fault?.kind === "heal"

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

/** Leaves out the final reads that the proof does not name, and requests and copies that arrive too late to matter. */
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
    !hasArrived(traced) &&
    run.trace.fateOf(traced).kind !== "lost" &&
    (isBetweenServers(traced) ? delivered.has(keyOf(traced)) : isClient(traced.message.src))
  return messages.filter((each) => pinned.has(each) || !(isOtherFinal(each) || isSpare(each)))
}

const keyOf = (traced: Traced) => `${traced.message.src} ${traced.message.dest} ${contentOf(traced)}`

/** The rank of the messages on the way of a write, and of those that a request of the proof causes. */
const near = 2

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
      return fault ? 1 : isSmall || concerned.has(node) ? 3 : far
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
      return near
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

/**
 * Rows are alike if their messages agree in ends, kinds and fates, and in the kinds of their replies. They are the same
 * if they also agree in content and origin.
 */
const signature = (run: Run, row: Row, isExact: boolean): string =>
  JSON.stringify(
    ownEvents(row).map(({ delay, isArrival, node, order, reaction, traced }) => [
      node,
      delay,
      isExact && [changesIn(run, row).map(({ text }) => text), reaction?.logged],
      traced && [
        [traced.message.src, traced.message.dest].map((end) => (isClient(end) ? "client" : end)),
        isExact && isArrival && originsOf(run)[traced.message.id]?.position,
        isExact && contentOf(traced),
        [traced, run.trace.replyTo(traced) ?? traced].map(kindOf),
        isArrival ? order === traced.receivedAt : run.trace.fateOf(traced).kind,
        Stores.newerThan(run, traced) !== undefined
      ]
    ])
  )

const kindOf = ({ message: { body } }: Traced): unknown => (body.type === "error" ? body["code"] : body.type)

/**
 * Keeps the faults that lost a message which is shown, and the faults that matter anyway. These must leave room for
 * messages, and the first and the last of them are the most likely to be the reason.
 */
const withoutIdleFaults = (
  { trace }: Run,
  rows: ReadonlyArray<Row>,
  matters: (row: Row) => boolean
): ReadonlyArray<Row> => {
  const fates = rows.flatMap(ownEvents).flatMap(({ traced }) => (traced ? trace.fateOf(traced) : []))
  const culprits = new Set(fates.map((fate) => fate.kind === "lost" && fate.fault?.from))
  const faults = rows.filter((row) => row.event.fault !== undefined && matters(row))
  const kept = new Set(faults.length > maxFaults ? [...faults.slice(0, maxFaults - 2), ...faults.slice(-2)] : faults)
  return rows.filter(
    (row) => kept.has(row) || (row.event.fault?.periods.some(({ from }) => culprits.has(from)) ?? true)
  )
}

const maxFaults = 8
