/**
 * `lost-write`: acknowledged writes that disappear. Most consistency models allow reads of old values, so Maelstrom
 * also accepts a store that forgets. These checks only give warnings.
 */
import { maxOf } from "../data/Extremes.ts"
import type { Anomaly } from "./Verdict.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { among, content, entries, versionOf } from "./elle/Explanation.ts"
import { allAccesses, externalAccesses, type Transaction, type TransactionHistory } from "./elle/Transaction.ts"
import { writersOf } from "./elle/Versions.ts"
import type { ClientBinding } from "../record/History.ts"
import { agree, type FinalRead, finalReads, nodesOf } from "./FinalState.ts"

/** The writes that registers lost, judged by the final reads. Without final reads, see {@link unreadWrites}. */
export const lostWrites = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> =>
  finalReads(history).size === 0 ? summary(history, unreadWrites(history, binding)) : lostInTheEnd(history, binding)

/** The appends that lists lost. */
export const lostAppends = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> => {
  const final = finalReads(history)
  return summary(history, final.size === 0 ? unreadWrites(history, binding) : missingInTheEnd(history, final))
}

/** A lost write, with a read that lacks it. */
interface LostWrite {
  readonly last: FinalRead
  readonly writer: Transaction
  readonly version: number
}

/** A store usually loses many writes, so only the first case is shown. */
const summary = (history: TransactionHistory, lost: ReadonlyArray<LostWrite>): ReadonlyArray<Anomaly> =>
  lost.slice(0, 1).map(({ last: { read, reader }, version, writer }) =>
    among([writer, reader], {
      kind: "unread-write",
      ...versionOf(history, version),
      read: content(history, read),
      isFinal: reader.invocation.final === true,
      count: lost.length
    })
  )

/** Appends that are missing from all final reads of their key. */
const missingInTheEnd = (
  history: TransactionHistory,
  final: ReadonlyMap<number, ReadonlyArray<FinalRead>>
): ReadonlyArray<LostWrite> => {
  const contained = new Set([...final.values()].flat().flatMap(({ read }) => read.elements ?? []))
  return writersOf(history, allAccesses).writers.flatMap((writer, version) => {
    const [last] = final.get(history.versions.first(version)) ?? []
    return writer === undefined || last === undefined || contained.has(version) ? [] : { last, writer, version }
  })
}

/**
 * Acknowledged writes that no read returned, in a history without final reads.
 *
 * Reads may be old, so a write only counts as lost if a later transaction at the same node read the key without it,
 * though it did see another write that began after the acknowledgement. A register must be null again.
 */
const unreadWrites = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<LostWrite> => {
  const nodeOf = nodesOf(binding)
  const { writers } = writersOf(history, history.over === "lists" ? allAccesses : externalAccesses)
  const wasRead = new Uint8Array(history.versions.size)
  const lastReads = new Map<string, Map<number, FinalRead & { readonly newest: number }>>()
  for (const reader of history.transactions) {
    const reads = reader.externalReads
    const newest = maxOf(reads.map(({ version }) => writers[version]?.invocation.index ?? -1))
    const ofNode = getOrInsert(lastReads, nodeOf(reader), () => new Map())
    for (const read of reads) {
      for (const version of read.elements ?? [read.version]) {
        wasRead[version] = 1
      }
      ofNode.set(read.key, { reader, read, newest })
    }
  }
  return writers.flatMap((writer, version) => {
    if (writer?.completion === undefined || wasRead[version] === 1) {
      return []
    }
    const last = lastReads.get(nodeOf(writer))?.get(history.versions.first(version))
    const isLater = last !== undefined && Math.min(last.reader.invocation.index, last.newest) >= writer.completion.index
    // A register may have been overwritten.
    return isLater && (history.over !== "registers" || last.read.value === history.initial)
      ? { last, writer, version }
      : []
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
  /** Whether a write began after the kept write was acknowledged at the same node. */
  const isLater = (writer: Transaction, kept: Transaction) =>
    kept.completion !== undefined && writer.invocation.index > kept.completion.index && nodeOf(writer) === nodeOf(kept)

  return [...finalReads(history)].flatMap(([key, reads]): Anomaly | [] => {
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
    const finding = { kind: "undone-write", ...versionOf(history, version), read: content(history, read) } as const
    return kept === undefined
      ? among([writer], finding, entries([writer, reader]))
      : among([kept, writer], finding, entries([kept, writer, reader], [writer.invocation]))
  })
}
