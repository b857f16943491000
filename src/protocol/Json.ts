/** JSON: schemas of the values that a message may contain, and a parser that does not round long integers. */
import { Schema } from "effect"
import { maxJsonDepth, maxValueDepth } from "./Limits.ts"

/**
 * A JSON value with at most `levels` nested arrays and objects.
 *
 * Effect's own `Schema.Json` is a declaration. Its schema compiler does not compile a schema that contains one, and it
 * looks for cycles. With this schema, decoding and encoding a transaction takes a sixth of the time. `toCodecJson`
 * would add such a declaration to `Unknown`, but not to `Any`.
 */
const nested = (levels: number) =>
  Schema.Any.check(
    Schema.makeFilter((value) => isJson(value, levels) || (hasInexactNumber(value, levels) ? inexactNumber : false), {
      expected: `JSON value of at most ${levels} levels`
    })
  ) as unknown as Schema.Codec<Schema.Json>

const isJson = (value: unknown, levels: number): boolean => {
  switch (typeof value) {
    case "string":
    case "boolean":
      return true
    case "number":
      return Number.isFinite(value)
    case "object":
      return value === null || (levels > 0 && areJson(itemsOf(value), levels - 1))
    default:
      return false
  }
}

const areJson = (values: ReadonlyArray<unknown>, levels: number): boolean => {
  for (const value of values) {
    if (!isJson(value, levels)) {
      return false
    }
  }
  return true
}

/** Whether a value contains a number that `parseJson` could not represent, such as `1e400`. */
const hasInexactNumber = (value: unknown, levels: number): boolean =>
  typeof value === "number"
    ? !Number.isFinite(value)
    : typeof value === "object" &&
      value !== null &&
      levels > 0 &&
      itemsOf(value).some((item) => hasInexactNumber(item, levels - 1))

const inexactNumber = "Expected numbers within the range of a double"

/** The contents of an array or a plain object. For any other object, a value that is not JSON. */
const itemsOf = (value: object): ReadonlyArray<unknown> => {
  if (Array.isArray(value)) {
    return value
  }
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === null ? Object.values(value) : [undefined]
}

/**
 * A value that a client asks a node to store or return. `JSON.stringify` overflows the stack at some thousand levels,
 * so a value with more than 1,000 is rejected on arrival.
 */
export const Value = nested(maxValueDepth)

/** Any JSON value. It may be deeper than `Value` because nodes and services wrap client values. */
export const Json = nested(maxJsonDepth)

/**
 * A list of JSON values, for replies with thousands of them. Unlike `Schema.Array(Json)` it does not copy the list, and
 * checks it in half the time.
 */
export const LongList = Schema.Any.check(
  Schema.makeFilter((value) => Array.isArray(value) && areJson(value, maxJsonDepth), {
    expected: "array of JSON values",
    toJsonSchema: () => ({ type: "array" })
  })
) as unknown as Schema.Codec<ReadonlyArray<Schema.Json>>

/** Whether a value of a union is one of its tuples or lists. `Array.isArray` does not narrow readonly types. */
export const isList = <A>(value: A): value is Extract<A, ReadonlyArray<unknown>> => Array.isArray(value)

/** A primitive that stands for a JSON value in a `Map`, a `Set` or a `HashMap`. */
export type Key = string | number

/**
 * The key of a value. Two values have the same key exactly if they are the same JSON, whatever the order of their
 * fields. Do not use the values themselves as keys: `Equal` takes a {@link RawNumber} for an object.
 */
export const keyOf = (value: Schema.Json): Key =>
  // Adding 0 turns -0 into 0, as JSON does.
  typeof value === "number" ? value + 0 : canonicalText(value)

/** The JSON text of a value, with the fields of each object sorted by name. */
export const canonicalText = (value: Schema.Json): string => {
  if (typeof value !== "object" || value === null || JSON.isRawJSON?.(value)) {
    return JSON.stringify(value)
  }
  if (isList(value)) {
    return `[${value.map(canonicalText).join(",")}]`
  }
  const fields = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return `{${fields.map(([name, field]) => `${JSON.stringify(name)}:${canonicalText(field)}`).join(",")}}`
}

/** A number as the JSON text that it was parsed from. */
export interface RawNumber {
  readonly rawJSON: string
}

declare global {
  interface JSON {
    parse(
      text: string,
      reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown
    ): unknown
    rawJSON(text: string): RawNumber
    isRawJSON(value: unknown): value is RawNumber
  }
}

/**
 * `JSON.parse` with integers of any size. Throws a `SyntaxError` as `JSON.parse` does.
 *
 * `JSON.parse` silently rounds integers of more than 53 bits, so two values could become one. Here they are raw JSON
 * (https://github.com/tc39/proposal-json-parse-with-source): `JSON.stringify` writes them back unchanged, each is equal
 * only to itself, and a schema that expects a number rejects them. Node 20 does not expose the source text of a number;
 * there they become NaN, which every schema rejects.
 */
export const parseJson = (text: string): unknown => {
  // A reviver makes parsing several times slower, and hardly any text contains such a number.
  const parsed: unknown = mayContainLongInteger.test(text) ? JSON.parse(text, revive) : JSON.parse(text)
  return parsed
}

/** One `\d` per digit: V8 takes five times as long for a quantifier. */
const mayContainLongInteger = new RegExp("\\d".repeat(16))

const revive = (_key: string, value: unknown, context?: { readonly source?: string }): unknown => {
  if (typeof value !== "number" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) {
    return value
  }
  if (context?.source === undefined) {
    return Number.NaN
  }
  return /^-?\d+$/.test(context.source) ? JSON.rawJSON(context.source) : value
}
