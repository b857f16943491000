/**
 * Equality and order of JSON values, as Maelstrom's language defines them, and an index of values.
 *
 * Values are the same if they have the same type and content. `3`, `3.0` and `"3"` are three different values, and the
 * order of an object's keys does not matter.
 */
import { Order, Predicate } from "effect"
import { getOrInsert } from "./MultiMap.ts"
import { isExactNumber } from "./ExactNumber.ts"
import { fromJson, isInteger, order as integers } from "./Integer.ts"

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
const numbers = (left: unknown, right: unknown) =>
  isInteger(left) && isInteger(right)
    ? integers(fromJson(left), fromJson(right))
    : Order.Number(toNumber(left), toNumber(right))

/** The nearest double of a number, and `NaN` for any other value. `Number` throws for some values of JSON. */
export const toNumber = (value: unknown): number =>
  isExactNumber(value) ? Number(value.rawJSON) : Predicate.isNumber(value) ? value : Number.NaN

/**
 * Numbers the values of a history from 0 in the order in which they are added, so properties of each value can be
 * stored in plain arrays. Values are compared like {@link same}.
 */
export class ValueIndex {
  readonly #primitives = new Map<unknown, number>()
  readonly #compounds = new Map<string, number>()
  /** The values by number. */
  readonly values: Array<unknown> = []

  constructor(values: Iterable<unknown> = []) {
    for (const value of values) {
      this.add(value)
    }
  }

  /** The number of a value, or `undefined` if it was never added. */
  get(value: unknown): number | undefined {
    return Predicate.isObjectOrArray(value) ? this.#compounds.get(canonical(value)) : this.#primitives.get(value)
  }

  /** Returns the number of a value, and adds the value if it is new. */
  add(value: unknown): number {
    const next = () => this.values.push(value) - 1
    return Predicate.isObjectOrArray(value)
      ? getOrInsert(this.#compounds, canonical(value), next)
      : getOrInsert(this.#primitives, value, next)
  }
}
