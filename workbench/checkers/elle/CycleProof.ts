/** The proof of a cycle of dependencies: its name, its steps, and every transaction on which a step rests. */
import type { Anomaly } from "../Verdict.ts"
import type * as Facts from "../findings/transactions.ts"
import type { AnomalyName } from "./ConsistencyModel.ts"
import { type Dependencies, type Dependency, picture } from "./DependencyGraph.ts"
import { among, entries, valueOf, versionOf } from "./Explanation.ts"
import { entryOf, isWrite, type Transaction } from "./Transaction.ts"
import { listWitness, type Witness } from "./Versions.ts"

type Source = Pick<Dependencies, "history" | "witnessOf">

export const explainCycle = (source: Source, steps: ReadonlyArray<Dependency>, name = anomalyOf(steps)): Anomaly => {
  const members = steps.map(({ from }) => from)
  const { factsOf, operations, transactions } = proofOf(source, members, steps)
  const finding = { kind: shapeOf(steps), name, steps: steps.map(factsOf) }
  return among(transactions, finding, operations, { picture: picture(source.history, steps) })
}

/**
 * The `transactions` T1, T2, … of a proof, which are the `members` of its cycles and then the witnesses of its steps.
 * Its `operations` include the invocations which prove that a transaction began after another had ended.
 */
export const proofOf = (source: Source, members: ReadonlyArray<Transaction>, steps: ReadonlyArray<Dependency>) => {
  const { history } = source
  const witnesses = new Map(steps.map((step) => [step, witnessOf(source, step)]))
  const all = [...witnesses.values()].filter((witness) => witness !== undefined)
  const further = all.flatMap((witness) => ("reader" in witness ? witness.reader : [witness.earlier, witness.later]))
  const cited = [...members, ...further]
  const transactions = [...new Set([...cited, ...members.flatMap((member) => readerOfUnknown(source, member, cited))])]
  const beginnings = [
    ...steps.flatMap(({ relation, to }) => (relation === "realtime" ? to.invocation : [])),
    ...all.flatMap((witness) => ("order" in witness && witness.order === "realtime" ? witness.later.invocation : []))
  ]
  const numberOf = (transaction: Transaction) => transactions.indexOf(transaction) + 1

  const shown = (witness: Witness, next: number): Facts.Witness => {
    if ("reader" in witness) {
      return { reader: numberOf(witness.reader), hasNext: witness.hasNext }
    }
    const { earlier, later, order } = witness
    const verb = later.externalReads.some(({ version }) => version === next) ? "read" : "wrote"
    return { earlier: numberOf(earlier), later: numberOf(later), order, verb }
  }
  const factsOf = (step: Dependency): Facts.Dependency => {
    const { from, next, relation, to, version } = step
    const [ends, witness] = [{ from: numberOf(from), to: numberOf(to) }, witnesses.get(step)]
    if (relation === "realtime") {
      return { ...ends, relation }
    }
    if (relation === "process" || version === undefined) {
      return { ...ends, relation: "process", process: Number(entryOf(from).process) }
    }
    const replacement = { next: next === undefined ? null : valueOf(history, next) }
    return {
      ...ends,
      relation,
      ...versionOf(history, version),
      ...replacement,
      ...(witness && { shownBy: shown(witness, next!) })
    }
  }
  return { transactions, operations: entries(transactions, beginnings), factsOf }
}

/** A read of a list is its own witness: every element that it lacks was appended later. An assumed order has none. */
const witnessOf = ({ history, witnessOf }: Source, step: Dependency): Witness | undefined => {
  const { next, relation, version } = step
  if (version === undefined || next === undefined || "assumes" in step) {
    return undefined
  }
  if (history.over === "registers") {
    return witnessOf?.(version, next)
  }
  return relation === "ww" ? listWitness(history, version, next) : undefined
}

/** A transaction whose read proves that a transaction of unknown outcome took place, unless one is `cited` already. */
const readerOfUnknown = ({ history }: Source, writer: Transaction, cited: ReadonlyArray<Transaction>) => {
  const written = new Set(writer.microOperations.filter(isWrite).map(({ version }) => version))
  const readers = (writer.status === "info" ? history.reads : [])
    .filter(({ elements, version }) => (elements ?? [version]).some((each) => written.has(each)))
    .map(({ transaction }) => transaction)
  return readers.some((reader) => cited.includes(reader)) ? [] : readers.slice(0, 1)
}

export type Shape = "G0" | "G1c" | "G-single-item" | "G-nonadjacent-item" | "G2-item"

/** Adya's name for the data dependencies of a cycle, with the additional order that it needs. */
export const anomalyOf = (steps: ReadonlyArray<Dependency>): AnomalyName => {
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
