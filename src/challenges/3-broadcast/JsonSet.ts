/**
 * An immutable set of JSON values, which are compared by `keyOf`. A `HashSet` would not do: an integer too long for a
 * double is parsed into an object, which `Equal` cannot tell from a client's object with the same field.
 */
import { HashMap, type Schema } from "effect"
import { type Key, keyOf } from "../../protocol.ts"

export type JsonSet = HashMap.HashMap<Key, Schema.Json>

export const empty: JsonSet = HashMap.empty()

export const fromArray = (values: ReadonlyArray<Schema.Json>): JsonSet =>
  HashMap.fromIterable(values.map((value) => [keyOf(value), value]))

export const toArray = (set: JsonSet): ReadonlyArray<Schema.Json> => HashMap.toValues(set)

export const has = (set: JsonSet, value: Schema.Json): boolean => HashMap.has(set, keyOf(value))

export const union = (set: JsonSet, others: JsonSet): JsonSet => HashMap.union(set, others)

/** The values of `set` that are not in `others`. */
export const difference = (set: JsonSet, others: JsonSet): JsonSet =>
  HashMap.filter(set, (_, key) => !HashMap.has(others, key))
