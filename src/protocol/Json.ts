/** JSON: schemas of the values that a message may contain, and a parser that does not round long integers. */
import { Schema } from "effect"
import * as JsonParser from "./JsonParser.ts"
import { isPlain } from "./JsonText.ts"
import { maxJsonDepth, maxValueDepth } from "./Limits.ts"

/**
 * A JSON value with at most `levels` nested arrays and objects.
 *
 * Effect's own `Schema.Json` is a declaration. Its schema compiler does not compile a schema that contains a
 * declaration, and it looks for cycles. That makes a transaction several times slower to decode. `toCodecJson` would
 * add such a declaration to `Unknown`, but not to `Any`.
 */
const nested = (levels: number) =>
  Schema.Any.check(
    Schema.makeFilter((value) => isJson(value, levels) || faultOf(value, levels), {
      expected: `JSON value of at most ${levels} levels`
    })
  ) as unknown as Schema.Codec<Schema.Json>

/** Whether a value is JSON that its text gives back unchanged. That excludes -0, which is written as 0. */
export const isExactJson = (value: unknown): value is Schema.Json => isJson(value, maxJsonDepth, true)

const isJson = (value: unknown, levels: number, isExact = false): boolean => {
  switch (typeof value) {
    case "string":
    case "boolean":
      return true
    case "number":
      return Number.isFinite(value) && !(isExact && Object.is(value, -0))
    case "object":
      return value === null || (levels > 0 && areJson(itemsOf(value), levels - 1, isExact))
    default:
      return false
  }
}

const areJson = (values: ReadonlyArray<unknown>, levels: number, isExact = false): boolean => {
  for (const value of values) {
    if (!isJson(value, levels, isExact)) {
      return false
    }
  }
  return true
}

/** The path to a part of a value that is not JSON, and the reason why it is not. */
interface Fault {
  readonly path: ReadonlyArray<string | number>
  readonly issue: string
}

/** The first part of a value that is not JSON. False if that part is only too deep, and undefined if there is none. */
export const faultOf = (value: unknown, levels: number): Fault | false | undefined => {
  if (typeof value !== "object" || value === null || !(Array.isArray(value) || isPlain(value))) {
    return isJson(value, 1) ? undefined : { path: [], issue: issueOf(value) }
  }
  if (levels === 0) {
    return false
  }
  for (const [key, item] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
    const fault = faultOf(item, levels - 1)
    if (fault !== undefined) {
      return fault && { ...fault, path: [key, ...fault.path] }
    }
  }
  return undefined
}

const issueOf = (value: unknown): string => {
  if (typeof value === "number" && !Number.isNaN(value)) {
    // `parseJson` returns an infinite number for one that it cannot represent, such as `1e400`.
    return "Expected finite numbers within the range of a double"
  }
  const kind = typeof value === "object" ? `an instance of ${value?.constructor?.name}` : `a ${typeof value}`
  return `Expected JSON, got ${value === undefined || Number.isNaN(value) ? value : kind}`
}

/** The values in an array or a plain object. Any other object yields `[undefined]`, so that it fails the JSON check. */
const itemsOf = (value: object): ReadonlyArray<unknown> =>
  Array.isArray(value) ? value : isPlain(value) ? Object.values(value) : [undefined]

/** The schema of any JSON that a client asks a node to store. Such a value can be sent to a peer, store or disk. */
export const Value = nested(maxValueDepth)

/** The schema of any JSON from a node or a store, which may wrap a client's {@link Value} in more levels. */
export const Json = nested(maxJsonDepth)

/** A list of JSON values, for very long replies. Unlike `Schema.Array(Json)`, decoding does not copy the list. */
export const LongList = Schema.Any.check(
  Schema.makeFilter((value) => Array.isArray(value) && areJson(value, maxJsonDepth), {
    expected: "array of JSON values",
    toJsonSchema: () => ({ type: "array" })
  })
) as unknown as Schema.Codec<ReadonlyArray<Schema.Json>>

/** Whether a value of a union is one of its tuples or lists. `Array.isArray` does not narrow readonly types. */
export const isList = <A>(value: A): value is Extract<A, ReadonlyArray<unknown>> => Array.isArray(value)

/** A primitive that represents a JSON value as the key of a `Map`, a `Set` or a `HashMap`. */
export type Key = string | number

/**
 * The key of a value. Two values have the same key exactly if they are the same JSON, whatever the order of their
 * fields. Do not use the values themselves as keys: `Equal` would mistake a very long integer for an object.
 */
export const keyOf = (value: Schema.Json): Key =>
  // Adding 0 turns -0 into 0, as JSON does.
  typeof value === "number" ? value + 0 : canonicalText(value)

/** The JSON text of a value, with the fields of each object sorted by name. */
export const canonicalText = (value: Schema.Json): string => {
  if (typeof value !== "object" || value === null || isRawNumber(value)) {
    return JSON.stringify(value)
  }
  // This uses loops, because recursion through `map` would overflow the stack before it reaches `maxJsonDepth`.
  const parts: Array<string> = []
  if (isList(value)) {
    for (const item of value) {
      parts.push(canonicalText(item))
    }
    return `[${parts.join(",")}]`
  }
  for (const name of Object.keys(value).toSorted()) {
    parts.push(`${JSON.stringify(name)}:${canonicalText(value[name]!)}`)
  }
  return `{${parts.join(",")}}`
}

/** A number that a double would round, kept as the JSON text that it was parsed from. */
export interface RawNumber {
  readonly rawJSON: string
}

/** Whether a value is a {@link RawNumber}, and not just an ordinary object with a field called `rawJSON`. */
export const isRawNumber = (value: unknown): value is RawNumber => JSON.isRawJSON(value)

/**
 * `JSON.parse` that rounds no integer and confuses no names, so two different values never become equal. Throws a
 * `SyntaxError` as `JSON.parse` does. It is the inverse of `JSON.stringify`.
 *
 * An integer of more than 53 bits stays a plain number if that number prints with the same digits, as 10^16 does. Any
 * other becomes raw JSON (https://github.com/tc39/proposal-json-parse-with-source), which `JSON.stringify` writes back
 * unchanged.
 */
export const parseJson = (text: string): unknown =>
  // A reviver makes parsing several times slower, and hardly any text contains an integer that would be rounded.
  JsonParser.parse(text, mayContainLongInteger.test(text) ? keepLongInteger : undefined)

const keepLongInteger: JsonParser.Reviver = (_key, value, { source = "" }) =>
  typeof value === "number" && !Number.isSafeInteger(value) && isRounded(source) ? JSON.rawJSON(source) : value

/** Matches 16 digits in a row. It repeats `\d`, because V8 takes five times as long with a quantifier. */
const mayContainLongInteger = new RegExp("\\d".repeat(16))

const isRounded = (source: string): boolean => /^-?\d+$/.test(source) && String(Number(source)) !== source
