/**
 * EDN, Clojure's data notation (https://github.com/edn-format/edn): prints values as Maelstrom does, and parses its
 * files.
 *
 * The npm package edn-data (1.2) is no replacement: it reads 64-bit integers as doubles and 3.0 as 3, which are
 * different values to a checker, and a truncated line as null.
 */
import { Predicate } from "effect"
import { isExactNumber, parse as parseJson } from "./ExactNumber.ts"

/**
 * Prints a value like `pr-str`: `nil`, `"text"`, `[1 2]`, `{"key" 1, "other" 2}`. Numbers remain as they were written.
 */
export const print = (value: unknown): string => {
  if (Predicate.isNullish(value)) {
    return "nil"
  }
  if (typeof value !== "object") {
    return Predicate.isString(value) ? JSON.stringify(value) : String(value)
  }
  if (Array.isArray(value)) {
    return `[${value.reduce<string>(append, "")}]`
  }
  if (isExactNumber(value)) {
    return value.rawJSON
  }
  const entries = Object.entries(value)
  return `{${entries.map(([key, field]) => `${print(key)} ${print(field)}`).join(", ")}}`
}

/**
 * Appends an element to the text of a list. Histories are full of short lists, for which `join` takes 1.5 times as
 * long.
 */
const append = (text: string, element: unknown, index: number): string =>
  index === 0 ? print(element) : `${text} ${print(element)}`

/** Prints a value like `str`: strings have no quotes, and `nil` is empty. */
export const text = (value: unknown): string =>
  Predicate.isNullish(value) ? "" : Predicate.isString(value) ? value : print(value)

/**
 * Parses EDN into JSON values. Throws a `SyntaxError` if the text is not a single EDN value.
 *
 * Keywords and symbols become their names, characters become strings, and lists and sets become arrays. Keys of maps
 * become strings, and tagged values such as `#jepsen.history.Op{…}` lose their tag. Ratios become numbers, and integers
 * of any size keep their value. Infinity and NaN are kept, although JSON does not have them. JSON's `null` is read
 * as `nil`.
 */
export const parse = (text: string): unknown => read(text, plainNumber)

/** Like {@link parse}, but also distinguishes `3` from `3.0`, see `ExactNumber.ts`. */
export const parseExact = (text: string): unknown => read(text, exactNumber)

/** A word or a map that EDN does not allow, and that was probably meant as another value. */
export class Mistake extends SyntaxError {}

/** The characters at which editors end a line, and thereby a comment, for a character class. */
const lineEnds = String.raw`\n\r\u0085\u2028\u2029`

const gap = String.raw`[\s,\u0085]*(?:;[^${lineEnds}]*(?![^${lineEnds}])[\s,\u0085]*)*`

const blank = new RegExp(`^${gap}$`)

/** Whether a text has only spaces, commas and comments. */
export const isBlank = (text: string): boolean => blank.test(text)

const firstKeyword = new RegExp(String.raw`^${gap}(?:\(|(?:\[${gap})?(?:#[\w.]+\s*)?\{${gap}:)`)

/** Whether a text begins as only EDN can: with a list, or with a keyword in its first map. */
export const isRecognised = (text: string): boolean => firstKeyword.test(text)

/** The next token, after spaces, commas and comments. */
const ahead = new RegExp(
  [
    gap,
    "(",
    [
      String.raw`#?"[^"\\]*(?:\\[^][^"\\]*)*"`,
      String.raw`#\{|#_|##[-\w]+|#[^\s,()[\]{}";#]+`,
      String.raw`[()[\]{}]`,
      String.raw`\\(?:u[0-9a-fA-F]{4}|[a-z]+|[^])`,
      String.raw`[^\s,()[\]{}";\\#][^\s,()[\]{}";]*`
    ].join("|"),
    ")?"
  ].join(""),
  "y"
)

const read = (text: string, numberOf: (digits: string) => unknown): unknown => {
  let place = 0
  const fail = (): never => {
    throw new SyntaxError(`no EDN before character ${place + 1}`)
  }

  /** The next token, or undefined at the end. */
  const next = (): string | undefined => {
    ahead.lastIndex = place
    const token = ahead.exec(text)?.[1]
    place = ahead.lastIndex
    if (token === "#_") {
      value(next())
      return next()
    }
    return token === undefined && place < text.length ? fail() : token
  }

  /** Reads the items of a collection up to its closing bracket. */
  const items = <A>(end: string, item: (token: string | undefined) => A): Array<A> => {
    const all: Array<A> = []
    for (let token = next(); token !== end; token = next()) {
      all.push(item(token))
    }
    return all
  }

  const value = (token: string | undefined): unknown => {
    if (token === undefined || token === ")" || token === "]" || token === "}") {
      return fail()
    }
    switch (token[0]) {
      case '"':
        return unescaped(token.slice(1, -1))
      case "(":
      case "[":
        return items(token === "(" ? ")" : "]", value)
      case "{":
        return map()
      case "#":
        return token === "#{" ? items("}", value) : token.startsWith('#"') ? token.slice(2, -1) : tagged(token)
      case "\\":
        return characters[token.slice(1)] ?? (token.length === 2 ? token[1] : (unicode(token) ?? fail()))
      case ":":
        return token.slice(1)
      default:
        return numeric.test(token) ? numberOf(token) : symbol(token)
    }
  }

  const map = (): unknown => {
    const keywords: Array<string> = []
    const entries = items("}", (key) => {
      if (key?.[0] === ":") {
        keywords.push(key)
      }
      return [keyText(value(key)), value(next())]
    })
    const made: object = Object.fromEntries(entries)
    const repeated =
      Object.keys(made).length < entries.length ? keywords.find((key, at) => keywords.indexOf(key) < at) : undefined
    if (repeated !== undefined) {
      throw new Mistake(`a map has the key ${repeated} twice`)
    }
    return made
  }

  const tagged = (tag: string): unknown => {
    const inner = tag.startsWith("##") ? (constants.get(tag) ?? fail()) : value(next())
    return tag === "#inst" ? new Date(String(inner)).toISOString() : inner
  }

  const only = value(next())
  return next() === undefined ? only : fail()
}

const symbol = (token: string): unknown => {
  if (constants.has(token)) {
    return constants.get(token)
  }
  const [, numerator, denominator] = /^([+-]?\d+)\/(\d+)$/.exec(token) ?? []
  if (numerator !== undefined) {
    return Number(numerator) / Number(denominator)
  }
  // Clojure prints the address of an object in hexadecimal.
  if (/^(?!0x[\da-f]+$)[+-]?\d/.test(token)) {
    throw new Mistake(`${token} is not a number`)
  }
  if (/[^\p{L}\p{M}\p{N}!-~]/u.test(token)) {
    throw new Mistake(`${token} has a typographic or invisible character, and is not in plain quotes`)
  }
  return token
}

const unicode = (token: string) => (/^\\u.{4}$/.test(token) ? characterOf(token.slice(2), 16) : undefined)

const characterOf = (code: string, radix: number): string => String.fromCharCode(Number.parseInt(code, radix))

const numeric = /^[+-]?\d+(?:N|(?:\.\d*)?(?:[eE][+-]?\d+)?M?)$/

const plainNumber = (digits: string): unknown => {
  const exact = exactNumber(digits)
  return isExactNumber(exact) && /[.eE]/.test(exact.rawJSON) ? Number(exact.rawJSON) : exact
}

const exactNumber = (digits: string): unknown => parseJson(digits.replace(/^\+|[NM]$/g, "").replace(/\.(?!\d)/, ".0"))

const constants: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ["nil", null],
  ["null", null],
  ["true", true],
  ["false", false],
  ["##Inf", Number.POSITIVE_INFINITY],
  ["##-Inf", Number.NEGATIVE_INFINITY],
  ["##NaN", Number.NaN]
])

const characters: { readonly [name: string]: string } = {
  newline: "\n",
  space: " ",
  tab: "\t",
  return: "\r",
  formfeed: "\f",
  backspace: "\b"
}

const unescaped = (text: string): string => (text.includes("\\") ? text.replaceAll(escape, unescape) : text)

const escape = /\\(?:u([0-9a-fA-F]{4})|([0-7]{1,3})|([^]))/g

const unescape = (whole: string, hexadecimal?: string, octal?: string, letter?: string): string => {
  if (letter === undefined) {
    return hexadecimal === undefined ? characterOf(octal!, 8) : characterOf(hexadecimal, 16)
  }
  const character = { t: "\t", r: "\r", n: "\n", b: "\b", f: "\f", "\\": "\\", '"': '"' }[letter]
  if (character === undefined) {
    throw new SyntaxError(`${whole} stands for no character`)
  }
  return character
}

// An exact number is an object whose JSON is its digits.
const keyText = (key: unknown): string => (Predicate.isObjectOrArray(key) ? JSON.stringify(key) : String(key))
