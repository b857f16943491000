/**
 * Decides whether there is an order of writes that a consistency model allows.
 *
 * Reads of registers rarely show which of two writes came first, and neither do appends that no list contains. Elle
 * only uses what is certain, so it misses transactions that depend on each other in a cycle whichever write came first.
 * It also ignores transactions of unknown outcome, though such a transaction took place if its write was read.
 *
 * The search begins with the order in which the writes ended. If this makes a cycle, one of the assumptions in it must
 * be wrong. The search records this constraint, chooses an order that satisfies all constraints so far, and looks for
 * cycles again. If no order is left, the recorded cycles prove it. Solvers for databases work in the same way (Tan et
 * al., "Cobra: Making Transactional Key-Value Stores Verifiably Serializable", 2020; Huang et al., "Efficient Black-box
 * Checking of Snapshot Isolation in Databases", 2023).
 */
import type { Anomaly } from "../Verdict.ts"
import { type Groups, PairIndex } from "../../data/IntList.ts"
import { append } from "../../data/MultiMap.ts"
import * as Finding from "../findings/Finding.ts"
import { choose, type Constraint, contradiction, independent } from "./Choices.ts"
import { type AnomalyName, friendlyName, weakerModels } from "./ConsistencyModel.ts"
import { explainCycle, proofOf } from "./CycleProof.ts"
import { type AcyclicPart, acyclicParts, nameOf, nonadjacentProduct } from "./Cycles.ts"
import { type Dependency, Relation, type RelationName } from "./DependencyGraph.ts"
import * as Digraph from "./Digraph.ts"
import { among, valueOf, versionOf } from "./Explanation.ts"
import {
  type Accesses,
  allAccesses,
  endOf,
  externalAccesses,
  precedence,
  type Transaction,
  type TransactionHistory
} from "./Transaction.ts"
import { listOrder, readersOf } from "./Versions.ts"

/**
 * Reports if no order of writes satisfies the models that forbid the given anomalies, under the name of the weakest of
 * these models. If there are too many orders to decide, it reports `undecided`.
 *
 * Only models that restrict which writes transactions may miss are considered, from snapshot isolation on.
 */
export const impossibleOrders = (
  history: TransactionHistory,
  forbidden: ReadonlySet<AnomalyName>
): ReadonlyArray<Anomaly> => {
  const allowed = new Set<string>()
  let found: ReadonlyArray<Anomaly> = []
  // From strong to weak models.
  for (const part of acyclicParts.toReversed()) {
    const isAsked =
      forbidden.has(nameOf(part.model)) && (part.antiDependencyHops || (part.relations & Relation.rw) !== 0)
    const outcome = isAsked && !allowed.has(part.model) ? search(history, part) : undefined
    if (outcome === "possible") {
      weakerModels([part.model]).forEach((weaker) => allowed.add(weaker))
    } else if (outcome === "unknown") {
      found = [Finding.found({ kind: "undecided-writes", model: friendlyName(part.model) })]
    } else if (outcome !== undefined) {
      found = [inEveryOrder(explain(history, part, outcome))]
    }
  }
  return found
}

/** Notes in an anomaly that its history has no order of writes which satisfies the models. */
export const inEveryOrder = (anomaly: Anomaly): Anomaly => ({
  ...anomaly,
  finding: { ...anomaly.finding!, isInEveryOrder: true }
})

const explain = (history: TransactionHistory, { model }: AcyclicPart, cycles: ReadonlyArray<Cycle>): Anomaly => {
  if (cycles.length === 1) {
    return explainCycle({ history }, cycles[0]!)
  }
  const members = [...new Set(cycles.flat().flatMap(({ from }) => from))].toSorted((a, b) => a.index - b.index)
  const { factsOf, operations, transactions } = proofOf({ history }, members, cycles.flat())
  const cases = cycles.map((cycle) => ({
    assumed: cycle.flatMap(({ assumes }) =>
      assumes ? { ...versionOf(history, assumes[0]), next: valueOf(history, assumes[1]) } : []
    ),
    steps: cycle.map(factsOf)
  }))
  const finding = { kind: "cycle-in-every-order", name: nameOf(model), cycles: cases } as const
  return among(transactions, finding, operations)
}

/** A dependency that may only hold if one version came before another. */
interface Step extends Dependency {
  readonly assumes?: readonly [earlier: number, later: number]
}

type Cycle = ReadonlyArray<Step>

/** Finds an order of the writes without a cycle, or else the cycles that exclude all orders. */
const search = (
  history: TransactionHistory,
  { antiDependencyHops, relations }: AcyclicPart
): "possible" | "unknown" | ReadonlyArray<Cycle> => {
  const { initial, transactions, versions } = history
  const accesses = history.over === "lists" ? allAccesses : externalAccesses
  const readers = readersOf(history, accesses)
  const known = listOrder(history).versions
  const certain = new Set([...known.values()].flat())
  /** The transaction that wrote each version, or -1 if it did not take place. */
  const writerOf = new Int32Array(versions.size).fill(-1)
  /** The place of each transaction in the order in which they ended, or -1 if it did not take place. */
  const places = new Int32Array(transactions.length).fill(-1)
  const others = new Map<number, Array<number>>()
  for (const [place, transaction] of thatTookPlace(history, accesses, readers, certain).entries()) {
    places[transaction.index] = place
    for (const { key, value, version } of accesses.writes(transaction)) {
      if (writerOf[version] === -1 && value !== initial) {
        writerOf[version] = transaction.index
        if (!certain.has(version)) {
          append(others, key, version)
        }
      } else if (readers.of(version).length > 0) {
        // A key had this value twice, and its readers may have seen either version. No cycle is certain then.
        return "possible"
      }
    }
  }
  /** The assumed order of the versions of each key. The `certain` versions come first. */
  const orders = new Map<number, ReadonlyArray<number>>()
  for (const key of new Set([...known.keys(), ...others.keys()])) {
    const written = (known.get(key) ?? []).filter((version) => writerOf[version] !== -1)
    orders.set(key, [versions.add(key, initial), ...written, ...(others.get(key) ?? [])])
  }

  const relation = (relations & Relation.realtime) === 0 ? "process" : "realtime"

  /**
   * The dependencies in the assumed order, and the graph that must be acyclic. For snapshot isolation, each transaction
   * has two vertices there.
   */
  const assume = (): { readonly graph: Digraph.Digraph; readonly required: Digraph.Digraph } => {
    const edges = new Digraph.EdgeList()
    for (const [version, writer] of writerOf.entries()) {
      for (const reader of writer === -1 ? [] : readers.of(version)) {
        edges.add(writer, reader, Relation.wr)
      }
    }
    for (const [first, second] of (relations & Relation[relation]) === 0 ? [] : precedence[relation](transactions)) {
      edges.add(first.index, second.index, Relation[relation])
    }
    const missed: Array<Digraph.Edge> = []
    for (const order of orders.values()) {
      for (const [index, version] of order.entries()) {
        const next = writerOf[order[index + 1] ?? -1]
        if (next === undefined) {
          continue
        }
        const writer = writerOf[version]!
        if (writer !== -1 && writer !== next) {
          edges.add(writer, next, Relation.ww)
        }
        for (const reader of readers.of(version)) {
          if (reader !== next && antiDependencyHops) {
            missed.push({ source: reader, target: next })
          } else if (reader !== next) {
            edges.add(reader, next, Relation.rw)
          }
        }
      }
    }
    const graph = Digraph.make(transactions.length, edges)
    return { graph, required: antiDependencyHops ? nonadjacentProduct(graph, missed) : graph }
  }

  /** The versions that `from` wrote or read, and that `to` replaced. */
  const replaced = (relation: "ww" | "rw", from: Transaction, to: Transaction): ReadonlyArray<Step> =>
    (relation === "ww" ? accesses.writes(from) : accesses.reads(from)).flatMap(({ key, version }) => {
      const order = orders.get(key) ?? []
      const next = order[order.indexOf(version) + 1]
      const isOrdered = relation === "ww" ? writerOf[version] === from.index : order.includes(version)
      if (next === undefined || writerOf[next] !== to.index || !isOrdered) {
        return []
      }
      const step = { relation, from, to, version, next }
      const isCertain = certain.has(version) || versions.second(version) === initial
      return [isCertain ? step : { ...step, assumes: [version, next] as const }]
    })

  /** Why one transaction precedes another by some of these relations, if possible without an assumption. */
  const stepBetween = (from: Transaction, to: Transaction, relations: number): Step => {
    const has = (name: RelationName): boolean => (relations & Relation[name]) !== 0
    const read = accesses.reads(to).find(({ version }) => writerOf[version] === from.index)
    if (has("wr") && read !== undefined) {
      return { relation: "wr", from, to, version: read.version }
    }
    const found = (["ww", "rw"] as const).filter(has).flatMap((name) => replaced(name, from, to))
    return found.find(({ assumes }) => assumes === undefined) ?? (has(relation) ? { relation, from, to } : found[0]!)
  }

  /** Some short cycles of a component. Every cycle has a step back in time. */
  const cyclesIn = (
    { graph, required }: ReturnType<typeof assume>,
    vertices: ReadonlyArray<number>
  ): ReadonlyArray<Cycle> => {
    const component = Digraph.induced(required, vertices)
    const transactionOf = (vertex: number) => transactions[vertices[vertex]! >> (antiDependencyHops ? 1 : 0)]!
    const placeOf = (vertex: number) => places[transactionOf(vertex).index]!
    const back = Digraph.edgesOf(component).filter(({ source, target }) => placeOf(target) < placeOf(source))
    const stride = Math.ceil(back.length / maxCycles)
    return back
      .filter((_, index) => index % stride === 0)
      .map(({ source, target }) => {
        const cycle = Digraph.shortestPath(component, target, source)
        return cycle.map((vertex, index) => {
          const next = cycle[(index + 1) % cycle.length]!
          const [from, to] = [transactionOf(vertex), transactionOf(next)]
          const isMissed = antiDependencyHops && vertices[next]! % 2 === 1
          return stepBetween(from, to, isMissed ? Relation.rw : Digraph.relationsBetween(graph, from.index, to.index))
        })
      })
  }

  const pairs = new PairIndex()
  /** The cycles found so far, each with its constraint: at least one of its assumptions is wrong. */
  const lessons = new Map<string, { readonly cycle: Cycle; readonly constraint: Constraint }>()
  /** The choice that one version comes before another. */
  const choiceOf = (earlier: number, later: number): number =>
    earlier < later ? pairs.add(earlier, later) + 1 : -pairs.add(later, earlier) - 1
  const learn = (cycle: Cycle): void => {
    const choices = cycle.flatMap(({ assumes }) => (assumes === undefined ? [] : [choiceOf(assumes[1], assumes[0])]))
    const constraint = [...new Set(choices)].toSorted((left, right) => left - right)
    lessons.set(constraint.join(), { cycle, constraint })
  }

  const overwrite = (version: number, next: number): Step => {
    const [from, to] = [version, next].map((written) => transactions[writerOf[written]!]!)
    return { relation: "ww", from: from!, to: to!, version, next, assumes: [version, next] }
  }
  /** Moves versions of a key behind the versions that were chosen to precede them. */
  const sort = (key: number, before: ReadonlyMap<number, ReadonlyArray<number>>): void => {
    const sorted = new Set<number>()
    const path: Array<number> = []
    const place = (version: number): void => {
      if (sorted.has(version)) {
        return
      }
      if (path.includes(version)) {
        // These choices exclude each other, which is a cycle of writes.
        const cycle = path.slice(path.indexOf(version)).toReversed()
        learn(cycle.map((earlier, index) => overwrite(earlier, cycle[(index + 1) % cycle.length]!)))
        return
      }
      path.push(version)
      before.get(version)?.forEach(place)
      path.pop()
      sorted.add(version)
    }
    orders.get(key)!.forEach(place)
    orders.set(key, [...sorted])
  }
  /** Chooses an order that agrees with all lessons. If there is none, returns the cycles that contradict each other. */
  const reorder = (): ReadonlyArray<Cycle> | "unknown" | undefined => {
    const unconditional = lessons.get("")
    if (unconditional !== undefined) {
      return [unconditional.cycle]
    }
    const before = new Map<number, Array<number>>()
    for (const group of independent([...lessons.values()])) {
      const chosen = choose(group.map(({ constraint }) => constraint))
      if (typeof chosen === "string") {
        return chosen === "unknown" ? chosen : contradiction(group).map(({ cycle }) => cycle)
      }
      for (const choice of chosen) {
        const pair = Math.abs(choice) - 1
        const [first, second] = [pairs.first(pair), pairs.second(pair)]
        append(before, choice > 0 ? second : first, choice > 0 ? first : second)
      }
    }
    for (const key of new Set(Array.from(before.keys(), (version) => versions.first(version)))) {
      sort(key, before)
    }
    return undefined
  }

  for (let effort = 0; effort < maxEffort;) {
    const assumed = assume()
    const { required } = assumed
    const components = Digraph.cyclicComponents(required)
    if (components.length === 0) {
      return "possible"
    }
    effort += required.targets.length + required.size
    for (const vertices of components) {
      const cycles = cyclesIn(assumed, vertices)
      effort += cycles.length * vertices.length
      cycles.forEach(learn)
    }
    const problem = reorder()
    if (problem !== undefined) {
      return problem
    }
  }
  return "unknown"
}

/** Committed transactions, and transactions of unknown outcome whose writes were read, sorted by their ends. */
const thatTookPlace = (
  { transactions }: TransactionHistory,
  accesses: Accesses,
  readers: Groups,
  certain: ReadonlySet<number>
): ReadonlyArray<Transaction> => {
  // A transaction of unknown outcome is taken to end when its first reader began.
  const inferredEnd = (writer: Transaction): number => {
    const read = accesses.writes(writer).filter(({ version }) => readers.of(version).length > 0 || certain.has(version))
    return Math.min(
      ...read.map(({ version }) => transactions[readers.of(version)[0] ?? writer.index]!.invocation.index)
    )
  }
  const ends = transactions.map((each) => (each.status === "ok" ? endOf(each) : inferredEnd(each)))
  return transactions
    .filter(({ index, status }) => status !== "fail" && ends[index]! < Infinity)
    .toSorted((left, right) => ends[left.index]! - ends[right.index]!)
}

/** The number of cycles to learn from in each component at a time. */
const maxCycles = 100

/** The maximum number of edges to visit. This takes some seconds. */
const maxEffort = 50_000_000
