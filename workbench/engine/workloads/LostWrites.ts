/**
 * `lost-write`: acknowledged writes that disappear. Most consistency models allow reads of old values, so Maelstrom
 * also accepts a store that forgets. These checks only give warnings.
 */
import type { Anomaly } from "../checkers/Verdict.ts"
import { getOrInsert } from "../collections/MultiMap.ts"
import { content, entries, keyName, name, state, valueName, wrote } from "../elle/Explanation.ts"
import { allAccesses, externalAccesses, type Transaction, type TransactionHistory } from "../elle/Transaction.ts"
import { writersOf } from "../elle/Versions.ts"
import type { ClientBinding } from "../history/History.ts"
import { agree, type FinalRead, finalReads, nodesOf } from "./FinalState.ts"

/** The writes that registers lost: as the final reads show, or if there are none, as {@link unreadWrites} does. */
export const lostWrites = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> =>
  finalReads(history).size === 0 ? summary(unreadWrites(history, binding), "write") : lostInTheEnd(history, binding)

/** The appends that lists lost. */
export const lostAppends = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> => {
  const final = finalReads(history)
  return summary(final.size === 0 ? unreadWrites(history, binding) : missingInTheEnd(history, final), "append")
}

/** A lost write, with the transactions that prove it. */
interface LostWrite {
  readonly message: () => string
  readonly transactions: ReadonlyArray<Transaction>
}

/** A store that forgets does so many times, so only the first case is shown. */
const summary = (found: ReadonlyArray<LostWrite>, noun: string): ReadonlyArray<Anomaly> => {
  const count = found.length
  return found.slice(0, 1).map(({ message, transactions }) => ({
    name: "lost-write",
    message: `${message()}${count === 1 ? "" : ` (the first of ${count} lost ${noun}s)`}.`,
    operations: entries(transactions)
  }))
}

/** Appends that are missing from all final reads of their key. */
const missingInTheEnd = (
  history: TransactionHistory,
  final: ReadonlyMap<number, ReadonlyArray<FinalRead>>
): ReadonlyArray<LostWrite> => {
  const contained = new Set([...final.values()].flat().flatMap(({ read }) => read.elements ?? []))
  return writersOf(history, allAccesses).writers.flatMap((writer, version) => {
    const [last] = final.get(history.versions.first(version)) ?? []
    if (writer === undefined || last === undefined || contained.has(version)) {
      return []
    }
    const message = () =>
      `${name(1, writer)} ${wrote(history, version)} and was acknowledged, but the final reads do not contain it: ` +
      `${name(2, last.reader)} read ${content(history, last.read)}`
    return [{ message, transactions: [writer, last.reader] }]
  })
}

/**
 * Acknowledged writes that no read returned, in a history without final reads.
 *
 * Reads may be old, so a write only counts as lost if a later transaction at the same node read the key without it,
 * though it did see a write that began after this one was acknowledged. A register must be null again.
 */
const unreadWrites = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<LostWrite> => {
  const nodeOf = nodesOf(binding)
  const { writers } = writersOf(history, history.over === "lists" ? allAccesses : externalAccesses)
  const wasRead = new Uint8Array(history.versions.size)
  const lastReads = new Map<string, Map<number, FinalRead & { readonly newest: number }>>()
  for (const reader of history.transactions) {
    const reads = reader.externalReads
    const newest = Math.max(-1, ...reads.map(({ version }) => writers[version]?.invocation.index ?? -1))
    const ofNode = getOrInsert(lastReads, nodeOf(reader), () => new Map())
    for (const read of reads) {
      for (const version of read.elements ?? [read.version]) {
        wasRead[version] = 1
      }
      ofNode.set(read.key, { reader, read, newest })
    }
  }
  return writers.flatMap((writer, version) => {
    const last =
      writer === undefined || wasRead[version] === 1
        ? undefined
        : lastReads.get(nodeOf(writer))?.get(history.versions.first(version))
    const acknowledged = writer?.completion?.index ?? Infinity
    if (writer === undefined || last === undefined || last.reader.invocation.index < acknowledged) {
      return []
    }
    // A register may have been overwritten.
    if (last.newest < acknowledged || (history.over === "registers" && last.read.value !== history.initial)) {
      return []
    }
    const message = () =>
      `${name(1, writer)} ${wrote(history, version)} and was acknowledged, but no read returned it: ` +
      `${name(2, last.reader)} read ${content(history, last.read)} at the same node, which already had later writes`
    return [{ message, transactions: [writer, last.reader] }]
  })
}

/**
 * `lost-write`: at the end all nodes return an old value of a key, although an acknowledged write replaced it. This
 * asks for the minimum that any store provides: null does not come back, and if a client of a node begins a write after
 * another write at the same node was acknowledged, the earlier write does not win.
 */
const lostInTheEnd = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> => {
  const nodeOf = nodesOf(binding)
  const { writers } = writersOf(history)
  const writes = Map.groupBy(
    writers.flatMap((writer, version) => (writer === undefined ? [] : [{ writer, version }])),
    ({ version }) => history.versions.first(version)
  )
  /** Whether a write began after another one at the same node was acknowledged. */
  const isLater = (writer: Transaction, kept: Transaction) =>
    kept.completion !== undefined && writer.invocation.index > kept.completion.index && nodeOf(writer) === nodeOf(kept)

  return [...finalReads(history)].flatMap(([key, reads]) => {
    const { read, reader } = reads[0]!
    const kept = writers[read.version]
    // A transaction of unknown outcome may have written last. And if nodes disagree, that is the bug to report.
    if ((kept === undefined && read.value !== history.initial) || !agree(reads)) {
      return []
    }
    const lost = writes.get(key)?.findLast(({ writer }) => kept === undefined || isLater(writer, kept))
    if (lost === undefined) {
      return []
    }
    const { version, writer } = lost
    const inTheEnd = `In the end key ${keyName(history, key)} is ${valueName(history, read.value)}`
    const wrote = `wrote ${state(history, version)}`
    return kept === undefined
      ? {
          name: "lost-write",
          message: `${inTheEnd}, though ${name(1, writer)} ${wrote} and was acknowledged.`,
          operations: entries([writer, reader])
        }
      : {
          name: "lost-write",
          message: `${inTheEnd}, which ${name(1, kept)} wrote, though ${name(2, writer)} ${wrote} at the same node after that.`,
          operations: entries([kept, writer, reader], [writer.invocation])
        }
  })
}
