/** Follows each value of a growing set through all reads of a history, for the verdict and for warnings. */
import { isFinalRead, unansweredFinalReads } from "./FinalReads.ts"
import type { Anomaly, CheckOptions } from "./Verdict.ts"
import { type GrowingList, prefixOf } from "../data/GrowingList.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { type Finding, found } from "./findings/Finding.ts"
import { type ClientOperation, clientOperations, type History, nodeIndex, nodeName, pairs } from "../record/History.ts"
import { canonical, untyped, ValueIndex } from "../data/JsonValue.ts"

/**
 * A value that a client tried to add. Entries of the history are given by their index, or are -1 if there is none.
 *
 * - `known`: the first proof that the value is in the set: its acknowledgement, or a read that contains it.
 * - `lastPresent`, `lastAbsent`: the last invocations of successful reads with and without the value.
 * - `firstProof`: like `known`, but the read may contain the value in another JSON type.
 * - `heldBy`, `mistypedBy`: the latest read that contains the value, in its own JSON type and in another.
 */
export interface SetElement {
  readonly value: unknown
  known: number
  lastPresent: number
  lastAbsent: number
  firstProof: number
  heldBy: number
  mistypedBy: number
}

/**
 * A value is `stable` if the last read contains it, and `lost` if the last read lacks it although that read began after
 * the value was known. A read that began earlier may have taken place before the addition.
 */
export const outcomeOf = ({ known, lastAbsent, lastPresent }: SetElement): "stable" | "lost" | "never-read" =>
  known === none ? "never-read" : lastAbsent < lastPresent ? "stable" : known < lastAbsent ? "lost" : "never-read"

/**
 * Returns the values in order of sending, and the bugs that Maelstrom's checker does not report, see
 * `findings/sets.ts`. A warning is given once for each value, or for each node that lacks the value. Lost values are in
 * the verdict already, and are not reported as missing again.
 */
export const follow = (history: History, add: string, options: CheckOptions) => {
  const counterparts = pairs(history)
  const numbers = new ValueIndex()
  const elements: Array<SetElement> = []
  const byUntyped = new Map<string, SetElement>()
  /** Reads that share a list look up its values only once. */
  const lookups = new Map<GrowingList, Array<SetElement | undefined>>()
  /** By node and number of a value: the node's first read that contains the value. */
  const firstSeen: Array<Array<number>> = []
  const finalReads = new Map<ClientOperation, ReadonlySet<SetElement>>()
  const warnings = new Map<string, { readonly anomaly: Anomaly; readonly missing: SetElement | undefined }>()

  const elementOf = (value: unknown): SetElement | undefined => elements[numbers.get(value) ?? none]
  const invocationOf = (read: ClientOperation): ClientOperation => counterparts.get(read) ?? read
  const warn = (finding: Finding, subject: string, operations: ReadonlyArray<ClientOperation>, missing?: SetElement) =>
    getOrInsert(warnings, `${finding.kind} ${subject}`, () => ({
      missing,
      anomaly: found(finding, operations, missing && { about: missing.value })
    }))

  /** Marks the values that a read contains, and warns of duplicates and of values that no client sent. */
  const mark = (read: ClientOperation): void => {
    const [node, ended] = [nodeName(read, options), read.index]
    const prefix = prefixOf(read)
    const list: ReadonlyArray<unknown> = prefix?.list.elements ?? (Array.isArray(read.value) ? read.value : [])
    const { length } = prefix ?? list
    const held = prefix === undefined ? [] : getOrInsert(lookups, prefix.list, () => [])
    const strays = new ValueIndex()
    for (let place = 0; place < length; place++) {
      const element = (held[place] ??= elementOf(list[place]))
      if (element === undefined ? strays.get(list[place]) !== undefined : element.heldBy === ended) {
        const value = element === undefined ? list[place] : element.value
        warn({ kind: "duplicated", node, value }, canonical(value), [read])
      } else if (element === undefined) {
        strays.add(list[place])
      } else {
        element.heldBy = ended
      }
    }
    const mistyped = strays.values.flatMap((value) => {
      const element = byUntyped.get(untyped(value))
      if (element === undefined) {
        warn({ kind: "phantom", node, value }, canonical(value), [read])
        return []
      }
      warn({ kind: "wrong-type", node, value, sent: element.value }, canonical(value), [read])
      element.mistypedBy = ended
      return element
    })
    if (isFinalRead(read)) {
      finalReads.set(read, new Set([...held.slice(0, length).filter((each) => each !== undefined), ...mistyped]))
    }
  }

  /** Updates every value after a read was marked, and warns of values that the node returned before and now lacks. */
  const advance = (read: ClientOperation): void => {
    const [invocation, node] = [invocationOf(read), nodeName(read, options)]
    const [began, ended] = [invocation.index, read.index]
    const seen = (firstSeen[nodeIndex(read, options)] ??= [])
    for (let number = 0; number < elements.length; number++) {
      const element = elements[number]!
      const first = (seen[number] ??= none)
      if (element.heldBy === ended) {
        element.lastPresent = Math.max(element.lastPresent, began)
        element.known = earliest(element.known, ended)
      } else {
        element.lastAbsent = Math.max(element.lastAbsent, began)
      }
      const isHeld = element.heldBy === ended || element.mistypedBy === ended
      if (isHeld && first === none) {
        seen[number] = ended
        element.firstProof = earliest(element.firstProof, ended)
      } else if (!isHeld && first >= 0 && first < began) {
        const finding = { kind: "forgotten", node, value: element.value, seen: first, entry: ended } as const
        warn(finding, `${node} ${number}`, [history[first] as ClientOperation, invocation, read], element)
        seen[number] = reported
      }
    }
  }

  for (const operation of clientOperations(history)) {
    const { f, index, type } = operation
    if (f === add && type === "invoke") {
      const element = (elements[numbers.add(operation.value)] ??= unread(operation.value))
      // A value that is sent again starts anew.
      element.known = element.lastPresent = element.lastAbsent = none
      byUntyped.set(untyped(operation.value), element)
    } else if (f === add && type === "ok") {
      const element = elementOf(operation.value)
      if (element !== undefined) {
        element.known = earliest(element.known, index)
        element.firstProof = earliest(element.firstProof, index)
      }
    } else if (f === "read" && type === "ok") {
      mark(operation)
      advance(operation)
    }
  }

  const firstHolders = new Map<SetElement, ClientOperation>()
  finalReads.forEach((held, read) => held.forEach((element) => getOrInsert(firstHolders, element, () => read)))
  for (const [read, held] of finalReads) {
    const node = nodeName(read, options)
    for (const [element, other] of firstHolders) {
      // A value without an earlier proof may have appeared while the final reads ran.
      const isMissing = !held.has(element) && element.firstProof < invocationOf(read).index
      const subject = `${node} ${numbers.get(element.value)}`
      if (isMissing && outcomeOf(element) !== "lost" && !warnings.has(`forgotten ${subject}`)) {
        const facts = { node, value: element.value, holder: nodeName(other, options), entry: read.index }
        warn(
          { kind: "sets-disagree", ...facts },
          subject,
          read.index < other.index ? [read, other] : [other, read],
          element
        )
      }
    }
  }
  const shown = [...warnings.values()].filter(({ missing }) => missing === undefined || outcomeOf(missing) !== "lost")
  return { elements, warnings: [...shown.map(({ anomaly }) => anomaly), ...unansweredFinalReads(history, options)] }
}

/** In place of an index: there is no such entry, or the loss of the value was reported. */
const none = -1
const reported = -2

const unread = (value: unknown): SetElement => ({
  value,
  known: none,
  lastPresent: none,
  lastAbsent: none,
  firstProof: none,
  heldBy: none,
  mistypedBy: none
})

const earliest = (first: number, next: number): number => (first === none ? next : first)
