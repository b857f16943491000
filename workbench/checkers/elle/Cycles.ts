/**
 * Cycles in the dependency graph: transactions that depend on each other were not isolated.
 *
 * Every cycle lies within one strongly connected component. In each component the search looks for a short cycle of
 * every shape that has a name (G0, G1c, …). It also proves which consistency models some cycle rules out, even if it
 * finds no named cycle.
 */
import { found } from "../findings/Finding.ts"
import { jepsenOperation } from "../../record/JepsenKeys.ts"
import {
  type AnomalyName,
  type CanonicalModelName,
  friendlyName,
  generalizations,
  strongerModels
} from "./ConsistencyModel.ts"
import { type Dependencies, type Dependency, dependency, principal, Relation } from "./DependencyGraph.ts"
import * as Digraph from "./Digraph.ts"
import { anomalyOf, explainCycle, proofOf, type Shape } from "./CycleProof.ts"
import { type AnomalyCase, entries, operation, valueOf, versionRecord } from "./Explanation.ts"
import { entryOf, type Transaction, type TransactionHistory } from "./Transaction.ts"

const { ww, wr, rw, process, realtime } = Relation

/** The cycles of each component, and the models that some cycle in it rules out. */
export const cyclesOf = (graph: Digraph.Digraph, dependencies: Dependencies): ReadonlyArray<AnomalyCase> =>
  Digraph.cyclicComponents(graph).flatMap((vertices) => {
    const transactions = vertices.map((vertex) => dependencies.history.transactions[vertex]!)
    const component = { graph: Digraph.induced(graph, vertices), transactions }
    return namedCycles(component, dependencies).concat(existingCycles(component, dependencies))
  })

/** A part of the dependency graph. Its vertex i is `transactions[i]`. */
interface Subgraph {
  readonly graph: Digraph.Digraph
  readonly transactions: ReadonlyArray<Transaction>
}

/**
 * One cycle of each anomaly in a component, from the worst anomaly to the most subtle. As in Elle, anomalies that
 * follow from an earlier anomaly are skipped.
 */
const namedCycles = ({ graph, transactions }: Subgraph, dependencies: Dependencies): ReadonlyArray<AnomalyCase> => {
  const { history, order } = dependencies
  const explained = Digraph.mapRelations(graph, (relations) => principal(history.over, relations))
  const cycles: Array<AnomalyCase> = []
  const implied = new Set<AnomalyName>()
  // The search runs without the additional order first.
  for (const additional of new Set(["none", order] as const)) {
    for (const shape of shapes) {
      const anomaly: AnomalyName = additional === "none" ? shape : `${shape}-${additional}`
      const relation = additional === "none" ? 0 : Relation[additional]
      const cycle = implied.has(anomaly) ? undefined : findCycle(explained, shape, relation)
      if (cycle !== undefined) {
        cycles.push(cycleCase(dependencies, stepsOf(cycle, { graph: explained, transactions }, dependencies)))
        generalizations([anomaly]).forEach((general) => implied.add(general))
      }
    }
  }
  return cycles
}

/** The dependencies along a cycle. Each edge of the graph has the one relation that explains it. */
const stepsOf = (cycle: ReadonlyArray<number>, { graph, transactions }: Subgraph, dependencies: Dependencies) =>
  Digraph.fromLowest(cycle).map((from, index, ordered): Dependency => {
    const to = ordered[(index + 1) % ordered.length]!
    return dependency(dependencies, transactions[from]!, transactions[to]!, Digraph.relationsBetween(graph, from, to))
  })

const cycleCase = (dependencies: Dependencies, steps: ReadonlyArray<Dependency>): AnomalyCase => ({
  anomaly: anomalyOf(steps),
  size: steps.length,
  record: {
    cycle: [...steps, ...steps.slice(0, 1)].map(({ from }) => operation(from)),
    steps: steps.map((step) => stepRecord(dependencies.history, step)),
    type: anomalyOf(steps)
  },
  explain: () => explainCycle(dependencies, steps)
})

const stepRecord = (history: TransactionHistory, { relation, from, to, version, next }: Dependency) => {
  if (version === undefined) {
    return relation === "realtime"
      ? { type: relation, "a'": operation(from), b: jepsenOperation(to.invocation) }
      : { type: relation, process: entryOf(from).process }
  }
  const record = { type: relation, ...versionRecord(history, version) }
  return next === undefined ? record : { ...record, "value'": valueOf(history, next) }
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
const shapes = ["G0", "G1c", "G-single-item", "G-nonadjacent-item", "G2-item"] as const

/**
 * Finds a cycle of a shape. The result has its vertices in order, without repeating the first vertex.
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
    return Digraph.plainCycle(restricted(graph, ww | additional))
  }
  const forward = restricted(graph, ww | wr | additional)
  if (shape === "G1c") {
    return Digraph.plainCycle(forward)
  }
  const antiDependencies = Digraph.edgesOf(graph, rw)
  if (antiDependencies.length === 0) {
    return undefined
  }
  if (shape === "G2-item") {
    const whole = restricted(graph, ww | wr | rw | additional)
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
  Digraph.forEachEdge(forward, (source, target) => {
    edges.add(2 * source, 2 * target)
    edges.add(2 * source + 1, 2 * target)
  })
  antiDependencyHops.forEach(({ source, target }) => edges.add(2 * source, 2 * target + 1))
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
 * The weakest models that the cycles of a strongly connected component rule out, each with a case of such a cycle.
 *
 * Each model requires some part of the dependency graph to be acyclic, which takes linear time to check. This considers
 * all relations of an edge, whereas the name of a cycle depends on one relation. So it also finds cycles that have no
 * name.
 */
const existingCycles = (component: Subgraph, dependencies: Dependencies): ReadonlyArray<AnomalyCase> => {
  const ruledOut = new Set<CanonicalModelName>()
  return acyclicParts.flatMap((part) => {
    const vertices = ruledOut.has(part.model) ? undefined : smallestCyclic(component.graph, part)
    if (vertices === undefined) {
      return []
    }
    strongerModels([part.model]).forEach((stronger) => ruledOut.add(stronger))
    return existingCycleCase(component, part, vertices, dependencies)
  })
}

/**
 * The subgraph that a model requires to be acyclic: the edges with the given `relations`. With `antiDependencyHops`,
 * paths may also use anti-dependencies, but not two in a row. Snapshot isolation requires that.
 */
export interface AcyclicPart {
  readonly model: CanonicalModelName
  readonly relations: number
  readonly antiDependencyHops: boolean
}

/** The acyclic part of each model, from weak to strong. */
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
  const required = antiDependencyHops ? nonadjacentProduct(part, Digraph.edgesOf(graph, rw)) : part
  const vertices = Digraph.shortest(Digraph.cyclicComponents(required))
  return vertices && antiDependencyHops ? [...new Set(vertices.map((state) => state >> 1))] : vertices
}

const existingCycleCase = (
  component: Subgraph,
  { antiDependencyHops, model, relations }: AcyclicPart,
  vertices: ReadonlyArray<number>,
  dependencies: Dependencies
): AnomalyCase => {
  const { history } = dependencies
  const anomaly = nameOf(model)
  const transactions = vertices.map((vertex) => component.transactions[vertex]!)
  const proof = entries(transactions)
  return {
    anomaly,
    size: vertices.length,
    record: { type: anomaly, not: model, "scc-size": vertices.length, scc: proof.map(({ index }) => index) },
    explain: () => {
      const part = Digraph.induced(component.graph, vertices)
      const graph = Digraph.mapRelations(part, (all) => principal(history.over, all & relations))
      // Snapshot isolation gets no example, since `plainCycle` ignores which anti-dependencies are adjacent.
      const example = antiDependencyHops ? undefined : Digraph.plainCycle(graph)
      if (example !== undefined) {
        return explainCycle(dependencies, stepsOf(example, { graph, transactions }, dependencies), anomaly)
      }
      const steps = Digraph.edgesOf(part).flatMap(({ source, target }) => {
        const all = Digraph.relationsBetween(part, source, target) & (relations | rw)
        const [from, to] = [transactions[source]!, transactions[target]!]
        return all === 0 ? [] : dependency(dependencies, from, to, principal(history.over, all))
      })
      const { operations } = proofOf(dependencies, transactions, steps.length > maxWitnessed ? [] : steps)
      return found(
        { kind: "unnamed-cycle", name: anomaly, count: vertices.length, model: friendlyName(model) },
        operations
      )
    }
  }
}

/** A witness takes a pass over the history, so a component with more dependencies is shown without witnesses. */
const maxWitnessed = 100
