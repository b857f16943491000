/** The parts that both transactional workloads share: the requests of clients, and the final reads of all keys. */
import { Array as Arrays } from "effect"
import * as Draw from "../world/time/Draw.ts"
import * as EarlierData from "./EarlierData.ts"
import { withErrors } from "./Completions.ts"
import { repeating, uniqueWrites } from "./Generators.ts"
import type { Completion, Generator, Invocation, Workload, WorkloadOptions } from "./Workload.ts"

/** A transaction: a list of micro-operations. `Write` is the workload's name for a write. */
export interface Transaction<Write extends string> extends Invocation {
  readonly f: "txn"
  readonly value: ReadonlyArray<readonly ["r", number, null] | readonly [Write, number, number]>
}

/** Generates transactions, and collects the keys that they write. */
export interface TransactionGenerator<Write extends string> extends Generator<Transaction<Write>> {
  readonly writtenKeys: ReadonlySet<number>
}

type Shared =
  | "earlierData"
  | "functions"
  | "specialOptions"
  | "isConditional"
  | "misfit"
  | "microOperations"
  | "written"
  | "generator"
  | "finalGenerator"
  | "onError"

/**
 * Everything except the calls and the checker. A transaction has from one to `maxTxnLength` micro-operations, with
 * equal probability. Keys and values are integers. With `finalReads`, every node must read all keys at the end.
 */
export const transactions = <const Write extends string>(
  write: Write
): Pick<Required<Workload<Transaction<Write>, TransactionGenerator<Write>>>, Shared> => ({
  functions: ["txn"],
  specialOptions: ["keyCount", "maxTxnLength", "maxWritesPerKey", "consistencyModels"],
  isConditional: true,
  microOperations: ["r", write],
  misfit: ({ type, value }) =>
    (type === "ok" && value === null) ||
    (Array.isArray(value) && value.every((part) => Array.isArray(part) && part.length === 3))
      ? undefined
      : `a list of micro-operations such as ["${write}", 1, 2]`,

  earlierData: EarlierData.ofKeys,
  written: ({ value }) =>
    (value as Transaction<Write>["value"]).flatMap(([f, key, value], at, steps) => {
      const isBlind = f === "w" && !steps.some((step, before) => before < at && step[0] === "r" && step[1] === key)
      return f === write ? [{ key, value, isBlind }] : []
    }),

  generator: (options, random) => {
    const operations = uniqueWrites(random, options)
    const writtenKeys = new Set<number>()
    const microOperation = (): Transaction<Write>["value"][number] => {
      const operation = operations.next()
      return operation.f === "r" ? ["r", operation.key, null] : [write, operation.key, operation.value]
    }
    return {
      writtenKeys,
      next: () => ({
        f: "txn",
        value: Array.from({ length: 1 + Draw.integerBelow(random, options.maxTxnLength) }, microOperation)
      }),
      observe: ({ type, value }) => {
        for (const [f, key] of type === "invoke" ? (value as Transaction<Write>["value"]) : []) {
          if (f === write) {
            writtenKeys.add(key)
          }
        }
      }
    }
  },

  finalGenerator: (options, { writtenKeys }) =>
    options.finalReads ? finalTransactions(options, writtenKeys) : undefined,

  onError: withErrors(new Set())
})

/** Turns a reply into a completion. Null stands for an empty list. */
export const committed = ({ txn }: { readonly txn: ReadonlyArray<unknown> | null }): Completion => ({
  type: "ok",
  value: txn ?? []
})

interface Reads extends Invocation {
  readonly f: "txn"
  readonly value: ReadonlyArray<readonly ["r", number, null]>
}

/**
 * The final phase: one client of each node reads all `keys`, in transactions of the usual length. It shows replicas
 * that never converge. Maelstrom has no such phase, so it only exists if {@link WorkloadOptions.finalReads} is set.
 *
 * A client that gets no answer gives up: the state of its node is unknown then.
 */
const finalTransactions =
  ({ maxTxnLength, nodeIds }: WorkloadOptions, keys: Iterable<number>) =>
  (thread: number): Generator<Reads> => {
    const parts = thread < nodeIds.length ? Arrays.chunksOf(keys, maxTxnLength) : []
    let next = 0
    return repeating({
      next: () => {
        const part = parts[next++]
        return part && { f: "txn", final: true, value: part.map((key) => ["r", key, null]) }
      },
      observe: ({ type }) => {
        if (type === "fail" || type === "info") {
          next = parts.length
        }
      }
    })
  }
