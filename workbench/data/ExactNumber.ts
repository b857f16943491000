/**
 * JSON with exact numbers.
 *
 * To JSON and most languages `3` and `3.0` are different values, and integers can have more than 53 bits. Nodes may use
 * either as identifiers, and a checker must not confuse them. Numbers that JavaScript would confuse are kept as raw
 * JSON (https://github.com/tc39/proposal-json-parse-with-source), which `JSON.stringify` writes back unchanged. All
 * other numbers are plain.
 *
 * Nodes parse messages with `parseJson` of `protocol/Json.ts`, which keeps only long integers: to a node `3.0` is 3.
 */
import { Effect, Predicate, Result, Schema, SchemaGetter, SchemaIssue } from "effect"
import type { RawNumber } from "../../src/protocol/Json.ts"
import * as JsonParser from "../../src/protocol/JsonParser.ts"

/**
 * A number that only its JSON text represents exactly: a float without a fraction in canonical form (`3.0`), a large
 * integer, or a number beyond the range of doubles.
 */
export type ExactNumber = RawNumber

export const isExactNumber = (value: unknown): value is ExactNumber => JSON.isRawJSON(value)

/** Converts a number like `3.0` to an integer, and returns any other value unchanged. */
export const toInteger = (value: unknown): unknown =>
  isExactNumber(value) && Number.isSafeInteger(Number(value.rawJSON)) ? Number(value.rawJSON) : value

/** `JSON.parse` with exact numbers. Throws a `SyntaxError` like `JSON.parse`. */
export const parse = (text: string): unknown =>
  // A reviver makes parsing several times slower, and very few texts contain such a number.
  JsonParser.parse(text, mayHoldExactNumber.test(text) ? revive : undefined)

/** Without a quantifier V8 skips most of a text, and takes a quarter of the time. */
const mayHoldExactNumber = new RegExp(`\\d[.eE][-+\\d]|${"\\d".repeat(16)}`)

const revive: JsonParser.Reviver = (_key, value, context) => {
  if (!Predicate.isNumber(value) || context.source === undefined) {
    return value
  }
  if (!Number.isInteger(value)) {
    return Number.isFinite(value) ? value : JSON.rawJSON(context.source)
  }
  if (/[.eE]/.test(context.source)) {
    const digits = String(value)
    return JSON.rawJSON(digits.includes("e") ? digits : `${digits}.0`)
  }
  return Number.isSafeInteger(value) ? value : JSON.rawJSON(context.source)
}

const Text = Schema.String.pipe(
  Schema.decodeTo(Schema.Unknown, {
    decode: SchemaGetter.transformEffect((text: string, options) =>
      Effect.try({
        try: () => parse(text),
        catch: () => new SchemaIssue.InvalidValue({ expected: "JSON" }, text, options)
      })
    ),
    encode: SchemaGetter.stringifyJson()
  })
)

/** Rewrites each number like `3.0` in a JSON text as an integer. Other texts stay as they are. */
export const withIntegers = (text: string): string =>
  Result.getOrElse(
    Result.try(() => JSON.stringify(parse(text), (_key, value) => toInteger(value))),
    () => text
  )

/** A schema for the JSON text of another schema, with exact numbers. */
export const fromText = <A, I>(schema: Schema.Codec<A, I>): Schema.Codec<A, string> =>
  Text.pipe(Schema.decodeTo(schema as Schema.Codec<A, unknown>))

/**
 * The maximum nesting depth that Maelstrom's parser supports. Much deeper values would overflow the stack when they are
 * printed or compared.
 */
export const maxDepth = 1000

/**
 * Whether a text in JSON or EDN is nested deeper than a limit. A regular expression takes ten times as long
 * for nested lists.
 */
export const isDeep = (line: string, limit: number = maxDepth): boolean => {
  if (line.length <= 2 * limit) {
    return false
  }
  let depth = 0
  let inString = false
  for (let at = 0; at < line.length; at++) {
    const character = line[at]
    if (character === '"') {
      inString = !inString
    } else if (inString) {
      at += character === "\\" ? 1 : 0
    } else if (character === "[" || character === "{") {
      depth++
    } else if (character === "]" || character === "}") {
      depth--
    }
    if (depth > limit) {
      return true
    }
  }
  return false
}
