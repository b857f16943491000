/** Simpler versions of a scripted test. Each function returns undefined if it would change nothing. */
import { Duration, Equal } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Intervention from "../../world/faults/Intervention.ts"
import { reliable } from "../../world/network/Network.ts"
import { noJitter } from "../../world/hosts/Jitter.ts"
import * as Script from "../../run/Script.ts"
import type { ScriptedOperation } from "../../run/Script.ts"
import { nodesOf, type TestOptions } from "../../run/TestOptions.ts"

/** The nodes that receive requests or interventions. */
export const concerned = (options: TestOptions): ReadonlyArray<NodeId> => {
  const nodes = nodesOf(options)
  const asked = (options.operations ?? []).map(({ client }) => nodes[client % nodes.length]!)
  const named = new Set([...asked, ...Intervention.named(options.interventions ?? [])])
  return nodes.filter((node) => named.has(node))
}

/**
 * The test with only some of its nodes, under their names, with their clients and interventions. Operations of other
 * clients are removed, or moved to the remaining ones with `othersTakeOver`.
 */
export const withNodes = (
  options: TestOptions,
  some: ReadonlyArray<NodeId>,
  { othersTakeOver = false }: { readonly othersTakeOver?: boolean } = {}
): TestOptions | undefined => {
  const { concurrency, interventions = [], operations = [] } = options
  const nodes = nodesOf(options)
  const left = nodes.filter((node) => some.includes(node))
  if (left.length === 0 || left.length === nodes.length) {
    return undefined
  }
  // A client belongs to the node with the same remainder.
  const placeOf = (client: number) => left.indexOf(nodes[client % nodes.length]!)
  const deputyOf = (client: number) => (othersTakeOver ? client % left.length : -1)
  const clients = Array.from({ length: concurrency }, (_, client) => placeOf(client)).filter((place) => place >= 0)
  return {
    ...options,
    nodeCount: left.length,
    nodeNames: left,
    concurrency: Math.max(left.length, clients.length),
    operations: operations.flatMap((operation) => {
      const { client } = operation
      const own = placeOf(client)
      const place = own < 0 ? deputyOf(client) : own
      const round = own < 0 ? 0 : Math.floor(client / nodes.length)
      return place < 0 ? [] : [Script.byClient(operation, round * left.length + place)]
    }),
    interventions: interventions.filter((each) =>
      Intervention.named([each]).every((name) => left.includes(name) || !nodes.includes(name))
    )
  }
}

/** The test in which the nodes have the first of these names, in order. The interventions follow their nodes. */
export const withFirstNames = (options: TestOptions, names: ReadonlyArray<NodeId>): TestOptions | undefined => {
  const nodes = nodesOf(options)
  const nameOf = (node: NodeId): NodeId => names[nodes.indexOf(node)] ?? node
  return nodes.every((node) => nameOf(node) === node)
    ? undefined
    : {
        ...options,
        nodeNames: nodes.map(nameOf),
        interventions: (options.interventions ?? []).map((each) => renamed(each, nameOf))
      }
}

const renamed = (each: Intervention.Intervention, nameOf: (node: NodeId) => NodeId): Intervention.Intervention =>
  Intervention.isOfMessage(each)
    ? { ...each, src: nameOf(each.src), dest: nameOf(each.dest) }
    : each.what === "skew"
      ? { ...each, nodes: [nameOf(each.nodes[0])] }
      : { ...each, nodes: each.nodes.map(nameOf) }

/** Moves one intervention at a time to an earlier message. The cause of the later one may then be removable. */
export const earlierMessages = function* (options: TestOptions): Iterable<TestOptions> {
  const { interventions = [] } = options
  for (const [index, each] of interventions.entries()) {
    if (Intervention.isOfMessage(each)) {
      for (let nth = 1; nth < each.nth; nth *= 2) {
        yield { ...options, interventions: interventions.with(index, { ...each, nth }) }
      }
    }
  }
}

type Simplification = (options: TestOptions) => TestOptions | undefined

const having =
  (simple: Partial<TestOptions>): Simplification =>
  (options) =>
    Equal.equals({ ...options, ...simple }, options) ? undefined : { ...options, ...simple }

/** Leaves one client per node. */
const fewestClients: Simplification = (options) => {
  const { concurrency, nodeCount, operations = [] } = options
  return concurrency <= nodeCount
    ? undefined
    : {
        ...options,
        concurrency: nodeCount,
        operations: operations.map((operation) => Script.byClient(operation, operation.client % nodeCount))
      }
}

/** The times of all operations and interventions in order, in nanoseconds. */
const timesOf = ({ interventions = [], operations = [] }: TestOptions): ReadonlyArray<number> =>
  [
    ...operations.map(({ time }) => time),
    ...interventions.flatMap((each) => ("seconds" in each ? [Math.round(each.seconds * 1e9)] : []))
  ].toSorted((left, right) => left - right)

/** Moves a test's operations and interventions to the times that `later` returns. Undefined if no time changes. */
const retimed = (options: TestOptions, later: (time: number) => number): TestOptions | undefined =>
  timesOf(options).every((time) => later(time) === time)
    ? undefined
    : {
        ...options,
        operations: (options.operations ?? []).map((each) => Script.at(each, later(each.time))),
        interventions: (options.interventions ?? []).map((each) => interventionAt(each, later))
      }

const interventionAt = (each: Intervention.Intervention, later: (time: number) => number): Intervention.Intervention =>
  "seconds" in each ? { ...each, seconds: later(Math.round(each.seconds * 1e9)) / 1e9 } : each

/** The longest time without an event in a {@link dense} test. */
const pauseNanos = 50e6

/** Moves the first event to time zero, and shortens long pauses. */
export const dense = (options: TestOptions): TestOptions | undefined => {
  const times = new Map<number, number>()
  let before = 0
  let now = 0
  for (const [index, time] of timesOf(options).entries()) {
    now += index === 0 ? 0 : Math.min(time - before, pauseNanos)
    before = time
    times.set(time, now)
  }
  return retimed(options, (time) => times.get(time)!)
}

/** Moves the first event forward to this time if it is later, and keeps the intervals between events. */
export const startingBy = (options: TestOptions, nanos: number): TestOptions | undefined => {
  const [first = 0] = timesOf(options)
  return retimed(options, (time) => time - Math.max(0, first - nanos))
}

/** Moves the first event to time zero, and keeps the intervals between events. */
export const fromTheStart = (options: TestOptions): TestOptions | undefined => startingBy(options, 0)

/** Multiplies all times. With longer gaps, operations keep their order even if their messages take longer. */
export const stretched = (options: TestOptions, factor: number): TestOptions =>
  retimed(options, (time) => Math.round(time * factor)) ?? options

/** Lowers the time limit to just after the last event. */
export const shortest: Simplification = (options) => endingAfter(options, timesOf(options).at(-1) ?? 0)

const endingAfter = (options: TestOptions, nanos: number): TestOptions | undefined => {
  const timeLimit = Duration.seconds(Math.floor(nanos / 1e9) + 1)
  return Duration.isLessThan(timeLimit, options.timeLimit) ? { ...options, timeLimit } : undefined
}

/** Leaves out all operations and interventions after a time. Undefined unless the test then ends sooner. */
export const until = (options: TestOptions, endNanos: number): TestOptions | undefined => {
  const { interventions, operations = [] } = options
  const earlier = interventions?.filter((each) => !("seconds" in each) || each.seconds * 1e9 <= endNanos)
  const begun = operations.filter(({ time }) => time <= endNanos)
  return endingAfter({ ...options, operations: begun, ...(earlier && { interventions: earlier }) }, endNanos)
}

/** {@link dense}, and then {@link shortest}. */
export const all = (options: TestOptions): TestOptions => {
  const sooner = dense(options) ?? options
  return shortest(sooner) ?? sooner
}

const microOperationsOf = ({ value }: ScriptedOperation) => value as ReadonlyArray<unknown>

/** All micro-operations that are not alone in their transaction. */
export const microOperations = (script: ReadonlyArray<ScriptedOperation>): ReadonlyArray<unknown> =>
  script.map(microOperationsOf).flatMap((all) => (all.length > 1 ? all : []))

/** The script with only these micro-operations, compared by identity, and those that are alone in their transaction. */
export const withMicroOperations = (
  script: ReadonlyArray<ScriptedOperation>,
  kept: ReadonlySet<unknown>
): ReadonlyArray<ScriptedOperation> =>
  script.flatMap((each) => {
    const value = microOperationsOf(each).filter((micro, _, all) => all.length === 1 || kept.has(micro))
    return value.length > 0 ? [{ ...each, value }] : []
  })

/** Simplifications for any test, the most helpful first. */
export const settings: ReadonlyArray<Simplification> = [
  fewestClients,
  dense,
  fromTheStart,
  shortest,
  having({ nemesis: [] }),
  having({ faults: reliable }),
  having({ latencyDist: "constant" }),
  having({ latency: Duration.zero }),
  having({ jitter: noJitter }),
  having({ kv: "maelstrom" })
]
