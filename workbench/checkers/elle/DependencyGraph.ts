/**
 * Dependency graph: which transactions depend on which others, and why.
 *
 * This is Adya's direct serialization graph. Like Elle's, it can also include the client or real-time order.
 */
import { Record } from "effect"
import type { PictureOf } from "../Verdict.ts"
import { label } from "../../data/JsonValue.ts"
import * as Digraph from "./Digraph.ts"
import { versionName, versionOf } from "./Explanation.ts"
import {
  type Accesses,
  entryOf,
  type Objects,
  precedence,
  type Transaction,
  type TransactionHistory
} from "./Transaction.ts"
import { readersOf, type WitnessOf, type Writers } from "./Versions.ts"

/**
 * The inputs of the graph.
 *
 * - `accesses`: the reads and writes that count.
 * - `versions`: the order of versions, with edges from each version to later versions of the same key.
 * - `witnessOf`: the transactions that show an edge between versions of a register.
 * - `writers`: the transaction that wrote each version.
 * - `order`: the additional order of transactions.
 */
export interface Dependencies {
  readonly history: TransactionHistory
  readonly accesses: Accesses
  readonly versions: Digraph.Digraph
  readonly witnessOf?: WitnessOf
  readonly writers: Writers
  readonly order: AdditionalOrder
}

/** The order of transactions that a consistency model requires in addition to data dependencies. */
export type AdditionalOrder = "process" | "realtime" | "none"

/**
 * Builds the dependency graph. Its vertices are the indexes of the transactions. It `isEmpty` if it has no edge.
 *
 * - `wr`: the target read a version that the source wrote.
 * - `ww`: the target wrote a version after a version that the source wrote.
 * - `rw`: the target wrote a version after a version that the source read: an anti-dependency.
 *
 * Every reader of null has an `rw` edge to every writer of the key, so for each key the number of edges is bounded by
 * the number of reads times the number of writes.
 */
export const dependencyGraph = ({ accesses, history, versions, writers, order }: Dependencies) => {
  const edges = new Digraph.EdgeList()
  let hasOwnSuccessor = false
  const readers = readersOf(history, accesses)
  for (let version = 0; version < history.versions.size; version++) {
    const writer = writers[version]
    const ofVersion = readers.of(version)
    for (const reader of writer === undefined ? [] : ofVersion) {
      edges.add(writer!.index, reader, Relation.wr)
    }
    for (const successor of Digraph.successors(versions, version)) {
      const next = writers[successor]
      if (next === undefined) {
        continue
      }
      if (writer !== undefined && writer !== next) {
        edges.add(writer.index, next.index, Relation.ww)
      }
      for (const reader of ofVersion) {
        hasOwnSuccessor ||= reader === next.index
        edges.add(reader, next.index, reader === next.index ? 0 : Relation.rw)
      }
    }
  }
  if (order !== "none") {
    for (const [first, second] of precedence[order](history.transactions)) {
      edges.add(first.index, second.index, Relation[order])
    }
  }
  // A transaction that replaced the version it read has an edge to itself in Elle.
  const isEmpty = edges.sources.length === 0 && !hasOwnSuccessor
  return { graph: Digraph.make(history.transactions.length, edges), isEmpty }
}

/**
 * Why one transaction precedes another. An edge can have several relations at once, as the sum of their bits.
 *
 * `ww`, `wr` and `rw` are Adya's write, read and anti-dependencies. `process` is the order of one client's
 * transactions, and `realtime` is the order of transactions that did not overlap.
 */
export const Relation = { ww: 1, wr: 2, rw: 4, process: 8, realtime: 16 } as const

export type RelationName = keyof typeof Relation

/**
 * Selects the relation by which an edge is explained: the first of `ww`, `wr`, `rw`, `process`, `realtime`. For
 * registers `wr` comes before `ww`.
 *
 * Elle explains cycles in this order, and the name of a cycle follows from its explanation.
 */
export const principal = (over: Objects, relations: number): number =>
  // The bits are numbered in that order, so the lowest bit is selected.
  over === "registers" && (relations & Relation.wr) !== 0 ? Relation.wr : relations & -relations

/** One step of a cycle. A data dependency has a `version`. For `ww` and `rw`, `next` replaced that version. */
export interface Dependency {
  readonly relation: RelationName
  readonly from: Transaction
  readonly to: Transaction
  readonly version?: number
  readonly next?: number
}

/** Finds the versions behind an edge with the given relation. */
export const dependency = (
  { accesses, versions }: Dependencies,
  from: Transaction,
  to: Transaction,
  relation: number
): Dependency => {
  const name = Record.keys(Relation).find((each) => Relation[each] === relation) ?? "realtime"
  const step = { relation: name, from, to }
  if (name === "wr") {
    const reads = new Set(accesses.reads(to).map(({ version }) => version))
    const read = accesses.writes(from).find(({ version }) => reads.has(version))
    return read === undefined ? step : { ...step, version: read.version }
  }
  const writes = accesses.writes(to)
  for (const { version } of name === "ww" ? accesses.writes(from) : name === "rw" ? accesses.reads(from) : []) {
    const next = writes.find((write) => Digraph.relationsBetween(versions, version, write.version) !== 0)
    if (next !== undefined) {
      return { ...step, version, next: next.version }
    }
  }
  return step
}

export const picture = (history: TransactionHistory, steps: ReadonlyArray<Dependency>): PictureOf<"dependencies"> => ({
  kind: "dependencies",
  steps: steps.map(({ from, next, relation, to, version }) => ({
    relation,
    from: entryOf(from).index,
    to: entryOf(to).index,
    ...(version !== undefined && {
      key: label(versionOf(history, version).key),
      version: versionName(history, version)
    }),
    ...(next !== undefined && { next: versionName(history, next) })
  }))
})
