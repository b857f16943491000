import { runInNewContext } from "node:vm"
import { Arbitrary, Schema } from "effect"

/** Omits values with an escape in a key, but only on a runtime that {@link confusesKeys}. */
export const parsable = <A>(arbitrary: Arbitrary.Arbitrary<A>): Arbitrary.Arbitrary<A> =>
  Arbitrary.filter(arbitrary, isParsable)

export const isParsable = (value: unknown): boolean => {
  const text = JSON.stringify(value, (_, part) => (typeof part === "bigint" ? 0 : part))
  return !confusesKeys || !keysOf(text).some((key) => key.includes("\\"))
}

/**
 * Whether `JSON.parse` has the bug of Node 24.18. Once it has seen a key with a backslash, in any test of the process,
 * it confuses other keys with escapes with that key: `{"\\":0}` and then `{"\u0000":0}` both parse as `{"\\":0}`.
 * The probe runs in a new context, because the objects that earlier tests have parsed can hide the bug.
 */
const confusesKeys: boolean = runInNewContext(
  "texts.map((text) => JSON.parse(text)).some((value, index) => JSON.stringify(value) !== texts[index])",
  { texts: ["\\", "\n"].map((key) => JSON.stringify({ first: 0, [key]: 0 })) }
)

/** The keys in a JSON text, quoted and escaped. */
const keysOf = (text: string): ReadonlyArray<string> =>
  Array.from(text.matchAll(/"(?:[^"\\]|\\.)*"(:?)/g), ([string, colon]) => (colon === ":" ? string : ""))

/** Any JSON value that survives a round trip through text, and -0, which becomes 0. */
export const anyJson: Arbitrary.Arbitrary<Schema.Json> = parsable(Arbitrary.schema(Schema.Json))
