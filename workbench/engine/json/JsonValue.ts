/**
 * Equality and order of JSON values, as Maelstrom's language defines them, and an index of values.
 *
 * Values are the same if they have the same type and content. `3`, `3.0` and `"3"` are three different values, and the
 * order of an object's keys does not matter.
 */
import { Order, Predicate } from "effect"
import { prefixOf, type GrowingList } from "../collections/GrowingList.ts"
import { IntList } from "../collections/IntList.ts"
import { isExactNumber, type ExactNumber } from "./ExactNumber.ts"
import { isInteger } from "./Integer.ts"

/** The JSON text of a value with sorted keys. Two values have the same text only if they are the same. */
export const canonical = (value: unknown): string => {
  if (Array.isArray(value)) {
    return `[${value.map(canonical).join(",")}]`
  }
  if (Predicate.isObject(value) && !isExactNumber(value)) {
    const fields = Object.entries(value).toSorted(([left], [right]) => Order.String(left, right))
    return `{${fields.map(([key, field]) => `${JSON.stringify(key)}:${canonical(field)}`).join(",")}}`
  }
  return JSON.stringify(value) ?? "null"
}

/** Whether two values have the same type and content. */
export const same = (left: unknown, right: unknown): boolean => left === right || canonical(left) === canonical(right)

/** The name of a value in messages: a string without quotes, or JSON. */
export const label = (value: unknown): string => (Predicate.isString(value) ? value : canonical(value))

/** The name of a number or string regardless of its type: the same for `3`, `3.0` and `"3"`. */
export const untyped = (value: unknown): string =>
  isInteger(value) || !isExactNumber(value) ? label(value) : String(Number(value.rawJSON))

/** The type of a value in words: `a string`. It distinguishes integers from floats such as `3.0`. */
export const kind = (value: unknown): string => {
  const [name] = kinds[kindOf(value)]!
  return name !== "a number" ? name : isInteger(value) ? "an integer" : "a float"
}

/** The types of JSON values. */
const kinds: ReadonlyArray<readonly [name: string, is: (value: unknown) => boolean]> = [
  ["null", Predicate.isNullish],
  ["a boolean", Predicate.isBoolean],
  ["a number", (value) => Predicate.isNumber(value) || isExactNumber(value)],
  ["a string", Predicate.isString],
  ["a list", Array.isArray],
  ["an object", Predicate.isObject]
]

const kindOf = (value: unknown): number => kinds.findIndex(([, is]) => is(value))

/**
 * Orders values of one type like Clojure's `compare`, where shorter lists come first. Clojure cannot compare different
 * types. Here their order is null, booleans, numbers, strings, lists, objects.
 */
export const order: Order.Order<unknown> = Order.make((left, right) => {
  if (Predicate.isNumber(left) && Predicate.isNumber(right)) {
    return Order.Number(left, right)
  }
  if (Predicate.isString(left) && Predicate.isString(right)) {
    return Order.String(left, right)
  }
  const ordering = Order.Number(kindOf(left), kindOf(right))
  if (ordering !== 0) {
    return ordering
  }
  if (Array.isArray(left) && Array.isArray(right)) {
    return lists(left, right)
  }
  return isExactNumber(left) || isExactNumber(right)
    ? numbers(left, right)
    : Order.String(canonical(left), canonical(right))
})

const lists: Order.Order<ReadonlyArray<unknown>> = Order.combine(
  Order.mapInput(Order.Number, ({ length }: ReadonlyArray<unknown>) => length),
  Order.Array(order)
)

// Large integers that round to the same double are compared exactly.
const numbers = (left: unknown, right: unknown) => {
  const ordering = Order.Number(magnitude(left), magnitude(right))
  return ordering === 0 && isLargeInteger(left) && isLargeInteger(right)
    ? Order.BigInt(BigInt(left.rawJSON), BigInt(right.rawJSON))
    : ordering
}

const magnitude = (value: unknown): number => Number(isExactNumber(value) ? value.rawJSON : value)

const isLargeInteger = (value: unknown): value is ExactNumber => isExactNumber(value) && isInteger(value)

/**
 * Numbers the values of a history from 0 in the order in which they are added, so properties of each value can be
 * stored in plain arrays. Values are compared like {@link same}.
 */
export class ValueIndex {
  readonly #primitives = new Map<unknown, number>()
  readonly #compounds = new Map<string, number>()
  readonly #values: Array<unknown> = []

  constructor(values: Iterable<unknown> = []) {
    for (const value of values) {
      this.add(value)
    }
  }

  /** The values by number. */
  get values(): ReadonlyArray<unknown> {
    return this.#values
  }

  /** The number of a value, or `undefined` if it was never added. */
  get(value: unknown): number | undefined {
    return Predicate.isObjectOrArray(value) ? this.#compounds.get(canonical(value)) : this.#primitives.get(value)
  }

  /** The number of a value, which is added if it is new. */
  add(value: unknown): number {
    const known = this.get(value)
    if (known !== undefined) {
      return known
    }
    const number = this.#values.length
    this.#values.push(value)
    if (Predicate.isObjectOrArray(value)) {
      this.#compounds.set(canonical(value), number)
    } else {
      this.#primitives.set(value, number)
    }
    return number
  }
}

/** The numbers of a list's values, as far as they were requested, and the places of values without a number. */
interface Lookup {
  readonly numbers: IntList
  missing: ReadonlyArray<number>
}

/** Looks up the values of lists in an index. Lists that share a beginning are looked up only once. */
export class NumberedLists {
  readonly #index: ValueIndex
  readonly #lookups = new Map<GrowingList, Lookup>()

  constructor(index: ValueIndex) {
    this.#index = index
  }

  /** The number of each value in the list that an operation has, or -1 if the value has not been added yet. */
  of(operation: { readonly value: unknown }): Int32Array {
    const prefix = prefixOf(operation)
    if (prefix === undefined) {
      const { value } = operation
      return Array.isArray(value) ? Int32Array.from(value, this.#numberOf) : nothing
    }
    const { length, list } = prefix
    const lookup = this.#lookups.get(list) ?? { numbers: new IntList(), missing: [] }
    this.#lookups.set(list, lookup)
    const { numbers } = lookup
    const added = Array.from({ length: Math.max(0, length - numbers.length) }, () => numbers.push(-1) - 1)
    lookup.missing = [...lookup.missing, ...added].filter(
      (place) => numbers.set(place, this.#numberOf(list.at(place))) === -1
    )
    return numbers.items.subarray(0, length)
  }

  readonly #numberOf = (value: unknown): number => this.#index.get(value) ?? -1
}

const nothing = new Int32Array()
