/**
 * Missed writes: a write was visible to a read or write, which nevertheless accessed another version of the key.
 *
 * The other version must then be newer. That is a contradiction if it is null, or if such steps form a cycle. Atomic
 * visibility and session guarantees differ only in the graph whose paths make a write visible.
 */
import { firstWhere } from "../../data/Sorted.ts"
import * as Digraph from "./Digraph.ts"
import { endOf, type MicroOperation, type Transaction, type TransactionHistory } from "./Transaction.ts"

/** A read or write, with its vertex in the graph of visibility. */
export interface Access extends MicroOperation {
  readonly vertex: number
}

/** The write `before` (the target) is visible to `after` (the source), which accessed another version. */
export interface Miss extends Digraph.Edge {
  readonly before: Access
  readonly after: Access
}

export const missOf = (before: Access, after: Access): Miss => ({
  before,
  after,
  source: after.vertex,
  target: before.vertex
})

/** Transactions that contradict a model, and their misses. Each `path` leads from `before` to `after`. */
export interface Contradiction {
  readonly transactions: ReadonlyArray<Transaction>
  readonly misses: ReadonlyArray<{ readonly miss: Miss; readonly path: ReadonlyArray<Transaction> }>
}

/** The misses that would result if recent `writes` were visible to the `accesses` of other transactions. */
export const candidates = (
  writes: ReadonlyArray<Access>,
  accesses: ReadonlyArray<Access>,
  isNeeded: (before: Access, after: Access) => boolean
): ReadonlyArray<Miss> => {
  const beginning = ({ transaction }: Access): number => transaction.invocation.index
  const sorted = writes.toSorted((left, right) => beginning(left) - beginning(right))
  const byKey = Map.groupBy(sorted, ({ key }) => key)
  return accesses.flatMap((after) => {
    const ofKey = byKey.get(after.key) ?? []
    const begun = firstWhere(ofKey, (write) => beginning(write) >= endOf(after.transaction))
    return ofKey
      .slice(Math.max(0, begun - maxWrites), begun)
      .filter(
        (write) => write.transaction !== after.transaction && write.version !== after.version && isNeeded(write, after)
      )
      .map((write) => missOf(write, after))
  })
}

/** Each access is compared with this many writes of its key: the last ones that began before its transaction ended. */
const maxWrites = 32

/**
 * The candidates that the graph makes visible, if they can be part of a contradiction.
 *
 * Visibility is expensive to determine. `placeOf` gives the position of a version's write in the history, or -1. Steps
 * forward to a later position matter only near steps back, which are misses or among the `known` steps.
 */
export const visibleMisses = (
  graph: Digraph.Digraph,
  writes: ReadonlyArray<Access>,
  accesses: ReadonlyArray<Access>,
  placeOf: (access: Access) => number,
  known: ReadonlyArray<Digraph.Edge> = []
): ReadonlyArray<Miss> => {
  const isBack = (before: Access, after: Access): boolean => placeOf(after) <= placeOf(before)
  const back = Digraph.closingEdges(graph, candidates(writes, accesses, isBack))
  if (back.length + known.length === 0) {
    return []
  }
  const steps = back.map(({ after, before }) => ({ source: placeOf(before), target: placeOf(after) }))
  const stretchOf = Digraph.stretches(graph.size, [...known, ...steps.filter(({ target }) => target >= 0)])
  const mayMatter = (before: Access, after: Access): boolean =>
    isBack(before, after) || stretchOf[placeOf(before)] === stretchOf[placeOf(after)]
  return Digraph.closingEdges(graph, candidates(writes, accesses, mayMatter))
}

/** Returns one missed write for each key that was read as null although a write to it was visible. */
export const nullMisses = ({ initial }: TransactionHistory, misses: ReadonlyArray<Miss>): ReadonlyArray<Miss> => [
  ...new Map(misses.filter(({ after }) => after.value === initial).map((miss) => [miss.after.key, miss])).values()
]
