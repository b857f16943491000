/**
 * Selects the events of a run that its strip shows, in the order in which they took effect.
 *
 * A short scripted run, such as the smallest failing run, shows every request and all of its effects. Any other run
 * shows the messages of its evidence.
 */
import { type Body, Init } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Evidence } from "../../explain/Evidence.ts"
import { type History, invocations } from "../../record/History.ts"
import type { Journal, NumberedMessage } from "../../record/Journal.ts"
import { isClient } from "../../record/isClient.ts"
import type { Turn, Watch } from "../../world/guests/Watch.ts"
import { workloads } from "../../workloads/Workloads.ts"
import type { PageData } from "./PageData.ts"
import * as Values from "./Values.ts"

export interface Run extends Pick<PageData, "cuts" | "faults"> {
  readonly nodes: ReadonlyArray<string>
  readonly history: History
  readonly journal: Journal
  readonly originNanos: number
  readonly operations?: ReadonlyArray<unknown> | undefined
  readonly watch?: Watch | undefined
}

/** A message with its positions in the journal. Without a latency, only positions give the order of events. */
export interface Hop extends NumberedMessage {
  readonly sent: number
  /** Absent if the message was lost, or if its receiver was down. */
  arrived?: number
  reply?: Hop
  /** The request that this message answers. */
  request?: Hop
  /** The client's request that caused this message. */
  origin?: Hop
}

export type Step = { readonly position: number; readonly nanos: number } & (
  | { readonly kind: "message"; readonly hop: Hop; readonly repeats: Array<Hop>; answer?: Hop }
  | { readonly kind: "turn"; readonly turn: Turn; readonly names: ReadonlyArray<string> }
  | { readonly kind: "cut" | "heal"; readonly links: ReadonlyArray<readonly [string, string]> }
  | { readonly kind: "crash" | "restart"; readonly node: string }
)

/** The steps, and all messages up to the last step. `changes` has the fields that each turn changed. */
export const select = (run: Run, evidence: Evidence) => {
  const { history, journal, nodes, operations, originNanos, watch } = run
  const isShort = operations !== undefined && operations.length <= maxOperations
  const roles = new Map(evidence.messages.map(({ message: { id }, role }) => [id, role]))
  const end = isShort ? journal.length : journal.findLastIndex(({ message }) => roles.has(message.id)) + 1
  const hops = hopsOf(run, end, isShort ? () => true : (message) => roles.has(message.id) || isOfStore(message, nodes))
  const changes = changesOf(watch)
  const finalNanos = (invocations(history)[operations?.length ?? 0]?.time ?? Number.POSITIVE_INFINITY) + originNanos

  const isProof = ({ id }: Hop) => roles.has(id) && roles.get(id) !== "context"
  const isAsked = (hop: Hop | undefined): boolean =>
    hop !== undefined &&
    !setupTypes.has(hop.body.type) &&
    (isProof(hop) || (isShort && !roles.has(hop.id) && journal[hop.sent]!.timeNanos < finalNanos))
  const lastAnswer = hops.findLast((hop) => isProof(hop) && isClient(hop.dest))?.sent ?? 0
  const hasEffect = (hop: Hop) => (changes.get(turnAfter(hop, run)!)?.length ?? 0) > 0
  // A run that was stopped ends with messages in flight, which are not lost.
  const isStopped = evidence.finding?.kind === "endless-messages" && evidence.cause?.kind !== "repeated-in-vain"
  const isShown = (hop: Hop): boolean => {
    if (isClient(hop.src) || isClient(hop.dest)) {
      return isProof(hop) || isAsked(hop.request ?? hop)
    }
    const isFinal = isShort && journal[hop.sent]!.timeNanos >= finalNanos
    if (
      !nodes.includes(hop.src) ||
      (isStopped && hop.arrived === undefined) ||
      (isFinal &&
        (!isAsked(hop.origin) ||
          positionOf(hop) > lastAnswer ||
          !(Values.hasData(hop.body) || (hop.reply && Values.hasData(hop.reply.body)))))
    ) {
      return false
    }
    const isAcknowledgement = hop.request !== undefined && !Values.hasData(hop.body)
    const isCaused = isShort && isAsked(hop.origin) && !(isAcknowledgement && hop.arrived !== undefined)
    return isProof(hop) || (hop.reply !== undefined && isProof(hop.reply)) || isCaused || hasEffect(hop)
  }

  const messages: Array<Step & { readonly kind: "message" }> = []
  const firsts = new Map<string, (typeof messages)[number]>()
  const spread = evidence.life?.key === undefined ? evidence.life : undefined
  const informed = new Set<string>(evidence.messages.slice(0, 1).map(({ message }) => message.dest))
  for (const hop of hops.filter(isShown).toSorted((left, right) => positionOf(left) - positionOf(right))) {
    const { arrived, body, dest, origin, reply, request, src } = hop
    const answer = isOfStore(hop, nodes) ? reply : undefined
    const isCarrier = spread !== undefined && roles.get(hop.id) === "carrier"
    const content = isCarrier ? [] : [body, answer?.body].map((each) => each && Values.requestText(each))
    const key = JSON.stringify([src, dest, arrived === undefined, content, answer && origin?.id])
    const first = isClient(src) || isClient(dest) || hasEffect(hop) ? undefined : firsts.get(key)
    const last = messages.at(-1)
    const position = answer?.sent ?? positionOf(hop)
    if (isClient(dest) && last?.hop === request && last !== undefined) {
      last.answer = hop
    } else if (first !== undefined) {
      first.repeats.push(hop)
    } else if (!isCarrier || !informed.has(dest) || hasEffect(hop) || hop.id === evidence.decisive) {
      messages.push({
        kind: "message",
        position,
        nanos: journal[position]!.timeNanos,
        hop,
        repeats: [],
        ...(answer && { answer })
      })
      firsts.set(key, messages.at(-1)!)
    }
    if (isCarrier && arrived !== undefined) {
      informed.add(dest)
    }
  }
  const all = [...messages, ...turnsOf(messages, changes, run), ...faultsOf(messages, evidence, run, isShort)]
  // The steps of the proof come first if there is no room for all steps.
  const isExtra = (step: Step) => Number(step.kind === "turn" || (step.kind === "message" && !isProof(step.hop)))
  const steps = all
    .toSorted((left, right) => isExtra(left) - isExtra(right))
    .slice(0, maxSteps)
    .toSorted((left, right) => left.position - right.position)
  return { steps, leftOut: all.length - steps.length, hops, changes, roles }
}

const maxSteps = 40

/** A longer script is no longer read step by step. */
const maxOperations = 12

const setupTypes = new Set([Init.type, ...Object.values(workloads).flatMap(({ setup }) => setup?.call.type ?? [])])

const positionOf = ({ arrived, dest, sent }: Hop): number => (isClient(dest) ? sent : (arrived ?? sent))

const isOfStore = ({ dest, src }: NumberedMessage, nodes: ReadonlyArray<string>): boolean =>
  [src, dest].some((name) => !isClient(name) && !nodes.includes(name))

/** The turn in which a node handled a message, if it did so on arrival. */
export const turnAfter = ({ arrived, dest }: Hop, { journal, watch }: Run): Turn | undefined =>
  watch?.turns.find(
    ({ node, position, timeNanos }) =>
      position - 1 === arrived && node === dest && timeNanos === journal[position - 1]!.timeNanos
  )

/** Pairs sends with arrivals and requests with replies. A send belongs to the arrival before it at the same instant. */
const hopsOf = (run: Run, end: number, isWanted: (message: NumberedMessage) => boolean): ReadonlyArray<Hop> => {
  const hops = new Map<number, Hop>()
  const requests = new Map<string, Hop>()
  const latest = new Map<NodeId, { readonly timeNanos: number; readonly origin: Hop | undefined }>()
  /** Clients that wait for the answer to a wanted request. That answer is wanted too, even after `end`. */
  const waiting = new Set<NodeId>()
  for (let position = 0; position < (waiting.size > 0 ? run.journal.length : end); position++) {
    const { event, message, timeNanos } = run.journal[position]!
    const { dest, id, src } = message
    const hop = hops.get(id)
    if (event === "recv") {
      waiting.delete(dest)
      latest.set(dest, { timeNanos, origin: hop?.origin })
      if (hop !== undefined && crashAt(run, dest, timeNanos) === undefined) {
        hop.arrived ??= position
      }
    } else if (isWanted(message) || waiting.has(dest)) {
      const body: Body = message.body
      const made: Hop = { id, src, dest, body, sent: position }
      const request =
        body.in_reply_to === undefined ? undefined : requests.get(`${dest} ${src} ${JSON.stringify(body.in_reply_to)}`)
      const before = latest.get(src)
      const origin = isClient(src) ? made : (request ?? (before?.timeNanos === timeNanos ? before : undefined))?.origin
      Object.assign(made, request && { request }, origin && { origin })
      Object.assign(request ?? {}, { reply: made })
      requests.set(`${src} ${dest} ${JSON.stringify(body.msg_id)}`, made)
      hops.set(id, made)
      if (isClient(src)) {
        waiting.add(src)
      }
    }
  }
  return [...hops.values()]
}

const crashAt = ({ faults, originNanos }: Run, node: string, timeNanos: number) =>
  faults.find(
    ({ from, name, nodes, to = Number.POSITIVE_INFINITY }) =>
      name.startsWith("crash") &&
      nodes.includes(node) &&
      from <= timeNanos - originNanos &&
      timeNanos - originNanos < to
  )

const changesOf = (watch: Watch | undefined): ReadonlyMap<Turn, ReadonlyArray<string>> => {
  const held = new Map<string, Values.Fields>()
  return new Map(
    watch?.turns.map((turn) => {
      const now = Values.fieldsOf(turn.variables)
      // A node that starts has declared nothing yet.
      const before = held.get(turn.node)?.size ? held.get(turn.node)! : now
      held.set(turn.node, now)
      const names = [...new Set([...now.keys(), ...before.keys()])]
      return [turn, names.filter((name) => now.get(name) !== before.get(name))]
    })
  )
}

type Messages = ReadonlyArray<Step & { readonly kind: "message" }>

/** Changes that no shown message caused, such as those of a timer. A change that repeats is shown once. */
const turnsOf = (messages: Messages, changes: ReturnType<typeof changesOf>, run: Run): ReadonlyArray<Step> => {
  const shown = new Set(messages.map(({ hop }) => turnAfter(hop, run)))
  const [from, to] = [messages[0]?.position ?? 0, messages.at(-1)?.position ?? 0]
  const others = [...changes].filter(([turn, names]) => {
    const cause = run.journal[turn.position - 1]?.message
    // The start of a node needs no row, and a request that is not shown leaves no trace.
    const isOfClient = cause === undefined || (isClient(cause.src) && cause.dest === turn.node)
    return names.length > 0 && !shown.has(turn) && turn.position > from && turn.position <= to && !isOfClient
  })
  return [...Map.groupBy(others, ([{ node }, names]) => `${node} ${names.join()}`).values()].map(([first]) => {
    const [turn, names] = first!
    return { kind: "turn", position: turn.position - 0.5, nanos: turn.timeNanos, turn, names }
  })
}

/** The partitions that lost a shown message, and the crashes of nodes that take part. */
const faultsOf = (
  messages: Messages,
  { faults = [], life }: Evidence,
  run: Run,
  isShort: boolean
): ReadonlyArray<Step> => {
  const { cuts, journal, originNanos } = run
  const timeOf = ({ sent }: Hop) => journal[sent]!.timeNanos - originNanos
  const first = messages[0]?.position ?? 0
  const at = (time = Number.POSITIVE_INFINITY) => {
    // A fault that began earlier is shown just before the first message.
    const nanos = Math.max(time + originNanos, journal[first]!.timeNanos)
    const index = journal.findIndex(({ timeNanos }, position) => position >= first && timeNanos >= nanos)
    return { nanos, position: (index < 0 ? journal.length : index) - 0.25 }
  }
  const hops = messages.flatMap(({ answer, hop }) => (answer === undefined ? [hop] : [hop, answer]))
  const partitions = cuts.flatMap(({ from, links, to = Number.POSITIVE_INFINITY }): ReadonlyArray<Step> => {
    const lost = hops.filter(
      (hop) =>
        hop.arrived === undefined &&
        from * 1000 - longestWayNanos <= timeOf(hop) &&
        timeOf(hop) <= to * 1000 &&
        links.some(([dest, src]) => dest === hop.dest && src === hop.src)
    )
    const pairs = [
      ...new Map(lost.map(({ dest, src }) => [[dest, src].toSorted().join(), [src, dest] as const])).values()
    ]
    // A link may be cut while a message is on its way.
    const began = Math.min(from * 1000, ...lost.map(timeOf))
    return lost.length === 0
      ? []
      : [
          { kind: "cut", ...at(began), links: pairs },
          { kind: "heal", ...at(to * 1000), links: pairs }
        ]
  })
  const names = new Set<string>(hops.flatMap(({ dest, src }) => [src, dest]))
  const forgetting =
    life?.had.map(([node, since]) =>
      run.faults.find(
        ({ from, name, nodes }) =>
          name.startsWith("crash") && nodes.includes(node) && from >= since && life.lacked.includes(node)
      )
    ) ?? []
  const crashes = run.faults
    .filter((fault) => isShort || faults.some(({ from }) => from === fault.from) || forgetting.includes(fault))
    .filter(({ name }) => name.startsWith("crash"))
    .flatMap(({ from, nodes, to }) =>
      nodes
        .filter((node) => names.has(node))
        .flatMap((node): ReadonlyArray<Step> => [
          { kind: "crash", ...at(from), node },
          { kind: "restart", ...at(to), node }
        ])
    )
  // A fault at the end may be why no later message shows the value.
  const last = messages.at(-1)?.position ?? 0
  return [...partitions, ...crashes].filter(({ kind, position }) => position < last || kind === "crash")
}

const longestWayNanos = 1e9
