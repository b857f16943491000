import { Predicate, type Schema } from "effect"

/** Two values get the same text exactly if they are the same JSON, in any order of keys. */
export const canonicalText = (value: Schema.Json): string => {
  if (Array.isArray(value)) {
    return `[${value.map(canonicalText).join()}]`
  }
  // An integer above 2^53 arrives as raw JSON.
  if (!Predicate.isObject(value) || JSON.isRawJSON(value)) {
    return JSON.stringify(value)
  }
  const entries = Object.entries(value as Schema.JsonObject).toSorted(([a], [b]) => (a < b ? -1 : 1))
  return `{${entries.map(([key, nested]) => `${JSON.stringify(key)}:${canonicalText(nested)}`).join()}}`
}
