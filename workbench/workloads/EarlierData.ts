/**
 * Decides from a history whether a node has started with the data of an earlier test: its first reads show values that
 * no client has written yet, and all anomalies can follow from those values.
 */
import { Array as Arr, Number as Numbers, Predicate } from "effect"
import { isFinalRead } from "../checkers/FinalReads.ts"
import type { Finding } from "../checkers/findings/Finding.ts"
import { logs } from "../checkers/findings/logs.ts"
import { transactions } from "../checkers/findings/transactions.ts"
import { visitRecords } from "../checkers/kafka/Observations.ts"
import type { CheckOptions } from "../checkers/Verdict.ts"
import { canonical } from "../data/JsonValue.ts"
import { getOrInsert } from "../data/MultiMap.ts"
import { type ClientOperation, clientOperations, type History, nodeName } from "../record/History.ts"
import type { AnyWorkload } from "./Workload.ts"

type Suspect = NonNullable<AnyWorkload["earlierData"]>

type Suspicion = NonNullable<ReturnType<Suspect>>

/** One value may be a placeholder. A value that appears only after the first reads was invented during the run. */
export const ofSets: Suspect = (workload, history, options) => {
  const reads = firstReads(workload, history, options)
  const read = reads.find(({ unwritten }) => unwritten.length > 1)
  const atStart = new Set(reads.flatMap(({ values }) => values))
  const explains: Suspicion["explains"] = (findings) =>
    findings.every((finding) => finding.kind === "phantom" && atStart.has(finding.value))
  return read && { node: read.node, values: read.unwritten, explains }
}

/**
 * Every test writes the same numbers to a key, so an old value passes for a new one, and most anomalies can follow. A
 * node that confuses keys shows unwritten values too. So one value must be original, or an offset must be committed
 * that is beyond all records so far.
 */
export const ofKeys: Suspect = (workload, history, options) => {
  const early = firstReads(workload, history, options).filter(({ unwritten }) => unwritten.length > 0)
  const original = early.find(({ isOriginal }) => isOriginal)
  const node = (original ?? early[0])?.node
  const values = early.flatMap((read) => (read.node === node ? read.unwritten : []))
  const explains: Suspicion["explains"] = (findings) =>
    (original !== undefined || (findings.some(({ kind }) => kind === "phantom-commit") && hasSeveralLogs(history))) &&
    findings.every(({ kind }) => (kind in logs || kind in transactions) && !neverFromFiles.has(kind))
  return node === undefined || values.length < 2 ? undefined : { node, values, explains }
}

/** Whether two records have got the same offset, which shows that a node does not keep all keys in one log. */
const hasSeveralLogs = (history: History): boolean => {
  const offsets = clientOperations(history).flatMap(({ f, type, value }) =>
    f === "send" && type === "ok" ? [[value].flat(3)[2]] : []
  )
  return new Set(offsets).size < offsets.length
}

/** Old data neither loses nor changes what clients write now. */
const neverFromFiles: ReadonlySet<Finding["kind"]> = new Set([
  "changed-transaction",
  "changed-write",
  "hidden-records",
  "inconsistent-offsets",
  "internal",
  "lost-record",
  "refused-commit",
  "unseen"
])

/** A test uses few keys. So one value is enough, if its key is linearizable from that value on. */
export const ofStore: Suspect = (workload, history, options) => {
  const read = firstReads(workload, history, options).find(({ isOriginal }) => isOriginal)
  if (read === undefined) {
    return undefined
  }
  const { f, key, node, unwritten } = read
  const ofKey = history.filter(({ value }) => Array.isArray(value) && value[0] === key)
  // A wrong node may accept any cas for a missing key. So a cas counts only if an earlier cas had found the key.
  if (f === "cas" && [ofKey.find(({ type }) => type !== "invoke")?.["error"]].flat()[0] !== "precondition-failed") {
    return undefined
  }
  const explains: Suspicion["explains"] = (findings) =>
    findings.every(({ kind }) => kind === "nonlinearizable" || kind === "wrong-refusal") &&
    workload.check(ofKey, { ...options, initialValue: unwritten[0]! }).validity === true
  return { node, values: unwritten, explains }
}

/**
 * A first read is further from zero than the additions so far and one more can take it. Each node's final read must be
 * wrong by as much as its first read. If the final reads agree, each node may also have kept only its share of that
 * total. The reads prove nothing if a node that counts additions several times could have given them all.
 */
export const ofCounter: Suspect = (_, history, options) => {
  const totals = totalsOf(history, options)
  const firsts = Array.from(Map.groupBy(totals, ({ node }) => node).values(), (ofNode) => ofNode[0]!)
  const first = firsts.find(({ added, subtracted, total }) => Math.abs(total) > added + subtracted + maxAddition)
  if (first === undefined || mayCountAgain(totals)) {
    return undefined
  }
  const finals = new Set(totals.flatMap(({ isFinal, total }) => (isFinal ? [total] : [])))
  const startsOf = (node: string): ReadonlyArray<number> =>
    (finals.size === 1 ? [firsts, ...firsts.map(Arr.of)] : [firsts.filter((each) => each.node === node)]).flatMap(
      (some) => [
        Numbers.sumAll(some.map(({ added, total }) => total - added)),
        Numbers.sumAll(some.map(({ subtracted, total }) => total + subtracted))
      ]
    )
  const isShifted = (finding: Finding): boolean =>
    finding.kind === "final-read-unacceptable" &&
    finding.expected.some(([low, high]) => {
      const [returned, starts] = [Number(finding.returned), startsOf(finding.node)]
      return low + Math.min(...starts) <= returned && returned <= high + Math.max(...starts)
    })
  return { node: first.node, values: [first.total], explains: (findings) => findings.every(isShifted) }
}

/** A read of a counter, and how much clients had begun to add and to subtract by then. */
interface Total {
  readonly node: string
  readonly total: number
  readonly isFinal: boolean
  readonly added: number
  readonly subtracted: number
}

const totalsOf = (history: History, options: CheckOptions): ReadonlyArray<Total> => {
  let [added, subtracted] = [0, 0]
  return clientOperations(history).flatMap((operation) => {
    const { f, type, value } = operation
    if (Predicate.isNumber(value) && f === "add" && type === "invoke") {
      added += Math.max(value, 0)
      subtracted += Math.max(-value, 0)
    }
    return Predicate.isNumber(value) && f === "read" && type === "ok"
      ? [{ node: nodeName(operation, options), total: value, isFinal: isFinalRead(operation), added, subtracted }]
      : []
  })
}

/** Whether all reads fit a node that counts additions up to twice, or each as many times as the last read shows. */
const mayCountAgain = (totals: ReadonlyArray<Total>): boolean => {
  const fit = (times: number): boolean =>
    totals.every(({ added, subtracted, total }) => -times * subtracted <= total && total <= times * added)
  const last = totals.at(-1)!
  const factor = last.total / (last.added - last.subtracted)
  return fit(2) || (Number.isInteger(factor) && fit(factor) && totals.every(({ total }) => total % factor === 0))
}

const maxAddition = 5

/** The first answer of a node about a key. A set has no key. */
interface FirstRead {
  readonly node: string
  readonly f: string
  readonly key: unknown
  readonly values: ReadonlyArray<unknown>
  /** The distinct values that a client of a test may write, but that none had begun to write to this key. */
  readonly unwritten: ReadonlyArray<number>
  /** Whether one of those values can be neither that of another key, nor a garbled step of a transaction. */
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
    const isOriginal = unwritten.some(
      (value) => !anywhere.has(value) && !(f === "txn" && (byKey.has(key) || value === key))
    )
    return { node, f, key, values, unwritten, isOriginal }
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
  } else if (workload.rewritten !== undefined && f !== "write") {
    const [key, value] = [operation.value].flat()
    visit(key, () => (f === "cas" ? [value].flat()[0] : value))
  } else if (f === "read") {
    visit(undefined, () => operation.value)
  }
}
