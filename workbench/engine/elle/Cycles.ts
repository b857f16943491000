/**
 * Cycles in the dependency graph: transactions that depend on each other were not isolated.
 *
 * Every cycle lies within one strongly connected component. In each component this looks for a short cycle of every
 * shape that has a name (G0, G1c, …). It also proves which consistency models some cycle rules out, even if the search
 * finds none that has a name.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import { found } from "../findings/Finding.ts"
import type * as Facts from "../findings/transactions.ts"
import { jepsenOperation } from "../json/JepsenKeys.ts"
import {
  type AnomalyName,
  type CanonicalModelName,
  friendlyName,
  generalizations,
  strongerModels
} from "./ConsistencyModel.ts"
import {
  type AdditionalOrder,
  type Dependencies,
  type Dependency,
  dependency,
  picture,
  principal,
  Relation
} from "./DependencyGraph.ts"
import * as Digraph from "./Digraph.ts"
import { among, type AnomalyCase, entries, operation, valueOf, versionOf, versionRecord } from "./Explanation.ts"
import { entryOf, type Transaction, type TransactionHistory } from "./Transaction.ts"

/** The cycles of each component, and the models that some cycle in it rules out. */
export const cyclesOf = (graph: Digraph.Digraph, dependencies: Dependencies): ReadonlyArray<AnomalyCase> =>
  Digraph.cyclicComponents(graph).flatMap((vertices) => {
    const component = Digraph.induced(graph, vertices)
    const existing = existingCycles(component).map(([part, cycle]) => {
      const transactions = cycle.map((vertex) => vertices[vertex]!)
      return existingCycleCase(graph, part, transactions, dependencies)
    })
    return namedCycles(component, vertices, dependencies).concat(existing)
  })

/**
 * One cycle of each anomaly in a component, from the worst anomaly to the most subtle. As in Elle, anomalies that
 * follow from one already found are skipped.
 */
const namedCycles = (
  component: Digraph.Digraph,
  vertices: ReadonlyArray<number>,
  dependencies: Dependencies
): ReadonlyArray<AnomalyCase> => {
  const explained = Digraph.mapRelations(component, principal(dependencies.history.over))
  const cycles: Array<AnomalyCase> = []
  const implied = new Set<AnomalyName>()
  for (const { additional, suffix } of additionalOrders(dependencies.order)) {
    for (const shape of shapes) {
      const anomaly: CycleName = `${shape}${suffix}`
      const cycle = implied.has(anomaly) ? undefined : findCycle(explained, shape, additional)
      if (cycle === undefined) {
        continue
      }
      cycles.push(cycleCase(dependencies.history, stepsOf(cycle, explained, vertices, dependencies)))
      for (const general of generalizations([anomaly])) {
        implied.add(general)
      }
    }
  }
  return cycles
}

/** The name of a cycle: its shape, and the order of transactions that it needs besides data dependencies. */
type CycleName = `${Shape}${"" | "-process" | "-realtime"}`

// The search runs without the additional order first.
const additionalOrders = (order: AdditionalOrder) => [
  { additional: 0, suffix: "" } as const,
  ...(order === "none" ? [] : [{ additional: Relation[order], suffix: `-${order}` } as const])
]

/** The dependencies along a cycle. Vertex i of the graph `explained` is transaction `vertices[i]`. */
const stepsOf = (
  cycle: ReadonlyArray<number>,
  explained: Digraph.Digraph,
  vertices: ReadonlyArray<number>,
  dependencies: Dependencies
): ReadonlyArray<Dependency> => {
  const { transactions } = dependencies.history
  return Digraph.fromLowest(cycle).map((from, index, ordered) => {
    const to = ordered[(index + 1) % ordered.length]!
    const relation = Digraph.relationsBetween(explained, from, to)
    return dependency(dependencies, transactions[vertices[from]!]!, transactions[vertices[to]!]!, relation)
  })
}

const cycleCase = (history: TransactionHistory, steps: ReadonlyArray<Dependency>): AnomalyCase => {
  const anomaly = anomalyOf(steps)
  return {
    anomaly,
    size: steps.length,
    record: {
      cycle: [...steps, ...steps.slice(0, 1)].map(({ from }) => operation(from)),
      steps: steps.map((step) => stepRecord(history, step)),
      type: anomaly
    },
    explain: () => explainCycle(history, anomaly, steps)
  }
}

/** Adya's name for the data dependencies of a cycle, with the additional order that it needs. */
export const anomalyOf = (steps: ReadonlyArray<Dependency>): CycleName => {
  const has = (order: string): boolean => steps.some(({ relation }) => relation === order)
  return `${shapeOf(steps)}${has("realtime") ? "-realtime" : has("process") ? "-process" : ""}`
}

const shapeOf = (steps: ReadonlyArray<Dependency>): Shape => {
  const relations = steps.map(({ relation }) => relation)
  const antiDependencies = relations.filter((relation) => relation === "rw").length
  const adjacent = relations.some((relation, index) => relation === "rw" && relations.at(index - 1) === "rw")
  if (antiDependencies === 0) {
    return relations.includes("wr") ? "G1c" : "G0"
  }
  return antiDependencies === 1 ? "G-single-item" : adjacent ? "G2-item" : "G-nonadjacent-item"
}

const stepRecord = (history: TransactionHistory, { relation, from, to, version, next }: Dependency) => {
  if (version === undefined) {
    return relation === "realtime"
      ? { type: relation, "a'": operation(from), b: jepsenOperation(to.invocation) }
      : { type: relation, process: entryOf(from).process }
  }
  return {
    type: relation,
    ...versionRecord(history, version),
    ...(next === undefined ? {} : { "value'": versionRecord(history, next).value })
  }
}

export const explainCycle = (
  history: TransactionHistory,
  anomaly: AnomalyName,
  steps: ReadonlyArray<Dependency>
): Anomaly => {
  const transactions = steps.map(({ from }) => from)
  return among(
    transactions,
    { kind: shapeOf(steps), name: anomaly, steps: steps.map((step) => factsOf(history, step, transactions)) },
    entries(transactions, beginnings(steps)),
    { picture: picture(history, steps) }
  )
}

/** The invocations that prove that a transaction began after another had ended. */
export const beginnings = (steps: ReadonlyArray<Dependency>) =>
  steps.flatMap(({ relation, to }) => (relation === "realtime" ? [to.invocation] : []))

/** The facts of a dependency between two of the transactions T1, T2, … */
export const factsOf = (
  history: TransactionHistory,
  { from, next, relation, to, version }: Dependency,
  transactions: ReadonlyArray<Transaction>
): Facts.Dependency => {
  const ends = { from: transactions.indexOf(from) + 1, to: transactions.indexOf(to) + 1 }
  if (relation === "realtime") {
    return { ...ends, relation }
  }
  return relation === "process" || version === undefined
    ? { ...ends, relation: "process", process: Number(entryOf(from).process) }
    : { ...ends, relation, ...versionOf(history, version), next: next === undefined ? null : valueOf(history, next) }
}

/**
 * The shapes of cycles to search for, by their data dependencies.
 *
 * - `G0`: only ww.
 * - `G1c`: ww and wr.
 * - `G-single-item`: exactly one rw, an anti-dependency.
 * - `G-nonadjacent-item`: at least one rw, and no two in a row.
 * - `G2-item`: at least one rw.
 */
export const shapes = ["G0", "G1c", "G-single-item", "G-nonadjacent-item", "G2-item"] as const
export type Shape = (typeof shapes)[number]

/**
 * Finds a cycle of a shape. The result has its vertices in order, without repeating the first one.
 *
 * Every edge of the graph must have exactly one relation. Edges with a relation in `additional` (0 for none) can be
 * part of every shape. The cycle is the shortest one, unless the graph is too large to be sure in reasonable time. An
 * existing cycle is always found, with one exception: a `G-nonadjacent-item` can be missed in a graph that also has a
 * `G1c`.
 */
export const findCycle = (
  graph: Digraph.Digraph,
  shape: Shape,
  additional: number
): ReadonlyArray<number> | undefined => {
  if (shape === "G0") {
    return Digraph.plainCycle(restricted(graph, Relation.ww | additional))
  }
  const forward = restricted(graph, Relation.ww | Relation.wr | additional)
  if (shape === "G1c") {
    return Digraph.plainCycle(forward)
  }
  const antiDependencies = Digraph.edgesOf(restricted(graph, Relation.rw))
  if (antiDependencies.length === 0) {
    return undefined
  }
  if (shape === "G2-item") {
    const whole = restricted(graph, Relation.ww | Relation.wr | Relation.rw | additional)
    return Digraph.shortestClosure(whole, withinComponents(whole, antiDependencies))
  }
  const product = nonadjacentProduct(forward, antiDependencies)
  const hops = antiDependencies.map(({ source, target }) => ({ source: 2 * source, target: 2 * target + 1 }))
  const closable = withinComponents(product, hops)
  if (shape === "G-nonadjacent-item") {
    return Digraph.shortestClosure(product, closable, isSimple)?.map((state) => state >> 1)
  }
  const candidates = closable.map(({ source, target }) => ({ source: source >> 1, target: target >> 1 }))
  return Digraph.shortestClosure(forward, Digraph.closingEdges(forward, candidates))
}

/**
 * The product graph that excludes two rw edges in a row. Its paths consist of edges of `forward` and of the given
 * anti-dependencies.
 *
 * Each vertex v appears twice: 2v if the path reached it over an edge of `forward`, and 2v + 1 if over an
 * anti-dependency. No anti-dependency leads on from 2v + 1.
 */
export const nonadjacentProduct = (
  forward: Digraph.Digraph,
  antiDependencyHops: ReadonlyArray<Digraph.Edge>
): Digraph.Digraph => {
  const edges = new Digraph.EdgeList()
  for (const { source, target } of Digraph.edgesOf(forward)) {
    edges.add(2 * source, 2 * target, 1)
    edges.add(2 * source + 1, 2 * target, 1)
  }
  for (const { source, target } of antiDependencyHops) {
    edges.add(2 * source, 2 * target + 1, 1)
  }
  return Digraph.make(2 * forward.size, edges)
}

// A path may visit both states of a vertex, but a cycle must not.
const isSimple = (path: ReadonlyArray<number>): boolean => new Set(path.map((state) => state >> 1)).size === path.length

// Selects the edges that lie on a cycle.
const withinComponents = (graph: Digraph.Digraph, edges: ReadonlyArray<Digraph.Edge>): ReadonlyArray<Digraph.Edge> => {
  const { componentOf } = Digraph.strongComponents(graph)
  return edges.filter(({ source, target }) => componentOf[source] === componentOf[target])
}

const restricted = (graph: Digraph.Digraph, mask: number): Digraph.Digraph =>
  Digraph.mapRelations(graph, (relations) => relations & mask)

/**
 * The weakest models that the cycles of a strongly connected component rule out, each with the vertices of such cycles.
 *
 * Each model requires some part of the dependency graph to be acyclic, which takes linear time to check. This considers
 * all relations of an edge, whereas the name of a cycle depends on a single one. So it also finds cycles that have no
 * name.
 */
const existingCycles = (component: Digraph.Digraph): ReadonlyArray<readonly [AcyclicPart, ReadonlyArray<number>]> => {
  const existing: Array<readonly [AcyclicPart, ReadonlyArray<number>]> = []
  const ruledOut = new Set<CanonicalModelName>()
  for (const part of acyclicParts) {
    const cycle = ruledOut.has(part.model) ? undefined : smallestCyclic(component, part)
    if (cycle !== undefined) {
      existing.push([part, cycle])
      for (const stronger of strongerModels([part.model])) {
        ruledOut.add(stronger)
      }
    }
  }
  return existing
}

/**
 * What must be acyclic for a model to hold: the edges with the given `relations`. With `antiDependencyHops`, paths may
 * also use anti-dependencies, but not two in a row. Snapshot isolation requires that.
 */
export interface AcyclicPart {
  readonly model: CanonicalModelName
  readonly relations: number
  readonly antiDependencyHops: boolean
}

const { ww, wr, rw, process, realtime } = Relation

/** What must be acyclic for each model, the weaker models first. */
export const acyclicParts: ReadonlyArray<AcyclicPart> = [
  { model: "PL-1", relations: ww, antiDependencyHops: false },
  { model: "PL-2", relations: ww | wr, antiDependencyHops: false },
  { model: "PL-SI", relations: ww | wr, antiDependencyHops: true },
  { model: "PL-2.99", relations: ww | wr | rw, antiDependencyHops: false },
  { model: "PL-3", relations: ww | wr | rw, antiDependencyHops: false },
  { model: "strong-session-PL-1", relations: ww | process, antiDependencyHops: false },
  { model: "strong-session-PL-2", relations: ww | wr | process, antiDependencyHops: false },
  { model: "strong-session-snapshot-isolation", relations: ww | wr | process, antiDependencyHops: true },
  { model: "strong-session-serializable", relations: ww | wr | rw | process, antiDependencyHops: false },
  { model: "strong-PL-1", relations: ww | realtime, antiDependencyHops: false },
  { model: "strong-PL-2", relations: ww | wr | realtime, antiDependencyHops: false },
  { model: "strong-snapshot-isolation", relations: ww | wr | realtime, antiDependencyHops: true },
  { model: "PL-SS", relations: ww | wr | rw | realtime, antiDependencyHops: false }
]

/** The anomaly that reports some cycle which a model does not allow. */
export const nameOf = (model: CanonicalModelName): `${CanonicalModelName}-cycle-exists` => `${model}-cycle-exists`

const smallestCyclic = (
  graph: Digraph.Digraph,
  { antiDependencyHops, relations }: AcyclicPart
): ReadonlyArray<number> | undefined => {
  const part = restricted(graph, relations)
  const hops = antiDependencyHops ? Digraph.edgesOf(restricted(graph, rw)) : []
  const vertices = Digraph.shortest(
    Digraph.cyclicComponents(antiDependencyHops ? nonadjacentProduct(part, hops) : part)
  )
  return vertices && antiDependencyHops ? [...new Set(vertices.map((state) => state >> 1))] : vertices
}

const existingCycleCase = (
  graph: Digraph.Digraph,
  { antiDependencyHops, model, relations }: AcyclicPart,
  vertices: ReadonlyArray<number>,
  dependencies: Dependencies
): AnomalyCase => {
  const { history } = dependencies
  const anomaly = nameOf(model)
  const transactions = vertices.map((vertex) => history.transactions[vertex]!)
  return {
    anomaly,
    size: vertices.length,
    record: {
      type: anomaly,
      not: model,
      "scc-size": vertices.length,
      scc: entries(transactions).map(({ index }) => index)
    },
    explain: () => {
      const explainedBy = principal(history.over)
      const part = Digraph.mapRelations(Digraph.induced(graph, vertices), (all) => explainedBy(all & relations))
      // For snapshot isolation there is no example, since this does not consider which anti-dependencies are adjacent.
      const example = antiDependencyHops ? undefined : Digraph.plainCycle(part)
      return example === undefined
        ? found(
            { kind: "unnamed-cycle", name: anomaly, count: vertices.length, model: friendlyName(model) },
            entries(transactions)
          )
        : explainCycle(history, anomaly, stepsOf(example, part, vertices, dependencies))
    }
  }
}
