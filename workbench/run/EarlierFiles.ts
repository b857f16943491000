/**
 * Real files outlive a run, so a right node may start with the data of an earlier test. Only the history decides whether
 * it did: its first reads show values that no client has written yet, and all anomalies can follow from those values.
 */
import { Number as Numbers, Predicate } from "effect"
import type { Finding } from "../checkers/findings/Finding.ts"
import { logs } from "../checkers/findings/logs.ts"
import { transactions } from "../checkers/findings/transactions.ts"
import { visitRecords } from "../checkers/kafka/Observations.ts"
import type { CheckOptions } from "../checkers/Verdict.ts"
import { canonical } from "../data/JsonValue.ts"
import { list } from "../data/list.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { type ClientOperation, clientOperations, type History, nodeName } from "../record/History.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import { workloads } from "../workloads/Workloads.ts"
import type { Doubt } from "./Doubt.ts"

/** The doubt about a run on real files. Undefined if its nodes seem to have started empty. */
export const doubt = (workload: AnyWorkload, history: History, options: CheckOptions): Doubt | undefined => {
  const suspicion = suspect(workload, history, options)
  if (suspicion === undefined) {
    return undefined
  }
  const { explains, node, values } = suspicion
  const problem =
    `seems to have started with the files of an earlier test: it returned ${list([...new Set(values)].slice(0, 3).map(String))}, ` +
    "which no client had written yet, so the run has no verdict. Delete the node's files before each run, and test one seed at a time"
  return ({ anomalies }) => {
    const findings = anomalies.flatMap(({ finding }) => finding ?? [])
    return findings.length > 0 && explains(findings) ? { node, problem } : undefined
  }
}

/** A node whose first reads have shown values that no client had written yet. */
interface Suspicion {
  readonly node: string
  readonly values: ReadonlyArray<number>
  /** Whether the data of an earlier test can cause all anomalies of the run. */
  readonly explains: (findings: ReadonlyArray<Finding>) => boolean
}

const suspect = (workload: AnyWorkload, history: History, options: CheckOptions): Suspicion | undefined => {
  switch (workload) {
    case workloads.broadcast:
    case workloads["g-set"]:
      return ofSets(firstReads(workload, history, options))
    case workloads["g-counter"]:
    case workloads["pn-counter"]:
      return ofCounter(history, options)
    case workloads["lin-kv"]:
      return ofStore(workload, history, options)
    case workloads.kafka:
    case workloads["txn-list-append"]:
    case workloads["txn-rw-register"]:
      return ofKeys(firstReads(workload, history, options))
    default:
      return undefined
  }
}

/** One value may be a placeholder. A value that appears only after the first reads was invented during the run. */
const ofSets = (reads: ReadonlyArray<FirstRead>): Suspicion | undefined => {
  const read = reads.find(({ unwritten }) => unwritten.length > 1)
  const atStart = new Set(reads.flatMap(({ values }) => values))
  const explains: Suspicion["explains"] = (findings) =>
    findings.every((finding) => finding.kind === "phantom" && atStart.has(finding.value))
  return read && { node: read.node, values: read.unwritten, explains }
}

/**
 * Every test writes the same numbers to a key, so an old value passes for a new one, and most anomalies can follow. A node
 * that confuses keys shows unwritten values too. So one value must be original, or an offset committed without a client.
 */
const ofKeys = (reads: ReadonlyArray<FirstRead>): Suspicion | undefined => {
  const early = reads.filter(({ unwritten }) => unwritten.length > 0)
  const original = early.find(({ isOriginal }) => isOriginal)
  const node = (original ?? early[0])?.node
  const values = early.flatMap((read) => (read.node === node ? read.unwritten : []))
  const explains: Suspicion["explains"] = (findings) =>
    (original !== undefined || findings.some(({ kind }) => kind === "phantom-commit")) &&
    findings.every(({ kind }) => (kind in logs || kind in transactions) && !neverFromFiles.has(kind))
  return node === undefined || values.length < 2 ? undefined : { node, values, explains }
}

/** Old data neither loses nor changes what clients write now. */
const neverFromFiles: ReadonlySet<Finding["kind"]> = new Set([
  "changed-transaction",
  "changed-write",
  "hidden-records",
  "inconsistent-offsets",
  "lost-record",
  "refused-commit",
  "unseen"
])

/** A test uses few keys. So one value is enough, if its key is linearizable from that value on. */
const ofStore = (workload: AnyWorkload, history: History, options: CheckOptions): Suspicion | undefined => {
  const read = firstReads(workload, history, options).find(({ isOriginal }) => isOriginal)
  if (read === undefined) {
    return undefined
  }
  const { key, node, unwritten } = read
  const ofKey = history.filter(({ value }) => Array.isArray(value) && value[0] === key)
  const explains: Suspicion["explains"] = (findings) =>
    findings.every(({ kind }) => kind === "nonlinearizable" || kind === "wrong-refusal") &&
    workload.check(ofKey, { ...options, initialValue: unwritten[0]! }).validity === true
  return { node, values: unwritten, explains }
}

/**
 * A first read is further from zero than the additions so far and one more can take it. The final reads must be wrong
 * by that much, or by the sum of all first reads, if each node has kept only its own total.
 */
const ofCounter = (history: History, options: CheckOptions): Suspicion | undefined => {
  const firsts = new Map<string, { readonly total: number; readonly added: number }>()
  let added = 0
  for (const operation of clientOperations(history)) {
    const { f, type, value } = operation
    if (Predicate.isNumber(value) && type === (f === "add" ? "invoke" : "ok")) {
      if (f === "add") {
        added += Math.abs(value)
      } else {
        getOrInsert(firsts, nodeName(operation, options), () => ({ total: value, added }))
      }
    }
  }
  const [node, first] = [...firsts].find(([, { added, total }]) => Math.abs(total) > added + maxAddition) ?? []
  if (node === undefined || first === undefined) {
    return undefined
  }
  const starts = [-1, 1].flatMap((sign) => [
    first.total + sign * first.added,
    Numbers.sumAll(Array.from(firsts.values(), ({ added, total }) => total + sign * added))
  ])
  const [lowest, highest] = [Math.min(...starts), Math.max(...starts)]
  const isShifted = (finding: Finding): boolean =>
    finding.kind === "final-read-unacceptable" &&
    finding.expected.some(
      ([low, high]) => low + lowest <= Number(finding.returned) && Number(finding.returned) <= high + highest
    )
  const explains: Suspicion["explains"] = (findings) => findings.every(isShifted)
  return { node, values: [first.total], explains }
}

const maxAddition = 5

/** The first answer of a node about a key. A set has no key. */
interface FirstRead {
  readonly node: string
  readonly key: unknown
  readonly values: ReadonlyArray<unknown>
  /** The distinct values that a client of a test may write, but that none had begun to write to this key. */
  readonly unwritten: ReadonlyArray<number>
  /** Whether one of those values can be neither that of another key, nor a garbled write of a transaction. */
  readonly isOriginal: boolean
}

const firstReads = (workload: AnyWorkload, history: History, options: CheckOptions): ReadonlyArray<FirstRead> => {
  const [byKey, anywhere] = [new Map<unknown, Set<unknown>>(), new Set<unknown>()]
  const reads = new Map<string, FirstRead>()
  const describe = (node: string, f: string, key: unknown, values: ReadonlyArray<unknown>): FirstRead => {
    // Zero is the usual placeholder of a missing key.
    const lowest = key === undefined ? 0 : 1
    const numbers = [...new Set(values)].filter((value): value is number => Number.isInteger(value))
    const unwritten = numbers.filter((value) => value >= lowest && byKey.get(key)?.has(value) !== true)
    const isOriginal = unwritten.some((value) => !anywhere.has(value)) && !(f === "txn" && byKey.has(key))
    return { node, key, values, unwritten, isOriginal }
  }
  for (const operation of clientOperations(history)) {
    if (operation.type === "invoke") {
      for (const { key, value } of isConfirmation(operation)
        ? []
        : (workload.written ?? workload.rewritten)!(operation)) {
        getOrInsert(byKey, key, () => new Set()).add(value)
        anywhere.add(value)
      }
    } else if (operation.type === "ok") {
      const node = nodeName(operation, options)
      visitAnswers(workload, operation, (key, answer) =>
        getOrInsert(reads, `${node} ${canonical(key ?? null)}`, () =>
          describe(node, operation.f, key, [answer()].flat())
        )
      )
    }
  }
  return [...reads.values()]
}

/** Whether an operation is a cas from a value to the same value, which cannot be the origin of that value. */
const isConfirmation = ({ f, value }: ClientOperation): boolean => {
  const [, from, to] = [value].flat(2)
  return f === "cas" && from === to
}

/** Visits each key that a successful operation has read. `answer` returns its value or values, which may be many. */
const visitAnswers = (
  workload: AnyWorkload,
  operation: ClientOperation,
  visit: (key: unknown, answer: () => unknown) => void
): void => {
  const { f } = operation
  if (f === "poll") {
    visitRecords(
      operation,
      f,
      (key, records) => records.length > 0 && visit(key, () => records.map(({ value }) => value))
    )
  } else if (f === "txn") {
    const steps = (operation.value ?? []) as ReadonlyArray<ReadonlyArray<unknown>>
    steps.forEach(([step, key, value]) => step === "r" && visit(key, () => value))
  } else if (workload === workloads["lin-kv"] && f !== "write") {
    const [key, value] = [operation.value].flat()
    visit(key, () => (f === "cas" ? [value].flat()[0] : value))
  } else if (f === "read") {
    visit(undefined, () => operation.value)
  }
}
