/**
 * Derives from a history which faults were in force, when, and for which nodes.
 *
 * The value of a fault's entry names the effect and the nodes, such as `["paused", ["n1"]]`. So this also works for
 * stored histories and for Maelstrom's, and new kinds of faults need no change here. Only Jepsen's kills and pauses
 * have another form.
 */
import { Predicate, Schema } from "effect"
import { append } from "../data/MultiMap.ts"
import { list } from "../data/list.ts"
import type { History, Operation } from "./History.ts"
import type { Loss } from "./Journal.ts"

/**
 * A fault and its duration.
 *
 * - `name`: its kind, without `start-`.
 * - `description`: the fault in words, as far as it concerns certain nodes.
 * - `nodes`: the nodes that it struck. Empty if it concerned the whole network.
 * - `from`, `to`: in nanoseconds of the history's time. `to` is missing if the fault never ended.
 */
export const FaultInForce = Schema.Struct({
  name: Schema.String,
  description: Schema.String,
  nodes: Schema.Array(Schema.String),
  from: Schema.Number,
  to: Schema.optionalKey(Schema.Number)
})
export interface FaultInForce extends Schema.Schema.Type<typeof FaultInForce> {}

/** The probability with which the network loses messages during a whole test. */
export interface Constant {
  readonly loss: number
}

/** For each node, the nodes from which it receives nothing. */
type Grudge = { readonly [dest: string]: ReadonlyArray<string> }

export interface Span {
  readonly from: number
  readonly to: number
  readonly nodes: ReadonlySet<string>
}

/**
 * Returns a function that finds the faults in force during a period, in order of their beginning. `constant` are the
 * network's faults during the whole test.
 */
export const make = (history: History, constant?: Constant): ((span: Span) => ReadonlyArray<FaultInForce>) => {
  const all = periods(history, constant)
  return ({ from, nodes, to }) => during(all, from, to).map((period) => inWords(period, nodes))
}

/**
 * Returns a function that finds the fault due to which a message between two servers was lost. Undefined if no fault
 * explains it. Without the network's own record of the loss, the times of the faults decide.
 */
export const culprits = (history: History, constant?: Constant) => {
  const all = periods(history, constant)
  return (src: string, dest: string, sent: number, loss?: Loss): FaultInForce | undefined => {
    const exact = loss?.by === "fault" ? undefined : loss
    const [earliest, latest] = exact === undefined ? [sent, sent + longestWay] : [exact.nanos - 1, exact.nanos + 1]
    const cause = during(all, earliest, latest)
      .filter(({ effect }) => exact === undefined || (effect === "isolated") === (exact.by === "cut"))
      .toSorted((left, right) => left.from - right.from)
      .findLast((fault) => stops(fault, src, dest, sent))
    return cause && inWords(cause, new Set([src, dest]))
  }
}

/** In nanoseconds. A fault that begins while a message is in flight may stop it too. */
const longestWay = 1e9

const stops = ({ from, name, struck }: Period, src: string, dest: string, sent: number): boolean => {
  if (Predicate.isNumber(struck)) {
    return name === "loss"
  }
  const [done, targets] = struck as readonly [unknown, unknown]
  const isOfLinks =
    (done === "isolated" || (done === "lost" && from === Math.round(sent))) && Predicate.isObject(targets)
  return isOfLinks && Object.hasOwn(targets, dest) && (targets as Grudge)[dest]!.includes(src)
}

/** The times at which each node crashed, in nanoseconds of the history's time. */
export const crashes = (history: History): ReadonlyMap<string, ReadonlyArray<number>> => {
  const times = new Map<string, Array<number>>()
  for (const { from, nodes } of periods(history).filter(({ effect }) => effect === "crashed")) {
    nodes.forEach((node) => append(times, node, from))
  }
  return times
}

/** A fault in words, as far as it concerns these nodes. */
export const inWords = ({ from, name, nodes, struck, to }: Period, concerned: ReadonlySet<string>): FaultInForce => ({
  name,
  description: describe(name, struck, concerned),
  nodes,
  from,
  ...(to !== undefined && { to })
})

/**
 * A fault from the request to begin it until it had ended.
 *
 * - `struck`: the value of its entry in the history.
 * - `effect`: what it did to its nodes, such as `isolated` or `paused`.
 * - `struckAt`: the time at which it had taken effect.
 */
export interface Period extends Omit<FaultInForce, "description"> {
  readonly struck: unknown
  readonly effect: unknown
  readonly struckAt: number
}

/** Whether a fault ends the processes of its nodes. */
export const isOutage = ({ effect }: Period): boolean => effect === "crashed" || effect === "stopped"

/** Whether a fault keeps its nodes from running. */
export const isStandstill = (period: Period): boolean => isOutage(period) || period.effect === "paused"

/** The links that a partition cuts, each from a sender to a receiver. */
export const linksOf = ({ effect, struck }: Period): ReadonlyArray<readonly [src: string, dest: string]> =>
  Object.entries(effect === "isolated" ? (struck as readonly [unknown, Grudge])[1] : {}).flatMap(([dest, sources]) =>
    sources.map((src) => [src, dest] as const)
  )

const during = (all: ReadonlyArray<Period>, earliest: number, latest: number): ReadonlyArray<Period> =>
  all.filter(({ from, to = Number.POSITIVE_INFINITY }) => from <= latest && to >= earliest)

/** All faults of a history, in order of their beginning. */
export const periods = (history: History, constant?: Constant): ReadonlyArray<Period> => {
  // Of the constant faults, only loss can explain an anomaly.
  const found = constant?.loss ? [periodOf("loss", constant.loss, 0, 0)] : []
  const asked = new Map<string, Operation>()
  const current = new Map<string, number>()
  for (const entry of history) {
    const [, direction, name] = (entry.process === "nemesis" && /^(start|stop)-(.+)$/.exec(entry.f)) || []
    if (name === undefined) {
      continue
    }
    // Each action has two entries, the request and the result. If it was interrupted, the result is missing.
    const asking = asked.get(entry.f)
    if (asking === undefined || isAsking(entry)) {
      asked.set(entry.f, entry)
      continue
    }
    asked.delete(entry.f)
    const index = current.get(name)
    if (direction === "stop" && index !== undefined) {
      found[index] = { ...found[index]!, to: entry.time }
      current.delete(name)
    } else if (Array.isArray(entry.value) && entry.value[0] === "lost") {
      // The loss of a single message is over at once.
      found.push({ ...periodOf(name, entry.value, entry.time, entry.time), to: entry.time })
    } else if (direction === "start" && index === undefined && isStrike(entry.value)) {
      current.set(name, found.length)
      found.push(periodOf(name, entry.value, asking.time, entry.time))
    }
  }
  const ofJepsen = killsAndPauses(history)
  return ofJepsen.length === 0 ? found : [...found, ...ofJepsen].toSorted((left, right) => left.from - right.from)
}

/** For each of Jepsen's actions on processes, the effect that it has and the fault that it ends. */
const onProcesses: ReadonlyMap<string, { readonly effect?: string; readonly ends?: string }> = new Map([
  ["kill", { effect: "crashed", ends: "pause" }],
  ["start", { ends: "kill" }],
  ["pause", { effect: "paused" }],
  ["resume", { ends: "pause" }]
])

/**
 * Jepsen's kills and pauses. The result of such an action has a key for each of its nodes, such as `{"n1": "killed"}`.
 * A node may be struck again before it has recovered, and nodes that were struck together may recover separately.
 */
const killsAndPauses = (history: History): ReadonlyArray<Period> => {
  type Strike = { name: string; effect: string; node: string; from: number; struckAt: number; to?: number }
  const strikes: Array<Strike> = []
  const current = new Map<string, Strike>()
  let request: Operation | undefined
  for (const entry of history) {
    const { f: name, process, time } = entry
    const action = process === "nemesis" ? onProcesses.get(name) : undefined
    if (action === undefined) {
      continue
    }
    const from = request?.f === name ? request.time : time
    request = Predicate.isObject(entry.value) ? undefined : entry
    for (const node of request === undefined ? Object.keys(entry.value as object) : []) {
      const ongoing = current.get(node)
      if (ongoing !== undefined && ongoing.name === action.ends) {
        ongoing.to = time
        current.delete(node)
      }
      if (action.effect !== undefined && !current.has(node)) {
        strikes.push({ name, effect: action.effect, node, from, struckAt: time })
        current.set(node, strikes.at(-1)!)
      }
    }
  }
  return Array.from(Map.groupBy(strikes, ({ name, struckAt, to }) => `${name} ${struckAt} ${to}`).values(), (alike) => {
    const { effect, from, name, struckAt, to } = alike[0]!
    const period = periodOf(name, [effect, alike.map(({ node }) => node).toSorted()], from, struckAt)
    return to === undefined ? period : Object.assign(period, { to })
  })
}

const periodOf = (name: string, struck: unknown, from: number, struckAt: number): Period => {
  const effect: unknown = Array.isArray(struck) ? struck[0] : undefined
  return { name, struck, effect, nodes: nodesOf(struck), from, struckAt }
}

const isAsking = ({ f, value }: Operation): boolean =>
  Predicate.isNullish(value) || (f.startsWith("start-") && Predicate.isString(value))

/**
 * Whether a fault struck anything. A partition may cut no link in a small cluster, and there may be no node left to
 * crash.
 */
const isStrike = (value: unknown): boolean => Predicate.isNumber(value) || nodesOf(value).length > 0

const nodesOf = (value: unknown): ReadonlyArray<string> => {
  const targets: unknown = Array.isArray(value) ? value[1] : undefined
  if (Array.isArray(targets)) {
    return targets.map(String)
  }
  if (!Predicate.isObject(targets)) {
    return []
  }
  const struck = Object.entries(targets).flatMap(([node, others]) =>
    Array.isArray(others) ? (others.length === 0 ? [] : [node].concat(others.map(String))) : [node]
  )
  return [...new Set(struck)].toSorted()
}

const describe = (name: string, struck: unknown, nodes: ReadonlySet<string>): string => {
  if (Predicate.isNumber(struck)) {
    return `${ofNetwork[name] ?? `${name} was in force`} with probability ${struck}`
  }
  const [done, targets] = struck as readonly [unknown, unknown]
  if (done === "lost") {
    const [link] = Object.entries(targets as Grudge)
    return `one message from ${link?.[1].join("")} to ${link?.[0]} was chosen to be lost`
  }
  return done === "isolated" && Predicate.isObject(targets)
    ? cutOff(targets as Grudge, nodes)
    : `${list(nodesOf(struck))} ${done === "crashed" ? "had" : nodesOf(struck).length === 1 ? "was" : "were"} ${String(done)}`
}

const ofNetwork: { readonly [name: string]: string } = {
  loss: "messages between servers were lost",
  duplicate: "messages between servers arrived twice"
}

/** Describes a partition, if possible only those links that concern `nodes`. */
const cutOff = (grudge: Grudge, nodes: ReadonlySet<string>): string => {
  const links = Object.entries(grudge).flatMap(([dest, sources]) => sources.map((src): Link => [dest, src]))
  const inside = links.filter((link) => link.every((node) => nodes.has(node)))
  const touching = links.filter((link) => link.some((node) => nodes.has(node)))
  const shown = [inside, touching].find((some) => some.length > 0) ?? links
  const cut = new Set(shown.map((link) => link.join(" ")))
  const isMutual = ([dest, src]: Link) => cut.has(`${src} ${dest}`)
  const [oneWay, mutual] = [shown.filter((link) => !isMutual(link)), shown.filter(isMutual)]
  return [...sentences(mutual, "cut off from", true), ...sentences(oneWay, "deaf to", false)].join("; ")
}

/** A node, and another node from which it receives nothing. */
type Link = readonly [dest: string, src: string]

/** Describes links, and groups nodes that are cut off from the same nodes. Each mutual link is described once. */
const sentences = (links: ReadonlyArray<Link>, how: string, mutual: boolean): ReadonlyArray<string> => {
  const others = Map.groupBy(links, ([dest]) => dest)
  const alike = Map.groupBy(others.keys(), (dest) => list(others.get(dest)!.map(([, src]) => src)))
  const said = new Set<string>()
  return [...alike.values()]
    .toSorted((a, b) => a.length - b.length)
    .flatMap((dests) => {
      const sources = others.get(dests[0]!)!.map(([, src]) => src)
      const left = sources.filter((src) => !mutual || dests.some((dest) => !said.has(`${src} ${dest}`)))
      dests.forEach((dest) => left.forEach((src) => said.add(`${dest} ${src}`)))
      return left.length === 0 ? [] : [`${list(dests)} ${dests.length === 1 ? "was" : "were"} ${how} ${list(left)}`]
    })
}

/** The names of faults that began, or are among the `asked` faults, but never struck a node or a link. */
export const idleFaults = (history: History, asked: ReadonlyArray<string> = []): ReadonlyArray<string> => {
  const begun = history.filter(({ f, process }) => process === "nemesis" && f.startsWith("start-"))
  const byName = Map.groupBy(begun, ({ f }) => f.slice("start-".length))
  return [...new Set([...byName.keys(), ...asked])].filter(
    (name) => byName.get(name)?.some(({ value }) => isStrike(value)) !== true
  )
}
