/** Measures JSON without building it: the size of a text before it is parsed, and of a value before it is written. */
import { maxJsonDepth } from "./Limits.ts"

/** The size of a JSON text. */
export interface Size {
  /** The maximum nesting depth of arrays and objects. */
  readonly depth: number
  /** The number of JSON values at all levels, including the outermost value. */
  readonly values: number
}

/** Measures the depth and the number of values of a JSON text. The result is meaningless if the text is not JSON. */
export const sizeOf = (text: string): Size => {
  let [level, depth, values] = [0, 0, 1]
  let previous = ""
  for (let at = 0; at < text.length; at++) {
    const character = text.charAt(at)
    if (character === '"') {
      at = endOfString(text, at)
    } else if (character === "[" || character === "{") {
      depth = Math.max(depth, ++level)
      values += 1
    } else if (character === "]" || character === "}") {
      level -= 1
      values -= previous === "[" || previous === "{" ? 1 : 0
    } else if (character === ",") {
      values += 1
    }
    previous = character > " " ? character : previous
  }
  return { depth, values }
}

/** The position of the quote that ends the string which begins at `start`. */
export const endOfString = (text: string, start: number): number => {
  let at = text.indexOf('"', start + 1)
  while (at !== -1 && followsBackslash(text, at)) {
    at = text.indexOf('"', at + 1)
  }
  return at === -1 ? text.length : at
}

/** Whether an odd number of backslashes precedes a position. */
const followsBackslash = (text: string, at: number): boolean => {
  let start = at
  while (text[start - 1] === "\\") {
    start -= 1
  }
  return (at - start) % 2 === 1
}

/**
 * The first two levels of a JSON text, with `[]` in place of every deeper array or object and of every long string. For
 * a message, that is the envelope and the short fields of the body. It is made piece by piece, in constant memory.
 */
export interface Outline {
  readonly text: string
  readonly level: number
  /** If the last piece of text ended inside a JSON string, the part of that string that has been read. */
  readonly string: string | undefined
  readonly isEscaped: boolean
}

/** The outline of the empty text, to which {@link outline} adds the pieces. */
export const emptyOutline: Outline = { text: "", level: 0, string: undefined, isEscaped: false }

/** Extends an outline by the next piece of its text. Past `maxOutlineLength`, it is cut off and is no longer JSON. */
export const outline = (before: Outline, piece: string): Outline => {
  let { isEscaped, level, string, text } = before
  for (let at = 0; at < piece.length && text.length < maxOutlineLength; at++) {
    const character = piece.charAt(at)
    if (string !== undefined && (isEscaped || character !== '"')) {
      isEscaped = !isEscaped && character === "\\"
      if (level <= 2 && string.length < maxStringLength) {
        string += character
      }
    } else if (string !== undefined) {
      text += level > 2 ? "" : string.length < maxStringLength ? `"${string}"` : "[]"
      string = undefined
    } else if (character === '"') {
      string = ""
    } else if (character === "[" || character === "{") {
      level += 1
      text += level <= 2 ? character : level === 3 ? "[]" : ""
    } else {
      if (level <= 2 && character > " ") {
        text += character
      }
      level -= character === "]" || character === "}" ? 1 : 0
    }
  }
  return { text, level, string, isEscaped }
}

const maxStringLength = 1_000

const maxOutlineLength = 100_000

/** Estimates the length of a value's JSON text, quickly. The true length is at most `maxError` times as much. */
export const estimateLength = (value: unknown): number => measure(value, "estimated", Infinity, 0)

/**
 * Whether the JSON text of a value has more than `limit` characters. Stops at the limit, so it is quick even for a
 * value that refers to one long string a million times. A value that contains itself is longer than any limit.
 */
export const isLongerThan = (value: unknown, limit: number): boolean =>
  // The estimate is tried first: it builds no text, and nearly all values fit anyway.
  measure(value, "estimated", limit / maxError, 0) > limit / maxError && measure(value, "exact", limit, 0) > limit

/** An estimate ignores escapes, which take up to six characters, and counts every other primitive as eight. */
type Precision = "estimated" | "exact"
const maxError = 6

/** The length of a value's JSON text, or any length above `limit`. An object of a class, such as a date, is empty. */
const measure = (value: unknown, precision: Precision, limit: number, depth: number): number => {
  if (typeof value === "string") {
    return precision === "exact" ? JSON.stringify(value).length : value.length + 2
  }
  if (typeof value !== "object" || value === null) {
    return precision === "exact" ? String(value).length : 8
  }
  if (depth > endlessDepth) {
    // Estimates are added to quotas, so they have to stay finite.
    return limit === Infinity ? 0 : Infinity
  }
  // This counts the opening bracket. Below, each item also counts the comma or the closing bracket after it.
  let length = 1
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length && length <= limit; at++) {
      length += measure(value[at], precision, limit - length, depth + 1) + 1
    }
  } else if (isPlain(value)) {
    // This avoids `for … in`, because V8 then deoptimises the function again and again for keys such as "3".
    for (const key of Object.keys(value)) {
      if (length <= limit) {
        length += measure(key, precision, limit, depth) + measure(value[key], precision, limit - length, depth + 1) + 2
      }
    }
  }
  return Math.max(length, 2)
}

/** The depth at which a value counts as cyclic: deeper than any schema accepts, and still within the call stack. */
const endlessDepth = maxJsonDepth + 100

/** Whether an object is a plain object, and not an instance of a class. */
export const isPlain = (value: object): value is { readonly [key: string]: unknown } => {
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === null
}
