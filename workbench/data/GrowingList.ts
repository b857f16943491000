/**
 * Lists that are read repeatedly while they grow. The elements are stored once, and each reading only as a length.
 *
 * A node that returns all its values answers with thousands of them, and a run has tens of thousands of such answers.
 */
import { Predicate } from "effect"
import * as ExactNumber from "./ExactNumber.ts"

/** A list only contains immutable values that JSON preserves, and whose text has one byte for each character. */
type Element = number | string

/** A list that only grows, and its JSON text. */
export class GrowingList {
  readonly elements: Array<Element> = []
  /** The end of each element in the text, computed on demand. */
  readonly #ends: Array<number> = []
  /** The texts of the first elements, by separator, computed on demand. */
  readonly #texts = { ",": { count: 0, text: "" }, " ": { count: 0, text: "" } }

  /**
   * Returns `list` as a prefix of this list, which is extended if necessary. Undefined if the two lists begin
   * differently, or if `list` contains anything but integers and ASCII strings. If `first` elements are known to match,
   * `list` has only the rest.
   */
  take(list: ReadonlyArray<unknown>, first = 0): Prefix | undefined {
    const { elements } = this
    const common = Math.min(elements.length - first, list.length)
    for (let place = 0; place < common; place++) {
      if (elements[first + place] !== list[place]) {
        return undefined
      }
    }
    const added = list.slice(common)
    if (!added.every(isElement)) {
      return undefined
    }
    for (const element of added) {
      elements.push(element)
    }
    return new Prefix(this, first + list.length)
  }

  /** The length of the text of the first elements. */
  textLength(length: number): number {
    for (let place = this.#ends.length; place < length; place++) {
      const begin = place === 0 ? 0 : this.#ends[place - 1]! + 1
      this.#ends.push(begin + JSON.stringify(this.elements[place]).length)
    }
    return this.#ends[length - 1] ?? 0
  }

  /** The first elements as JSON, separated by a comma or a space. */
  text(length: number, separator: Separator): string {
    const written = this.#texts[separator]
    if (written.count < length) {
      const { length: count } = this.elements
      const added = this.elements.slice(written.count).map((element) => JSON.stringify(element))
      const text = [...(written.count === 0 ? [] : [written.text]), ...added].join(separator)
      this.#texts[separator] = { count, text }
    }
    return this.#texts[separator].text.slice(0, this.textLength(length))
  }
}

type Separator = "," | " "

const isElement = (value: unknown): value is Element =>
  Predicate.isString(value) ? /^[ -~]*$/.test(value) : Number.isSafeInteger(value) && !Object.is(value, -0)

/** The first elements of a list, which may have grown since. */
export class Prefix {
  readonly list: GrowingList
  readonly length: number

  constructor(list: GrowingList, length: number) {
    this.list = list
    this.length = length
  }

  /** The elements as a new array, which {@link prefixOf} recognizes. */
  toArray(): ReadonlyArray<Element> {
    const array = this.list.elements.slice(0, this.length)
    prefixes.set(array, this)
    return array
  }

  /** Extends this prefix by further elements, if the list can contain them. */
  with(others: ReadonlyArray<unknown>): Prefix | undefined {
    return this.list.take(others, this.length)
  }

  get textLength(): number {
    return this.list.textLength(this.length)
  }

  /** The JSON text of the elements from an index on. */
  textFrom(place: number): string {
    return JSON.stringify(this.list.elements.slice(place, this.length)).slice(1, -1)
  }

  /** The text of the elements without brackets: in JSON, or with spaces as in EDN. */
  toString(separator: Separator = ","): string {
    return this.list.text(this.length, separator)
  }
}

const prefixes = new WeakMap<object, Prefix>()

/** The prefix that an array was created from, or that an object has as its value (see {@link withPrefix}). */
export const prefixOf = (value: unknown): Prefix | undefined =>
  Predicate.isObjectOrArray(value) ? prefixes.get(value) : undefined

/** Gives an object a prefix as its `value`. An array is created whenever the value is read. */
export const withPrefix = <A extends { readonly value: unknown }>(object: A, prefix: Prefix): A => {
  prefixes.set(object, prefix)
  return Object.defineProperty(object, "value", { enumerable: true, get: () => prefix.toArray() })
}

/** The last list of each source, by key. */
export class GrowingLists<Key> {
  readonly #lists = new Map<Key, GrowingList>()

  /**
   * Returns a list as a prefix of the previous list from the same source. Undefined if the list is short or begins
   * differently. Such a list is best stored as it is, since the next list may begin differently again.
   */
  take(key: Key, list: ReadonlyArray<unknown>): Prefix | undefined {
    if (list.length < minLength) {
      return undefined
    }
    const prefix = this.#lists.get(key)?.take(list)
    if (prefix === undefined) {
      const next = new GrowingList()
      next.take(list)
      this.#lists.set(key, next)
    }
    return prefix
  }
}

/** The minimum length of a list for which sharing pays off. */
const minLength = 64

type Fields = { readonly [key: string]: unknown }

/** The JSON text of an object with a long list, whose elements are not copied. */
export class ListText {
  /** The text before and after the elements. */
  readonly #before: string
  readonly #after: string
  readonly elements: Prefix
  readonly #key: string

  /** Creates the text of `object` with the given elements under `key`. The object's own value there is ignored. */
  constructor(object: Fields, key: string, elements: Prefix) {
    const keys = Object.keys(object)
    const place = keys.indexOf(key)
    const earlier = textOf(object, keys.slice(0, place))
    const later = textOf(object, keys.slice(place + 1))
    this.#before = `{${earlier}${earlier === "" ? "" : ","}${JSON.stringify(key)}:[`
    this.#after = `]${later === "" ? "" : ","}${later}}`
    this.elements = elements
    this.#key = key
  }

  get length(): number {
    return this.#before.length + this.elements.textLength + this.#after.length
  }

  toString(): string {
    return `${this.#before}${this.elements}${this.#after}`
  }

  /** The beginning of the text: at least `length` characters, if there are that many. */
  start(length: number): string {
    const start = `${this.#before}${String(this.elements).slice(0, length)}`
    return start.length < length ? `${start}${this.#after}` : start
  }

  end(length: number): string {
    const end = `${String(this.elements).slice(-length)}${this.#after}`
    return (end.length < length ? `${this.#before}${end}` : end).slice(-length)
  }

  /** Parses the text without reading the list. */
  parse(): Fields {
    return { ...(ExactNumber.parse(this.#before + this.#after) as Fields), [this.#key]: this.elements.toArray() }
  }
}

const textOf = (object: Fields, keys: ReadonlyArray<string>): string =>
  JSON.stringify(Object.fromEntries(keys.map((key) => [key, object[key]]))).slice(1, -1)
