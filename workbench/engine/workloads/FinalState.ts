/**
 * Checks the final reads of transactional workloads, after faults are healed and the nodes had time to converge.
 *
 * No consistency model of Elle determines when a write must be visible at other nodes, or forbids reads of old values,
 * so Maelstrom accepts nodes that diverge or that store nothing. These checks only give warnings.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import { content, entries, keyName, name, state } from "../elle/Explanation.ts"
import type { MicroOperation, Transaction, TransactionHistory } from "../elle/Transaction.ts"
import { writersOf } from "../elle/Versions.ts"
import { type ClientBinding, isClientOperation, nodeName } from "../history/History.ts"

/**
 * Diverged replicas. Replicas that never agree lack eventual consistency: total propagation and consistent ordering
 * (Terry et al., "Session Guarantees for Weakly Consistent Replicated Data", 1994).
 *
 * - `final-reads-disagree`: two nodes return different values for a key, neither of which may have appeared while the
 *   final reads ran.
 * - `unheard-writes`: a node that disagrees has never returned a write that another node acknowledged.
 *
 * Empty if the history has no final reads.
 */
export const divergence = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> => {
  const nodeOf = nodesOf(binding)
  const byKey = finalReads(history)
  const different = [...byKey].filter(([, reads]) => !agree(reads))
  if (different.length === 0) {
    return []
  }
  const isNew = firstReadInTheEnd(history)
  const disputed = different.filter(([, reads]) => !agree(reads.filter(({ read }) => !isNew(read))))
  const [first] = disputed
  if (first === undefined) {
    return []
  }
  const [key, reads] = first
  const { writers } = writersOf(history)
  const disputing = new Set(reads.flatMap(({ read }) => writers[read.version] ?? []))
  const said = reads.map(({ read, reader }) => `${nodeOf(reader)} says ${content(history, read)}`)
  return [
    {
      name: "final-reads-disagree",
      message:
        `The final reads disagree on ${disputed.length} of ${byKey.size} keys: ` +
        `of key ${keyName(history, key)}, ${said.join(", ")}.`,
      // With the writes, messages show how each value came about.
      operations: entries([...disputing, ...reads.map(({ reader }) => reader)])
    },
    ...unheardWrites(
      history,
      disputed.flatMap(([, reads]) => reads),
      nodeOf
    )
  ]
}

/** Whether all final reads of a key returned the same. */
export const agree = (reads: ReadonlyArray<FinalRead>): boolean =>
  reads.every(({ read }) => read.version === reads[0]!.read.version)

/** Finds writes of unknown outcome that no transaction read before the end, so they may have taken place only then. */
const firstReadInTheEnd = (history: TransactionHistory): ((read: MicroOperation) => boolean) => {
  const { writers } = writersOf(history)
  const before = history.transactions.filter(({ invocation }) => invocation.final !== true)
  const readBefore = new Set(before.flatMap(({ externalReads }) => externalReads.map(({ version }) => version)))
  return ({ value, version }) => value !== history.initial && writers[version] === undefined && !readBefore.has(version)
}

const unheardWrites = (
  history: TransactionHistory,
  disputed: ReadonlyArray<FinalRead>,
  nodeOf: (transaction: Transaction) => string
): ReadonlyArray<Anomaly> => {
  const { writers } = writersOf(history)
  const hearing = new Set<string>()
  for (const reader of history.transactions) {
    for (const { version } of reader.externalReads) {
      const writer = writers[version]
      if (writer !== undefined && nodeOf(writer) !== nodeOf(reader)) {
        hearing.add(nodeOf(reader))
      }
    }
  }
  const found: Array<Anomaly> = []
  for (const { read, reader } of disputed) {
    const node = nodeOf(reader)
    const other = hearing.has(node)
      ? -1
      : writers.findIndex(
          (writer, version) =>
            writer !== undefined && history.versions.first(version) === read.key && nodeOf(writer) !== node
        )
    const writer = writers[other]
    if (writer !== undefined) {
      hearing.add(node)
      found.push({
        name: "unheard-writes",
        message:
          `No read at ${node} ever showed what another node wrote: ${name(1, writer)} wrote ` +
          `${state(history, other)} at ${nodeOf(writer)}, and in the end ${name(2, reader)} read ` +
          `${content(history, read)} there.`,
        operations: entries([writer, reader])
      })
    }
  }
  return found
}

/** A key's value in a final transaction. */
export interface FinalRead {
  readonly reader: Transaction
  readonly read: MicroOperation
}

/** The final reads of each key. */
export const finalReads = ({ transactions }: TransactionHistory): ReadonlyMap<number, ReadonlyArray<FinalRead>> => {
  const final = transactions.filter(({ invocation, status }) => invocation.final === true && status === "ok")
  return Map.groupBy(
    final.flatMap((reader) => reader.externalReads.map((read) => ({ reader, read }))),
    ({ read }) => read.key
  )
}

/** The node that executed a transaction. */
export const nodesOf =
  (binding: ClientBinding) =>
  ({ invocation }: Transaction): string =>
    isClientOperation(invocation) ? nodeName(invocation, binding) : ""
