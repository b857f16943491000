/** Finds the data of a client's key in the value of a store, whose format each node chooses for itself. */
import { Option, Predicate } from "effect"
import * as JsonParser from "../../src/protocol/JsonParser.ts"
import { label } from "../data/JsonValue.ts"

/**
 * The parts of a value that belong to a client's `key`. The `name` of the value or of a part must name that key, and a
 * name with another number is taken for that of another key, unless it names a shard. In a workload without keys, the
 * whole value counts.
 */
export const partsUnder = (key: unknown, name: string, stored: unknown): ReadonlyArray<unknown> => {
  const value = fromJsonText(stored)
  const isShard = nameOfShard.test(name)
  if (key === undefined || (!isShard && isNameOf(key, name))) {
    return [value]
  }
  const isOfAnotherKey = !isShard && wordsOf(name).some((word) => /^\d+$/.test(word))
  return isOfAnotherKey || !Predicate.isObjectOrArray(value)
    ? []
    : namedParts(value).flatMap(([field, part]) => partsUnder(key, field, part))
}

/** A name whose only number follows `shard` or `node`. */
export const nameOfShard: RegExp = /^\D*(shard|node)[^\da-z]?\d+\D*$/i

/** The parts of a value with their names. `[6, 16]` and `{ "key": 6, "value": 16 }` have one part, whose name is 6. */
const namedParts = (value: object): ReadonlyArray<readonly [name: string, part: unknown]> => {
  if (isPair(value)) {
    return [[String(value[0]), value[1]]]
  }
  if (Array.isArray(value)) {
    return value.map((part) => ["", part])
  }
  const { key, ...rest }: { readonly key?: unknown } = value
  return key === undefined ? Object.entries(value) : [[label(key), rest]]
}

export const isPair = (value: unknown): value is readonly [unknown, unknown] =>
  Array.isArray(value) && value.length === 2 && !Predicate.isObjectOrArray(value[0])

const isNameOf = (key: unknown, name: string): boolean => {
  const [words, wordsOfKey] = [wordsOf(name), wordsOf(label(key))]
  return wordsOfKey.length > 0 && wordsOfKey.every((word) => words.includes(word))
}

/** Splits a name into words and numbers. Prefixes such as `n1`, `shard0`, `v2` and `5b` are words. */
export const wordsOf = (name: string): ReadonlyArray<string> =>
  name.match(/(?:group|node|shard|n|v)\d+|5[abc](?![a-z\d])|\d+|\p{L}+/gu) ?? []

/** The object or list that a text holds as JSON. Any other value stays as it is. */
export const fromJsonText = (value: unknown): unknown =>
  Predicate.isString(value) && /^\s*[[{]/.test(value) ? Option.getOrElse(parseJson(value), () => value) : value

const parseJson: (text: string) => Option.Option<unknown> = Option.liftThrowable(JsonParser.parse)
