/** A node's copy of the registers that transactions read and write. */
import { MutableHashMap, Option, Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import type { CompletedMicroOperation, MicroOperation } from "../../protocol/WorkloadCalls.ts"

/** The effect of transactions: the last value that they wrote to each key. */
export const Writes = Schema.Array(Schema.Tuple([Json, Json]))
export type Writes = typeof Writes.Type

/**
 * Registers whose values have versions, which `compare` orders. The latest version wins. Keys are JSON, compared by
 * content.
 */
export const make = <Version>(compare: (a: Version, b: Version) => number) => {
  const registers = MutableHashMap.empty<Schema.Json, { readonly value: Schema.Json; readonly version: Version }>()
  const read = (key: Schema.Json) => Option.map(MutableHashMap.get(registers, key), ({ value }) => value)

  return {
    /**
     * Runs transactions one after another without changing the registers. A read returns the last value that these
     * transactions wrote, or else the value of the register, or null. `writes` are not applied yet.
     */
    execute: (txns: ReadonlyArray<ReadonlyArray<MicroOperation>>) => {
      const written = MutableHashMap.empty<Schema.Json, Schema.Json>()
      const run = (operation: MicroOperation): CompletedMicroOperation => {
        const [f, key, value] = operation
        if (f === "w") {
          MutableHashMap.set(written, key, value)
          return operation
        }
        const seen = Option.orElse(MutableHashMap.get(written, key), () => read(key))
        return ["r", key, Option.getOrNull(seen)]
      }
      return { completed: txns.map((txn) => txn.map(run)), writes: [...written] satisfies Writes }
    },

    /** All values with their keys and versions. */
    entries: () => Array.from(registers, ([key, { value, version }]) => [key, value, version] as const),

    /** Applies all writes in one step, except where the key already has a later version. */
    apply: (writes: Writes, version: Version): void => {
      for (const [key, value] of writes) {
        const current = MutableHashMap.get(registers, key)
        if (Option.isNone(current) || compare(current.value.version, version) < 0) {
          MutableHashMap.set(registers, key, { value, version })
        }
      }
    }
  }
}
