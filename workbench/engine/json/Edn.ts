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

/** Adds an element to those of a list. Histories are full of short lists, for which `join` takes 1.5 times as long. */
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
 * of any size keep their value. Infinity and NaN are kept, although JSON does not have them.
 */
export const parse = (text: string): unknown => new Reader(text, plainNumber).only()

/** Like {@link parse}, but also distinguishes `3` from `3.0`, see `ExactNumber.ts`. */
export const parseExact = (text: string): unknown => new Reader(text, exactNumber).only()

/** The next token, after spaces, commas and comments. */
const ahead = new RegExp(
  [
    String.raw`[\s,]*(?:;[^\n]*[\s,]*)*`,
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

class Reader {
  readonly #text: string
  readonly #number: (digits: string) => unknown
  #place = 0

  constructor(text: string, number: (digits: string) => unknown) {
    this.#text = text
    this.#number = number
  }

  /** The single value of the text. */
  only(): unknown {
    const value = this.#value(this.#next())
    return this.#next() === undefined ? value : this.#fail()
  }

  /** The next token, or undefined at the end. */
  #next(): string | undefined {
    ahead.lastIndex = this.#place
    const token = ahead.exec(this.#text)?.[1]
    this.#place = ahead.lastIndex
    if (token === "#_") {
      this.#value(this.#next())
      return this.#next()
    }
    return token === undefined && this.#place < this.#text.length ? this.#fail() : token
  }

  #value(token: string | undefined): unknown {
    if (token === undefined || token === ")" || token === "]" || token === "}") {
      return this.#fail()
    }
    switch (token[0]) {
      case '"':
        return unescaped(token.slice(1, -1))
      case "(":
      case "[":
        return this.#sequence(token === "(" ? ")" : "]")
      case "{":
        return this.#map()
      case "#":
        return this.#dispatched(token)
      case "\\":
        return characters[token.slice(1)] ?? (token.length === 2 ? token[1] : this.#unicode(token))
      case ":":
        return token.slice(1)
      default:
        return numeric.test(token) ? this.#number(token) : this.#symbol(token)
    }
  }

  #dispatched(token: string): unknown {
    if (token === "#{") {
      return this.#sequence("}")
    }
    if (token.startsWith('#"')) {
      return token.slice(2, -1)
    }
    if (token.startsWith("##")) {
      return constants.has(token) ? constants.get(token) : this.#fail()
    }
    const value = this.#value(this.#next())
    return token === "#inst" ? new Date(String(value)).toISOString() : value
  }

  #sequence(end: string): Array<unknown> {
    const values: Array<unknown> = []
    for (let token = this.#next(); token !== end; token = this.#next()) {
      values.push(this.#value(token))
    }
    return values
  }

  #map(): unknown {
    const entries: Array<readonly [string, unknown]> = []
    for (let token = this.#next(); token !== "}"; token = this.#next()) {
      entries.push([keyText(this.#value(token)), this.#value(this.#next())])
    }
    return Object.fromEntries(entries)
  }

  #symbol(token: string): unknown {
    if (constants.has(token)) {
      return constants.get(token)
    }
    const [, numerator, denominator] = /^([+-]?\d+)\/(\d+)$/.exec(token) ?? []
    return numerator === undefined ? token : Number(numerator) / Number(denominator)
  }

  #unicode(token: string): string {
    return token.length === 6 && token[1] === "u"
      ? String.fromCharCode(Number.parseInt(token.slice(2), 16))
      : this.#fail()
  }

  #fail(): never {
    throw new SyntaxError(`no EDN before character ${this.#place + 1}`)
  }
}

const numeric = /^[+-]?\d+(?:N|(?:\.\d*)?(?:[eE][+-]?\d+)?M?)$/

const plainNumber = (digits: string): unknown => {
  const exact = exactNumber(digits)
  return isExactNumber(exact) && /[.eE]/.test(exact.rawJSON) ? Number(exact.rawJSON) : exact
}

const exactNumber = (digits: string): unknown => parseJson(digits.replace(/^\+|[NM]$/g, "").replace(/\.(?!\d)/, ".0"))

const constants: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ["nil", null],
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
  if (hexadecimal !== undefined) {
    return String.fromCharCode(Number.parseInt(hexadecimal, 16))
  }
  if (octal !== undefined) {
    return String.fromCharCode(Number.parseInt(octal, 8))
  }
  const character = { t: "\t", r: "\r", n: "\n", b: "\b", f: "\f", "\\": "\\", '"': '"' }[letter!]
  if (character === undefined) {
    throw new SyntaxError(`${whole} stands for no character`)
  }
  return character
}

// An exact number is an object whose JSON is its digits.
const keyText = (key: unknown): string => (Predicate.isObjectOrArray(key) ? JSON.stringify(key) : String(key))
