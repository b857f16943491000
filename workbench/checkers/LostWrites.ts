/**
 * `lost-write`: acknowledged writes that disappear. Most consistency models allow reads of old values, so Maelstrom
 * also accepts a store that forgets. These checks only give warnings.
 *
 * Only final reads can prove a loss. Any earlier read may be old, even if it shows writes that began later.
 */
import type { Anomaly } from "./Verdict.ts"
import { among, content, entries, versionOf } from "./elle/Explanation.ts"
import { allAccesses, type Transaction, type TransactionHistory } from "./elle/Transaction.ts"
import { writersOf } from "./elle/Versions.ts"
import type { ClientBinding } from "../record/History.ts"
import { agree, finalReads, nodesOf } from "./FinalState.ts"

/** Appends that are missing from all final reads of their key. Only the first is shown, as there may be many. */
export const lostAppends = (history: TransactionHistory): ReadonlyArray<Anomaly> => {
  const final = finalReads(history)
  if (final.size === 0) {
    return []
  }
  const contained = new Set([...final.values()].flat().flatMap(({ read }) => read.elements ?? []))
  const lost = writersOf(history, allAccesses).writers.flatMap((writer, version) => {
    const [last] = final.get(history.versions.first(version)) ?? []
    return writer === undefined || last === undefined || contained.has(version) ? [] : { last, writer, version }
  })
  return lost.slice(0, 1).map(({ last: { read, reader }, version, writer }) =>
    among([writer, reader], {
      kind: "unread-write",
      ...versionOf(history, version),
      read: content(history, read),
      isFinal: true,
      count: lost.length
    })
  )
}

/**
 * At the end all nodes return an old value of a register, although an acknowledged write replaced it. This
 * asks for the minimum that any store provides: null does not come back, and if a client of a node begins a write after
 * another write at the same node was acknowledged, the earlier write does not win.
 */
export const lostWrites = (history: TransactionHistory, binding: ClientBinding): ReadonlyArray<Anomaly> => {
  const final = finalReads(history)
  if (final.size === 0) {
    return []
  }
  const nodeOf = nodesOf(binding)
  const { writers } = writersOf(history)
  const writes = Map.groupBy(
    writers.flatMap((writer, version) => (writer === undefined ? [] : [{ writer, version }])),
    ({ version }) => history.versions.first(version)
  )
  /** Whether a write began after the kept write was acknowledged at the same node. */
  const isLater = (writer: Transaction, kept: Transaction) =>
    kept.completion !== undefined && writer.invocation.index > kept.completion.index && nodeOf(writer) === nodeOf(kept)

  return [...final].flatMap(([key, reads]): Anomaly | [] => {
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
