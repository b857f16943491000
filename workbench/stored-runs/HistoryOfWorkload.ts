/** Reads a history for the checker of a workload, and refuses a history that the checker would misread. */
import { Effect, Option, Path, Predicate, Result } from "effect"
import { truncate } from "../../src/protocol/Text.ts"
import { textOf } from "../../src/services/Files.ts"
import * as Edn from "../data/Edn.ts"
import { canonical } from "../data/JsonValue.ts"
import { CannotRun, cannotRun } from "../plan/CannotRun.ts"
import { clientOperations, type History, type Operation } from "../record/History.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import { type WorkloadName, workloads } from "../workloads/Workloads.ts"
import * as HistoryFile from "./HistoryFile.ts"

/**
 * The history in a file. With `isExcerpt`, the file has only some operations of a run. Fails with `CannotRun` if the
 * file cannot be read, or belongs to another workload.
 */
export const load = Effect.fn("HistoryOfWorkload.load")(function* (
  file: string,
  name: WorkloadName,
  { isExcerpt }: { readonly isExcerpt: boolean }
) {
  const workload: AnyWorkload = workloads[name]
  const { functions } = workload
  const onlyFunction = functions.length === 1 ? functions[0] : undefined
  const recorded = yield* Effect.mapError(HistoryFile.load(file, { onlyFunction, isExcerpt }), CannotRun.because)
  const history = yield* complete(workload, recorded, file)
  const foreign = foreignTo(workload, history)
  return foreign === undefined ? history : yield* cannotRun(`${file} is no history of ${name}: ${foreign}`)
})

/**
 * Adds missing results of operations from the `history.txt` beside the history. Older versions of Maelstrom store them
 * only there.
 */
const complete = Effect.fnUntraced(function* (
  { isUnrecorded = () => false }: AnyWorkload,
  history: History,
  file: string
) {
  const functions = new Set(history.filter(isUnrecorded).map(({ f }) => f))
  if (functions.size === 0) {
    return history
  }
  const text = yield* textOf(`${(yield* Path.Path).dirname(file)}/history.txt`)
  const printed = [...Option.getOrElse(text, () => "").matchAll(/^\d+\t:ok\t:([\w-]+)\t([^\t\n]*)/gm)]
    .filter(([, f]) => functions.has(f!))
    .map(([, , value]) => Result.try(() => Edn.parseExact(value!)))
  const isPrinted = ({ f, type }: Operation): boolean => type === "ok" && functions.has(f)
  if (printed.length !== history.filter(isPrinted).length) {
    return history
  }
  let next = 0
  return history.map((operation) => {
    const value = isPrinted(operation) ? printed[next++]! : undefined
    return value !== undefined && Result.isSuccess(value) && isUnrecorded(operation)
      ? { ...operation, value: value.success }
      : operation
  })
})

/** Why a history does not belong to a workload; undefined if it does. */
const foreignTo = (workload: AnyWorkload, history: History): string | undefined => {
  const { functions, microOperations } = workload
  if (!history.some(({ f }) => functions.includes(f))) {
    return `expected operations ${functions.join(", ")}, found none of them`
  }
  // Several workloads have reads, and `-w` may name the wrong one.
  const found = [...new Set(clientOperations(history).map(({ f }) => f))].filter((f) => f !== "read")
  if (found.length > 0 && !found.some((f) => functions.includes(f))) {
    return `expected operations ${functions.join(", ")}, found ${found.join(", ")}`
  }
  if (microOperations === undefined) {
    return misfitIn(workload, history)
  }
  const otherIn = (value: unknown): string | undefined =>
    (Array.isArray(value) ? value : [])
      .map((microOperation: unknown) => (Array.isArray(microOperation) ? microOperation[0] : undefined))
      .find((name) => Predicate.isString(name) && !microOperations.includes(name))
  const entry = history.find(
    ({ f, process, value }) => process !== "nemesis" && functions.includes(f) && otherIn(value) !== undefined
  )
  return entry === undefined
    ? misfitIn(workload, history)
    : `expected micro-operations ${microOperations.join(", ")}, found ${otherIn(entry.value)}`
}

/** The first value that the checker could not judge. */
const misfitIn = ({ functions, misfit }: AnyWorkload, history: History): string | undefined => {
  for (const entry of misfit === undefined ? [] : clientOperations(history)) {
    if (entry.type === "fail" || entry.type === "info") {
      continue
    }
    const expected = functions.includes(entry.f) ? misfit?.(entry) : undefined
    if (expected !== undefined) {
      return `expected ${expected} in entry ${entry.index}, found ${truncate(canonical(entry.value), 80)}`
    }
  }
  return undefined
}
