import { inspect } from "node:util"
import { Chunk, HashMap, HashSet, Option, Redacted } from "effect"

/**
 * A text that is the same for equal values. A field that is `undefined` counts as a missing field, -0 counts as 0, and
 * maps and sets have no order. `leaf` replaces each part that is not an object.
 */
export const shown = (value: any, leaf = (part: unknown) => part): string => {
  const show = (part: unknown) => shown(part, leaf)
  if (typeof value !== "object" || value === null) {
    return inspect(leaf(Object.is(value, -0) ? 0 : value))
  }
  if (Redacted.isRedacted(value)) {
    return `Redacted(${show(Redacted.value(value))})`
  }
  if (Option.isOption(value)) {
    return `Option${show(Option.toArray(value))}`
  }
  if (HashSet.isHashSet(value) || HashMap.isHashMap(value) || value instanceof Set || value instanceof Map) {
    return `<${[...new Set(Array.from(value, show))].toSorted()}>`
  }
  if (Array.isArray(value) || Chunk.isChunk(value) || value instanceof Uint8Array) {
    return `[${Array.from(value, show)}]`
  }
  if (value instanceof Error || value instanceof RegExp || value instanceof URLSearchParams) {
    return `(${value})`
  }
  // Effect's data types cache their hashes and parts in fields, which their `toJSON` leaves out.
  if (typeof value.toJSON === "function") {
    return `(${show(value.toJSON())})`
  }
  const fields = Object.entries(value).map(([key, field]) => [inspect(key), show(field)])
  return `{${fields.flatMap(([key, text]) => (text === "undefined" ? [] : [`${key}: ${text}`])).toSorted()}}`
}
