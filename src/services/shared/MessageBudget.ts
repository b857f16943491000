/** Limits the size of a message that carries a list of items: by their number, and by the length of their JSON. */
import { estimateLength, isLongerThan } from "../../protocol/JsonText.ts"
import type { LimitName, NodeLimits } from "./NodeLimits.ts"

/** The room that is left in a message. */
export interface MessageBudget {
  readonly items: number
  readonly characters: number
  /** The number of characters for which the message had room when it was empty. */
  readonly capacity: number
  readonly limits: { reached(limit: string): void }
  /** The name of the limit from which `items` was taken, if any. It is reported when the message is full. */
  readonly itemLimit: string | undefined
}

/** The budget of an empty message. `itemLimit` names the limit on its number of items, which is otherwise unbounded. */
export const of = <Own extends string = never>(
  limits: NodeLimits<Own>,
  itemLimit?: LimitName | NoInfer<Own>,
  items: number = itemLimit === undefined ? Infinity : limits[itemLimit]
): MessageBudget => ({
  items,
  characters: limits.messageCharacters,
  capacity: limits.messageCharacters,
  limits,
  itemLimit
})

/** Lowers the budget of an empty message to at most this many characters. */
export const shortened = (budget: MessageBudget, characters: number): MessageBudget =>
  characters < budget.capacity ? { ...budget, characters, capacity: characters } : budget

/** Takes the first items that fit, and returns the remaining budget. An empty message takes even an oversized item. */
export const take = <A>(budget: MessageBudget, items: ReadonlyArray<A>): readonly [MessageBudget, ReadonlyArray<A>] => {
  const { capacity, itemLimit, limits } = budget
  const max = Math.min(items.length, budget.items)
  let { characters } = budget
  for (let count = 0; count < max; count++) {
    const isEmpty = characters === capacity
    characters -= estimateLength(items[count])
    if (characters < 0) {
      limits.reached("messageCharacters")
      return [{ items: 0, characters: 0, capacity, limits, itemLimit }, items.slice(0, isEmpty ? 1 : count)]
    }
  }
  if (itemLimit !== undefined && max > 0 && max === budget.items) {
    limits.reached(itemLimit)
  }
  const left = { items: budget.items - max, characters, capacity, limits, itemLimit }
  return [left, max === items.length ? items : items.slice(0, max)]
}

/** The first items that fit into a message. */
export const firstPart = <A>(items: ReadonlyArray<A>, budget: MessageBudget): ReadonlyArray<A> => take(budget, items)[1]

/** Whether a value is so long that needless retransmissions could fill a slow link: 1/256 of `messageCharacters`. */
export const isLong = (limits: NodeLimits, value: unknown): boolean =>
  isLongerThan(value, Math.max(limits.messageCharacters / 256, 64))

/** Splits items into parts that each fit into a message. */
export const partsOf = <A>(items: ReadonlyArray<A>, budget: MessageBudget): ReadonlyArray<ReadonlyArray<A>> => {
  // A single item always fits, so it need not be measured.
  if (items.length === 1) {
    return [items]
  }
  const parts: Array<ReadonlyArray<A>> = []
  for (let from = 0; from < items.length; from += parts.at(-1)!.length) {
    parts.push(firstPart(items.slice(from, from + budget.items), budget))
  }
  return parts
}
