import { Arbitrary, Schema } from "effect"

/**
 * Omits values with an escape in a key. Once V8's `JSON.parse` (13.6, in Node 24.21) has seen a key with a backslash,
 * in any test of the process, it confuses other keys with escapes with that key: `{"\\":0}` and then `{"\u0000":0}`
 * both parse as `{"\\":0}`.
 */
export const parsable = <A>(arbitrary: Arbitrary.Arbitrary<A>): Arbitrary.Arbitrary<A> =>
  Arbitrary.filter(arbitrary, isParsable)

export const isParsable = (value: unknown): boolean => {
  const text = JSON.stringify(value, (_, part) => (typeof part === "bigint" ? 0 : part))
  return !keysOf(text).some((key) => key.includes("\\"))
}

/** The keys in a JSON text, quoted and escaped. */
const keysOf = (text: string): ReadonlyArray<string> =>
  Array.from(text.matchAll(/"(?:[^"\\]|\\.)*"(:?)/g), ([string, colon]) => (colon === ":" ? string : ""))

/** Any JSON value that survives a round trip through text, and -0, which becomes 0. */
export const anyJson: Arbitrary.Arbitrary<Schema.Json> = parsable(Arbitrary.schema(Schema.Json))
