/**
 * Chooses the events that explain a proof, and arranges them in rows. A small run shows all its events if they fit.
 * Any other run shows the events with the lowest `Rank`.
 */
import { maxOf } from "../data/Extremes.ts"
import { isClient } from "../record/isClient.ts"
import { bodyOf, isBetweenServers, type Traced } from "../record/Trace.ts"
import { isException } from "../data/Exceptions.ts"
import { type Event, haveSameLinks, upTo } from "./Events.ts"
import { contentKeyOf, keyOf, onLink, originsOf, type Run } from "./IndexedRun.ts"
import { chainTo } from "./Knowledge.ts"
import type { Proof } from "./Proof.ts"
import * as Reactions from "./Reactions.ts"
import * as Stores from "./Stores.ts"
import { aroundGap, lastCallBefore, openCallOf, quorumBefore } from "./Suspects.ts"
import type { Trail } from "./Trails.ts"

/** An event, the reply that shares its row, and the later rows that are folded into it. */
export interface Row {
  readonly event: Event
  readonly answer?: Event
  readonly repeats: ReadonlyArray<Row>
  /** Whether the folded rows are only of the same kind as this row, and differ in content. */
  readonly isLoose: boolean
}

/** What the rows have to show: the proof, the trails of its writes, the messages of its cause, and the `Suspects`. */
export interface Subject {
  readonly proof: Proof
  readonly trails: ReadonlyArray<Trail>
  readonly cited: ReadonlyArray<Traced>
  readonly suspects: ReadonlyArray<Traced>
  readonly repeated: ReadonlyArray<Traced>
  /** The addition that is shown in place of a suspect. */
  readonly example: Traced | undefined
}

/** How much an event matters to the proof. If there is no room for all rows, those with the lowest ranks are kept. */
const Rank = {
  /** Always shown: the pinned messages, and in a small run the requests and replies of clients. */
  essential: 0,
  /** Faults, including delays and duplicates in a small run, and the messages that decide where a value arrives. */
  important: 1,
  /** The other messages on the route of a write, and the messages that a pinned request caused. */
  near: 2,
  /** Other events that say something about the nodes involved, such as a changed variable or a missed retry. */
  context: 3,
  /** The messages of a small run on which their receiver neither changed a variable nor logged a line. */
  idle: 4,
  /** Never shown if rows have to be left out. */
  far: 5
} as const

/** Returns the rows, and the number of messages and faults before the last row that no row shows. */
export const choose = (run: Run, subject: Subject): { readonly rows: ReadonlyArray<Row>; readonly leftOut: number } => {
  const { answer, isProblem, isSmall, requests, wrong } = subject.proof
  const { messages, replyTo, requestOf } = run.trace
  const pinned = pinnedOf(run, subject)
  // Without a wrong message, a missing message may be the anomaly, so the rows go on to the end of the run.
  const isOpenEnded = pinned.size === 0 || (isProblem && wrong.length === 0 && (isSmall || requests.length > 0))
  const end = isOpenEnded ? run.journal.length - 1 : maxOf(Array.from(pinned, shownAt))
  const first = messages.find((each) => pinned.has(each))
  const isWhole = isSmall || isUntraceable(run, subject)
  const [since, sinceTime] = isWhole ? [-Infinity, -Infinity] : [first?.position ?? Infinity, first?.sent ?? Infinity]
  const before = messages.filter(
    (each) => each.position <= end && (!run.isSetup(each) || subject.cited.includes(run.trace.requestOf(each) ?? each))
  )
  const candidates = isSmall ? withoutNoise(run, before, pinned, end, answer !== undefined) : before

  const ways = waysOf(run, subject)
  const rankOf = ranking(run, subject, pinned, ways)
  const wanted = candidates.filter((each) => each.position >= since && rankOf({ traced: each }) < Rank.far)
  const all = upTo(run, end, new Set([...wanted, ...wanted.flatMap((each) => replyTo(each) ?? requestOf(each) ?? [])]))
  const isInForce = ({ fault }: Event) => fault?.periods.some(({ to = Infinity }) => to >= sinceTime)
  const events = all.filter((event) => event.order >= since || isInForce(event))

  const rank = ({ answer, event }: Row) => Math.min(rankOf(event), answer ? rankOf(answer) : Rank.far)
  const room = isSmall ? 30 : 15
  // A crash of a node that was sent a write may be why the write is gone.
  const nearest = isOpenEnded ? wanted : wanted.filter((each) => rankOf({ traced: each }) <= Rank.near)
  const concerned = new Set<string>([...requests, ...nearest].map(({ message }) => message.dest))
  /** Whether a fault is shown even if it dropped none of the messages that are shown. */
  const matters = ({ event }: Row) =>
    isSmall || (!isOfLinks(event) && (isWhole || event.fault!.nodes.some((node) => concerned.has(node))))
  const withoutIdle = (some: ReadonlyArray<Row>) => withoutIdleFaults(run, some, matters)
  const fits = (some: ReadonlyArray<Row>) => withoutIdle(some).length <= room
  const isRepeatable = (row: Row) =>
    (rank(row) > Rank.essential || (wrong.length === 0 && isBetweenServers(row.event.traced!))) &&
    changesIn(run, row).length === 0
  let rows = fold(run, join(run, events), isRepeatable)
  if (!isSmall || !fits(rows)) {
    rows = rows.filter((row) => rank(row) < Rank.far)
    const isIdle = (row: Row) => rank(row) > Rank.near && changesIn(run, row).length === 0
    const ranksAbove = (limit: number) => (row: Row) => rank(row) > limit
    for (const mayFold of [isIdle, ranksAbove(Rank.near), ranksAbove(Rank.essential)]) {
      rows = fits(rows) ? rows : fold(run, rows, mayFold, (row) => ways.get(row.event.traced!)?.trail)
    }
    const ranked = withoutIdle(rows).toSorted((left, right) => rank(left) - rank(right))
    const kept = new Set(ranked.filter((row, at) => rank(row) === Rank.essential || at < room))
    rows = rows.filter((row) => kept.has(row))
  }
  rows = withoutUnchangedCuts(withoutIdle(rows))

  const shown = new Set(rows.flatMap(eventsIn).map((event) => event.traced ?? event))
  const hidden = [...candidates, ...all.filter(({ fault }) => fault !== undefined)].filter((each) => !shown.has(each))
  return { rows, leftOut: hidden.length }
}

/** If changes of the cuts are left out, the next change that is shown may restore the cuts of the row before it. */
const withoutUnchangedCuts = (rows: ReadonlyArray<Row>): ReadonlyArray<Row> =>
  rows.filter(({ event }, at) => {
    const before = rows[at - 1]?.event
    return !(before && isOfLinks(event) && isOfLinks(before) && haveSameLinks(before.fault!, event.fault!))
  })

/** Whether a final read is wrong and the proof names no write, so that anything in the run may be the reason. */
const isUntraceable = (run: Run, { cited, proof: { answer, calls, writes } }: Subject): boolean =>
  answer !== undefined && writes.length + cited.length === 0 && calls.every(run.isFinal)

/** The messages that are always shown and never folded. */
const pinnedOf = (run: Run, { cited, proof, repeated, suspects, trails }: Subject): ReadonlySet<Traced> => {
  const requests = [...proof.requests, ...suspects.slice(0, 1), ...repeated.slice(0, 1)]
  const replies = requests.flatMap((each) => run.trace.replyTo(each) ?? [])
  const missed = proof.isSmall ? [] : Stores.missedWrites(run, proof)
  const lastCalls = proof.wrong.flatMap((each) => [...lastCallBefore(run, each), ...quorumBefore(run, each)])
  const failed = proof.blamed.filter(({ completion }) => completion?.type !== "ok").slice(0, 1)
  const open = failed.flatMap(run.requestsOf).flatMap((request) => openCallOf(run, request))
  const gaps = trails.slice(-1).flatMap((trail) => aroundGap(run, trail))
  return new Set([requests, replies, lastCalls, open, gaps, cited, missed, suspects, repeated].flat())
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
const isBare = (traced: Traced): boolean => Object.keys(bodyOf(traced).fields).length === 0

const isOfLinks = ({ fault }: Event): boolean => fault?.kind === "cut" || fault?.kind === "heal"

/** Leaves out final reads that the proof does not name, and requests and retransmissions that arrive too late. */
const withoutNoise = (
  run: Run,
  messages: ReadonlyArray<Traced>,
  pinned: ReadonlySet<Traced>,
  end: number,
  hasAnswer: boolean
) => {
  const isOtherFinal = (traced: Traced) => {
    const [origin, request] = [originsOf(run)[traced.message.id], run.trace.requestOf(traced) ?? traced]
    const isRead =
      isClient(request.message.src) || (!run.nodes.includes(request.message.dest) && bodyOf(request).type === "read")
    const isQuiet = Reactions.isQuiet(Reactions.of(run).at.get(request.receivedAt ?? -1))
    return hasAnswer && origin !== undefined && origin.sent >= run.finalTime && !pinned.has(origin) && isRead && isQuiet
  }
  const hasArrived = ({ receivedAt = Infinity }: Traced) => receivedAt <= end
  const delivered = new Set(messages.filter(hasArrived).map(keyOf))
  const isSpare = (traced: Traced) =>
    !hasArrived(traced) &&
    run.trace.fateOf(traced).kind !== "lost" &&
    (isBetweenServers(traced) ? delivered.has(keyOf(traced)) : isClient(traced.message.src))
  return messages.filter((each) => pinned.has(each) || !(isOtherFinal(each) || isSpare(each)))
}

/** For each message that shows how a write spread: its rank, and its trail's index, or -1 if it is only context. */
type Ways = ReadonlyMap<Traced, { readonly rank: number; readonly trail: number }>

/**
 * Chooses the messages that show how a write spread: the first message on each link from the writer, and the messages
 * on the fastest routes. If the trail follows a value, it adds every message that carried the value to the answering
 * node, or towards a node that never received it. Otherwise it adds the last two messages of the trail that the
 * answering node received.
 */
const waysOf = (run: Run, { suspects, trails }: Subject): Ways => {
  const ways = new Map<Traced, { rank: number; trail: number }>()
  for (const [trail, followed] of trails.slice(-3).entries()) {
    const add = (rank: number, all: Iterable<Traced>, own = trail) =>
      [...all].forEach((each) => ways.set(each, { rank, trail: own }))
    const { answer, informed, request, value } = followed
    const [reader, carriers] = [answer.message.src, [...followed.carriers]]
    const [hasReached, incoming] = [informed.has(reader), carriers.filter(({ message }) => message.dest === reader)]
    if (value === undefined && suspects.length < 2) {
      const arrived = incoming.filter(({ receivedAt = Infinity }) => receivedAt < answer.position)
      add(Rank.context, arrived.filter(isBetweenServers).slice(-2), -1)
    }
    // The next message that the link delivered after a loss shows that the sender could have sent the value again.
    const last = value && !hasReached ? incoming.at(-1) : undefined
    const next =
      last &&
      onLink(run, last.message.src, reader).find((each) => each.position > last.position && each.received !== undefined)
    add(Rank.context, next ? [next] : [], -1)
    const own = carriers.filter(({ message }) => message.src === request.message.dest)
    add(Rank.near, new Map(own.toReversed().map((each) => [each.message.dest, each])).values())
    add(Rank.near, value && !hasReached ? informed.values() : chainTo(followed, reader))
    const ends = carriers.filter(({ message: { dest } }) => value && (dest === reader || !informed.has(dest)))
    add(
      Rank.important,
      ends.flatMap((each) => chainTo(followed, each.message.src).concat(each))
    )
  }
  return ways
}

/** Returns a function that gives each event its `Rank`. */
const ranking = (run: Run, { proof: { isSmall } }: Subject, pinned: ReadonlySet<Traced>, ways: Ways) => {
  const concerned = new Set<string>([...pinned].flatMap(({ message: { dest, src } }) => (isClient(src) ? dest : [])))
  return (event: Partial<Event>): number => {
    const { fault, node = "", reaction, traced } = event
    if (traced === undefined) {
      const isTelling = reaction?.changes.length || reaction?.logged.some(isException)
      return fault ? Rank.important : isSmall || (concerned.has(node) && isTelling) ? Rank.context : Rank.far
    }
    const { dest, id, src } = traced.message
    const origin = originsOf(run)[id]
    if (pinned.has(traced) || (isSmall && !isBetweenServers(traced) && (origin ?? traced).sent < run.finalTime)) {
      return Rank.essential
    }
    if (isSmall && (event.delay !== undefined || (event.isArrival && event.order !== traced.receivedAt))) {
      return Rank.important
    }
    const follows = origin !== undefined && pinned.has(origin) && (concerned.has(src) || concerned.has(dest))
    const inSmallRun = Reactions.isQuiet(reaction) ? Rank.idle : Rank.context
    const otherwise = follows ? Rank.near : isSmall ? inSmallRun : Rank.far
    return Math.min(ways.get(traced)?.rank ?? Rank.far, otherwise)
  }
}

/** Puts a reply in the row of its request, if that keeps the order of everything that happened at both nodes. */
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

/**
 * Folds each row into the first identical row. With `trailOf`, it is enough that the rows are alike (see `signature`)
 * and on the same trail. The trail must match, or the row of a missing value could hide the messages of other values.
 * Two rows are never folded together if their node crashed between them.
 */
const fold = (
  run: Run,
  rows: ReadonlyArray<Row>,
  mayFold: (row: Row) => boolean,
  trailOf?: (row: Row) => number | undefined
): ReadonlyArray<Row> => {
  const isExact = trailOf === undefined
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
        ? `${crashes.get(node)} ${trailOf?.(row)} ${signature(run, row, isExact)}`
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
 * The key by which rows are folded. Rows are alike if their messages agree in sender, receiver, type and fate, and in
 * the types of their replies. They are identical (`isExact`) if the messages also agree in content and origin.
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
        isExact && contentKeyOf(traced),
        [traced, run.trace.replyTo(traced) ?? traced].map(kindOf),
        isArrival ? order === traced.receivedAt : run.trace.fateOf(traced).kind,
        Stores.newerThan(run, traced) !== undefined
      ]
    ])
  )

const kindOf = (traced: Traced): number | string => {
  const { error, type } = bodyOf(traced)
  return error?.code ?? type
}

/**
 * Keeps the faults that dropped a message which is shown, and up to `maxFaults` faults for which `matters` holds. The
 * limit leaves room for messages. The earliest and the latest faults are kept, as they are the most likely causes.
 */
const withoutIdleFaults = (run: Run, rows: ReadonlyArray<Row>, matters: (row: Row) => boolean): ReadonlyArray<Row> => {
  const culprits = culpritsOf(run, rows)
  const faults = rows.filter((row) => row.event.fault !== undefined && matters(row))
  const kept = new Set(faults.length > maxFaults ? [...faults.slice(0, maxFaults - 2), ...faults.slice(-2)] : faults)
  return rows.filter(
    (row) => kept.has(row) || (row.event.fault?.periods.some(({ from }) => culprits.has(from)) ?? true)
  )
}

const maxFaults = 8

/** The start times of the faults that dropped a message of these rows. */
export const culpritsOf = ({ trace }: Run, rows: ReadonlyArray<Row>): ReadonlySet<number> => {
  const fates = rows.flatMap(ownEvents).flatMap(({ traced }) => (traced ? trace.fateOf(traced) : []))
  return new Set(fates.flatMap((fate) => (fate.kind === "lost" && fate.fault ? fate.fault.from : [])))
}
