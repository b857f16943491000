/**
 * The story of a run: the messages that led to a finding, in order and in sentences, on an axis on which only cause and
 * effect take room.
 *
 * It is derived from the evidence of the checker, and is plain data: the landing page has its stories from the build.
 */
import * as Finding from "../../engine/findings/Finding.ts"
import type { TurningPoint } from "../../runner/TurningPoint.ts"
import type { Evidence } from "../../engine/evidence/Evidence.ts"
import type { ValueLife } from "../../engine/evidence/ValueLife.ts"
import { list } from "../../engine/nemesis/FaultsInForce.ts"
import { errorText, type PageData } from "../report/PageData.ts"
import { duration } from "./Numbers.ts"
import * as Sentences from "./Sentences.ts"

/** What the messages of a step are to the story. Only `tells` and `told` spread a value. */
type Kind = "told" | "tells" | "lost" | "request" | "reply" | "lacks" | "has" | Change

/** A change of links or of a node, or the moment at which a run went wrong. */
type Change = "cut" | "heal" | "crash" | "restart" | "turn"

/** Times are units of the axis: a message that arrives takes one. */
interface Placed {
  readonly kind: Kind
  readonly from: number
  readonly to: number
  /** The number of its sentence, from 1. */
  readonly step: number
}

export interface Arrow extends Placed {
  readonly src: string
  readonly dest: string
  readonly isLost: boolean
  /** The value that it carries, if the story is about one. */
  readonly carries?: string
}

/** Links that are cut or healed, or a node that crashes or restarts: then the link is from the node to itself. */
export interface LinkChange extends Placed {
  readonly links: ReadonlyArray<readonly [string, string]>
}

export interface Step {
  readonly text: string
  readonly from: number
  readonly to: number
  /** Whether it is part of what went wrong. */
  readonly isBad: boolean
}

/** A part of the run in which nothing happened that matters. */
export interface Gap {
  readonly from: number
  readonly to: number
  readonly text: string
}

export interface Story {
  readonly nodes: ReadonlyArray<string>
  /** Stores that nodes asked. */
  readonly services: ReadonlyArray<string>
  /** The value whose way is told, as text; absent if the story is about whole operations. */
  readonly value?: string
  readonly arrows: ReadonlyArray<Arrow>
  readonly changes: ReadonlyArray<LinkChange>
  readonly steps: ReadonlyArray<Step>
  readonly gaps: ReadonlyArray<Gap>
  /** All links that were cut in the run, whether or not the story is about them. */
  readonly cuts: ReadonlyArray<Pick<LinkChange, "from" | "to" | "links">>
  /** When each node learned the value, unless it lacked the value in the end. */
  readonly since: { readonly [node: string]: number }
  readonly lacking: ReadonlyArray<string>
  readonly width: number
}

/** A message or a change of links before it has a place. */
type Event = Sentences.Event & { readonly kind: Kind }

/** The story of a proof. `isProblem`: its last answer is wrong. */
export const make = (data: PageData, evidence: Evidence, isProblem: boolean): Story => {
  const nodes = data.parties.slice(0, data.nodeCount)
  const { life } = evidence
  const key = keyOf(evidence)
  // A value that is written to a key belongs to a log or a register, whose stories are about requests.
  const isSpread = life !== undefined && life.key === undefined
  const lacking = isSpread ? lackingOf(data, life) : []
  const told = isSpread ? spread(data, evidence, life, lacking) : exchange(evidence, nodes, key, isProblem)
  const messages = told.map((event) => (crashAt(data, event) === undefined ? event : lost(event)))
  const changes = [...changesOf(data, messages), ...crashesOf(data, messages, holdersOf(evidence))]
  const events = [...changes, ...messages].toSorted((left, right) => left.at - right.at)
  const value = isSpread ? JSON.stringify(life.value) : undefined
  const asked = data.operations.f.includes("broadcast") ? "its numbers" : "the total"
  const subject = { nodes, lacking, value, key, asked, cuts: data.cuts, ...recordsOf(evidence) }
  const placed = place(events, subject)
  const whole = { ...placed, nodes, lacking, ...(value !== undefined && { value }) }
  const turn = data.summary.pinpoint
  if (value === undefined || turn?.verdict !== "stretch" || !turn.failure.about.includes(value)) {
    return whole
  }
  const later = place(sinceTurn(events, turn, nodes), subject)
  const known = Object.fromEntries(Object.keys(whole.since).map((node) => [node, 0]))
  return later.steps.length < whole.steps.length ? { ...whole, ...later, since: { ...known, ...later.since } } : whole
}

/**
 * The events since the run went wrong. If they do not show what happened then, a sentence that does comes first. All
 * events if there is none.
 */
const sinceTurn = (
  events: ReadonlyArray<Event>,
  { causes: [cause] = [], from, text, to }: TurningPoint,
  nodes: ReadonlyArray<string>
): ReadonlyArray<Event> => {
  const later = events.filter(({ at, took = 0 }) => (at + took) * 1e6 >= from)
  if (later.some(({ at }) => at * 1e6 <= to)) {
    return later
  }
  const sentence = text[1]
  if (cause === undefined || sentence === undefined) {
    return events
  }
  const node = ("fault" in cause ? cause.fault.nodes[0] : cause.transfer.message.dest) ?? nodes[0]!
  const body = { type: "", text: sentence }
  return [{ kind: "turn", at: from / 1e6, took: undefined, src: "", dest: "", body, links: [[node, node]] }, ...later]
}

/** The nodes that did not show the value when they were asked last, or else those that it never reached. */
const lackingOf = ({ finalReads }: PageData, { lacked, value }: ValueLife): ReadonlyArray<string> =>
  finalReads.length === 0
    ? lacked
    : finalReads.filter(({ values }) => !values.some((each) => each === value)).map(({ node }) => node)

const eventOf = (
  kind: Kind,
  { message, received, sent }: Evidence["messages"][number],
  transaction?: string
): Event => ({
  kind,
  ...(transaction !== undefined && { transaction }),
  // Rounded as the times of a page's messages are.
  at: Math.round(sent / 1000) / 1000,
  took: received === undefined ? undefined : Math.round((received - sent) / 1000) / 1000,
  src: message.src,
  dest: message.dest,
  body: message.body
})

/** How a value spread, and the question that showed who has it. Messages that told nobody anything new are left out. */
const spread = (
  data: PageData,
  { messages }: Evidence,
  life: ValueLife,
  lacking: ReadonlyArray<string>
): ReadonlyArray<Event> => {
  const told = messages.find(({ message: { body, src } }) => isClient(src) && body.type !== "read")
  const lost = messages.filter(
    ({ message: { dest, src }, received }) => received === undefined && !isClient(src) && !isClient(dest)
  )
  const since = new Map(life.had)
  const firstLost = [...Map.groupBy(lost, ({ message: { dest } }) => dest).values()]
    .map(([first]) => first!)
    .filter(({ message: { dest }, sent }) => sent < (since.get(dest) ?? Number.POSITIVE_INFINITY))
  const answers = messages.filter(({ message: { body } }) => body.type === "read_ok")
  const answer = answers.findLast(({ message: { src } }) => lacking.includes(src)) ?? answers.at(-1)
  const question = messages.findLast(
    ({ message: { body, dest } }) => body.type === "read" && dest === answer?.message.src
  )
  return [
    ...(told === undefined ? [] : [eventOf("told", told), ...replyTo(data, told)]),
    ...newsOf(data, life),
    ...firstLost.map((transfer) => eventOf("lost", transfer)),
    ...(question === undefined ? [] : [eventOf("request", question)]),
    ...(answer === undefined ? [] : [eventOf(lacking.includes(answer.message.src) ? "lacks" : "has", answer)])
  ]
}

/** The reply to a request. */
const replyTo = (
  { messages, parties }: PageData,
  { message: { dest, id, src } }: Evidence["messages"][number]
): ReadonlyArray<Event> => {
  const [from, to] = [parties.indexOf(dest), parties.indexOf(src)]
  const index = messages.id.findIndex(
    (each, index) => each > id && messages.src[index] === from && messages.dest[index] === to
  )
  if (index < 0) {
    return []
  }
  const reply = columnsOf("reply", messages, index, dest, src)
  const body = messages.body[index]!
  const text = errorText(body) ?? /"code":(\d+)/.exec(body)?.[1]
  return [body.includes('"type":"error"') && text !== undefined ? { ...reply, body: { type: "error", text } } : reply]
}

const columnsOf = (kind: Kind, messages: PageData["messages"], index: number, src: string, dest: string): Event => ({
  kind,
  at: messages.sent[index]! / 1000,
  took: messages.took[index]! < 0 ? undefined : messages.took[index]! / 1000,
  src,
  dest,
  body: { type: "" }
})

/** The messages that brought a value to each node that had not received it before, found by when they arrived. */
const newsOf = ({ messages, parties }: PageData, { had, value }: ValueLife): ReadonlyArray<Event> => {
  const since = new Map(had.map(([node, nanos]) => [node, nanos / 1000]))
  const text = JSON.stringify(value)
  const found = new Map<string, { readonly index: number; readonly isSure: boolean }>()
  for (const [index, sent] of messages.sent.entries()) {
    const [src, dest] = [parties[messages.src[index]!]!, parties[messages.dest[index]!]!]
    const arrived = sent + messages.took[index]!
    const [srcSince, destSince] = [since.get(src), since.get(dest)]
    // Both times are rounded to microseconds.
    if (srcSince !== undefined && srcSince <= sent + 1 && Math.abs(arrived - (destSince ?? Infinity)) <= 1) {
      const isSure = messages.body[index]!.split(/[^\w"-]+/).includes(text)
      if (found.get(dest)?.isSure !== true && (isSure || !found.has(dest))) {
        found.set(dest, { index, isSure })
      }
    }
  }
  const inOrder = [...found].toSorted(([, left], [, right]) => left.index - right.index)
  return inOrder.map(([dest, { index }]) => columnsOf("tells", messages, index, parties[messages.src[index]!]!, dest))
}

/** The records of a log that a proof is about, and what is wrong with its last answer in a sentence. */
const recordsOf = ({ finding, message, name, picture }: Evidence): Pick<Subject, "records" | "ending"> => {
  if (picture?.kind !== "log") {
    const [right] = finding?.kind === "final-read-unacceptable" && finding.expected.length === 1 ? finding.expected : []
    return name === "wrong-addition"
      ? { ending: `${message}` }
      : right === undefined || right[0] !== right[1]
        ? {}
        : { ending: `${right[0]} is right.` }
  }
  const about = picture.records.filter(({ isAbout }) => isAbout).map(({ offset }) => offset)
  const passed = about.filter(
    (offset) => name.includes("skip") && picture.polls.some((poll) => poll.passed.includes(offset))
  )
  const ending =
    name === "unseen"
      ? "No reader ever gets it."
      : passed.length > 0
        ? `It passes over offset ${list(passed)}.`
        : undefined
  return { records: new Set(picture.records.map(({ offset }) => offset)), ...(ending !== undefined && { ending }) }
}

/** The log or register that a proof is about. Requests of clients may be about several. */
const keyOf = (evidence: Evidence): string | undefined => {
  const { life, messages, picture } = evidence
  if (picture?.kind === "log") {
    return picture.key
  }
  const [step] = picture?.kind === "dependencies" ? picture.steps.filter(({ key }) => key !== undefined) : []
  const register = messages.some(isOfTransaction) ? (Finding.subject(evidence).key ?? step?.key) : undefined
  if (register !== undefined) {
    return register
  }
  const about = messages.map(({ message: { body } }) => body["key"] ?? Object.keys(body["offsets"] ?? {})[0])
  const key = life?.key ?? about.find((each) => each !== undefined)
  return key === undefined ? undefined : String(key)
}

/**
 * The last messages between servers that name a key, or all if they are not about keys. Of those that were sent again,
 * one is left: the first that arrived, or else the first.
 */
const betweenServers = (messages: Evidence["messages"], key: string | undefined): Evidence["messages"] => {
  const own = messages.filter(
    ({ message: { body, dest, src } }) =>
      !isClient(src) &&
      !isClient(dest) &&
      src !== dest &&
      (key === undefined || JSON.stringify(body).split(/\W+/).includes(key))
  )
  const alike = Map.groupBy(own, ({ message: { body, dest, src } }) =>
    JSON.stringify([src, dest, { ...body, msg_id: 0, in_reply_to: 0 }])
  )
  return [...alike.values()].map((each) => each.find(({ received }) => received) ?? each[0]!).slice(-mostBetween)
}

const isOfTransaction = ({ message: { body } }: Evidence["messages"][number]): boolean => body["txn"] !== undefined

/**
 * The requests and replies of a proof. Messages between nodes are shown if something went wrong: they may be the cause.
 */
const exchange = (
  evidence: Evidence,
  nodes: ReadonlyArray<string>,
  log: string | undefined,
  isProblem: boolean
): ReadonlyArray<Event> => {
  const { messages, name } = evidence
  const isOfCommits = name.includes("commit")
  const firstCommit = messages.findIndex(({ message: { body } }) => body.type === "commit_offsets")
  const lastList = messages.findLastIndex(({ message: { body } }) => body.type === "list_committed_offsets_ok")
  const about = messages.filter(({ message: { body } }, index) => {
    const logs = body["offsets"] ?? body["msgs"]
    const isOfLog = log === undefined || typeof logs !== "object" || logs === null || Object.hasOwn(logs, log)
    // Clients commit what they have polled, and poll again after they have asked for commits.
    const isBetween = index >= firstCommit && (index <= lastList || lastList < 0)
    // An answer that lacks the commit of the log is what went wrong.
    const isAnswer = body.type === "list_committed_offsets_ok"
    return isOfCommits ? isBetween && (isOfLog || isAnswer) : isOfLog && !body.type.includes("commit")
  })
  const between = new Set(isProblem ? betweenServers(about, log) : [])
  const told = about
    .filter((each) => between.has(each) || isClient(each.message.src) || isClient(each.message.dest))
    .slice(0, mostMessages)
    // An example may end before the answer to a request that a client sent meanwhile.
    .filter(({ message: { body, src } }, _, all) => {
      const isAnswered = all.some(({ message }) => message.dest === src && message.body.in_reply_to === body["msg_id"])
      return isProblem || body.in_reply_to !== undefined || isAnswered
    })
  const answers = told.filter(({ message: { body, dest } }) => body.in_reply_to !== undefined && isClient(dest))
  const wrong = !isProblem || name === "unseen" ? [] : contradictions.test(name) ? answers : answers.slice(-1)
  return told.map((transfer) => {
    const { body, src } = transfer.message
    const kind = body.in_reply_to !== undefined ? "reply" : nodes.includes(src) ? "tells" : "request"
    const transaction = transfer.transaction === undefined ? undefined : `T${transfer.transaction}`
    const fate = transfer.received === undefined ? "lost" : wrong.includes(transfer) ? "lacks" : kind
    return eventOf(fate, transfer, transaction)
  })
}

/** Anomalies of answers that cannot all be right. In most others, the last answer is wrong. */
const contradictions = /^(G|lost-update|duplicate|inconsistent-offsets|final-reads-disagree)/

const mostBetween = 6
const mostMessages = 12

/**
 * A fault in a story: when it began, and when it was over if the story goes on after that. Times are in milliseconds of
 * the run.
 */
const fault = (
  [began, ended]: readonly [Change, Change],
  links: LinkChange["links"],
  { from, to = Number.POSITIVE_INFINITY }: { readonly from: number; readonly to?: number },
  messages: ReadonlyArray<Event>
): ReadonlyArray<Event> => {
  const last = Math.max(...messages.filter(({ kind }) => kind !== "request").map(({ at }) => at))
  const change = { took: undefined, src: "", dest: "", body: { type: "" }, links }
  return [{ ...change, kind: began, at: from }, ...(to < last ? [{ ...change, kind: ended, at: to }] : [])]
}

/** The links that lost some of these messages: when they broke, and when they worked again. */
const changesOf = ({ cuts }: PageData, messages: ReadonlyArray<Event>): ReadonlyArray<Event> => {
  const lost = messages.filter(({ took }) => took === undefined)
  return cuts.flatMap(({ from, links, to = Number.POSITIVE_INFINITY }) => {
    // A link may be cut while a message is on its way.
    const own = lost.filter(
      ({ at, dest, src }) =>
        from / 1000 - longestWay <= at && at <= to / 1000 && links.some(([to, from]) => to === dest && from === src)
    )
    const pairs = new Map(own.map(({ dest, src }) => [[dest, src].toSorted().join(" "), [src, dest] as const]))
    const began = Math.min(Math.max(from / 1000, messages[0]?.at ?? 0), ...own.map(({ at }) => at))
    const times = { from: began, to: to / 1000 }
    return own.length === 0 ? [] : fault(["cut", "heal"], [...pairs.values()], times, messages)
  })
}

const longestWay = 1000

/** The crash during which a message arrived. The network delivers such a message, and nobody reads it. */
const crashAt = ({ faults }: PageData, { at, dest, took = 0 }: Event) =>
  faults.find(
    ({ from, name, nodes, to = Number.POSITIVE_INFINITY }) =>
      isCrash(name) && nodes.includes(dest) && from <= (at + took) * 1e6 && (at + took) * 1e6 < to
  )

const isCrash = (name: string): boolean => name.startsWith("crash")

const lost = (event: Event): Event => ({ ...event, kind: "lost", took: undefined })

/** A node that had something which was missing in the end, and since when, in nanoseconds. */
type Holder = readonly [node: string, since: number]

const holdersOf = ({ life, messages, name }: Evidence): ReadonlyArray<Holder> => {
  if (name === "wrong-addition") {
    return messages.flatMap(({ message: { body, src }, sent }) =>
      body.type === "add_ok" ? [[src, sent] as const] : []
    )
  }
  return (life?.had ?? []).filter(([node]) => life!.lacked.includes(node))
}

/** The crashes of nodes that missed some of these messages, or forgot what they held. */
const crashesOf = (
  data: PageData,
  messages: ReadonlyArray<Event>,
  holders: ReadonlyArray<Holder>
): ReadonlyArray<Event> => {
  const missed = messages.flatMap((event) => {
    const crash = event.took === undefined ? crashAt(data, event) : undefined
    return crash === undefined ? [] : [{ crash, node: event.dest }]
  })
  const forgot = holders.flatMap(([node, since]) => {
    const crash = data.faults.find(({ from, name, nodes }) => isCrash(name) && nodes.includes(node) && from >= since)
    return crash === undefined ? [] : [{ crash, node }]
  })
  const all = new Map([...missed, ...forgot].map((each) => [`${each.node} ${each.crash.from}`, each]))
  return [...all.values()].flatMap(({ crash: { from, to = Number.POSITIVE_INFINITY }, node }) => {
    const times = { from: Math.max(from / 1e6, messages[0]!.at), to: to / 1e6 }
    return fault(["crash", "restart"], [[node, node]], times, messages)
  })
}

/** Pauses that are longer than this, in milliseconds, become a gap. */
const longestPause = 250

interface Subject extends Sentences.Subject {
  readonly cuts: PageData["cuts"]
  /** A sentence that follows the last step. */
  readonly ending?: string
  readonly nodes: ReadonlyArray<string>
  readonly lacking: ReadonlyArray<string>
}

/**
 * Places events on the axis by Lamport's clocks: a message begins after all that its sender has seen, and takes one
 * unit. So the axis shows the order of cause and effect, whatever the latencies were.
 */
const place = (events: ReadonlyArray<Event>, subject: Subject): Omit<Story, "nodes" | "lacking" | "value"> => {
  const { lacking, nodes, value } = subject
  const services = new Set<string>()
  const clocks = new Map<string, number>()
  const gaps: Array<Gap> = []
  const arrows: Array<Arrow> = []
  const changes: Array<LinkChange> = []
  const times: Array<{ readonly at: number; readonly from: number }> = []
  const told = Sentences.make(events, subject)
  let earliest = 0
  let end = 0
  let last = events[0]?.at ?? 0
  for (const event of events) {
    const { at, dest, kind, links, src, took } = event
    if (at - last > longestPause) {
      earliest = end + 0.75
      gaps.push({ from: end + 0.15, to: earliest, text: `${duration(at - last)} later` })
      end = earliest
    }
    const hasArrived = at >= last
    last = Math.max(last, at + (took ?? 0))
    const step = told.findIndex((each) => each.events.includes(event)) + 1
    if (links !== undefined) {
      const isFault = kind === "cut" || kind === "crash"
      // A link breaks while messages are on their way. A node may crash later, and so may anything after a gap.
      const isLater = isFault && ((kind === "crash" && hasArrived) || gaps.at(-1)?.to === end)
      const from = isLater ? end + 0.3 : isFault ? Math.max(earliest, end - 0.45) : end
      const to = from + (isFault ? 0 : 0.5)
      changes.push({ kind, from, to, links, step })
      times.push({ at, from })
      end = Math.max(end, to + (isLater ? 0.3 : 0))
      earliest = isFault && !isLater ? earliest : to
      continue
    }
    const isBeside = (other: Arrow, from: number) =>
      laneOf(other.src) === laneOf(src) && laneOf(other.dest) === laneOf(dest) && Math.abs(other.from - from) < apart
    let from = Math.max(earliest, clocks.get(laneOf(src)) ?? 0)
    while (arrows.some((other) => isBeside(other, from))) {
      from += apart
    }
    const isLost = took === undefined
    times.push({ at, from })
    arrows.push({
      kind,
      from,
      to: from + 1,
      src,
      dest,
      isLost,
      step,
      ...(carries(kind) && value && { carries: value })
    })
    clocks.set(laneOf(src), from)
    if (!isLost) {
      clocks.set(laneOf(dest), Math.max(clocks.get(laneOf(dest)) ?? 0, from + 1))
    }
    end = Math.max(end, from + (isLost ? 0.75 : 1))
    for (const name of [src, dest]) {
      if (!isClient(name) && !nodes.includes(name)) {
        services.add(name)
      }
    }
  }
  const since: Record<string, number> = {}
  for (const { dest, kind, to } of arrows) {
    if ((kind === "told" || (kind === "tells" && value !== undefined)) && !lacking.includes(dest)) {
      since[dest] = Math.min(to, since[dest] ?? Number.POSITIVE_INFINITY)
    }
  }
  const placed: ReadonlyArray<Placed> = [...arrows, ...changes]
  const steps = told.map(({ isBad, text }, index) => {
    const own = placed.filter(({ step }) => step === index + 1)
    const ending = index === told.length - 1 && subject.ending !== undefined ? ` ${subject.ending}` : ""
    return {
      text: `${text}${ending}`,
      isBad,
      from: Math.min(...own.map(({ from }) => from)),
      to: Math.max(...own.map(({ to }) => to))
    }
  })
  // A link is drawn as cut or whole from the first event after it became so.
  const placeOf = (at = Number.POSITIVE_INFINITY) =>
    times.find((time) => time.at >= at / 1000)?.from ?? Number.POSITIVE_INFINITY
  const cuts = subject.cuts.map(({ from, links, to }) => ({ links, from: placeOf(from), to: placeOf(to) }))
  return { arrows, changes, cuts, steps, gaps, since, services: [...services], width: end + 0.4 }
}

/** The distance between messages that would cover each other: clients share a line, and ask the same node at once. */
const apart = 0.3

/** All clients share a line. */
const laneOf = (name: string): string => (isClient(name) ? "clients" : name)

const isClient = (name: string): boolean => name.startsWith("c")

const carries = (kind: Kind): boolean => kind === "told" || kind === "tells" || kind === "lost"
