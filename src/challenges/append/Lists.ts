/** Lists that transactions read and append to: a state machine for the memory of one node, or for a replicated log. */
import { MutableHashMap, Option, type Schema } from "effect"
import type { CompletedListOperation, ListOperation } from "../../protocol/WorkloadCalls.ts"

/** All lists with their keys. */
export type Entries = ReadonlyArray<readonly [key: Schema.Json, list: ReadonlyArray<Schema.Json>]>

/** Lists by key, starting with `entries`. Keys are JSON, compared by content. */
export const make = (entries: Entries = []) => {
  const lists = MutableHashMap.fromIterable(entries)
  const run = (operation: ListOperation): CompletedListOperation => {
    const [f, key, element] = operation
    const list = Option.getOrNull(MutableHashMap.get(lists, key))
    if (f === "r") {
      return ["r", key, list]
    }
    MutableHashMap.set(lists, key, [...(list ?? []), element])
    return operation
  }
  return {
    /** Runs a transaction. A list that does not exist reads as null. */
    execute: (txn: ReadonlyArray<ListOperation>): ReadonlyArray<CompletedListOperation> => txn.map(run),
    entries: (): Entries => [...lists]
  }
}
