/** Limits the size of a message that carries a list of items: by their number, and by the length of their JSON. */

/** What still fits into a message. */
export interface MessageBudget {
  readonly items: number
  readonly characters: number
}

/** The budget of an empty message. */
export const of = (maxItems: number): MessageBudget => ({ items: maxItems, characters: maxCharacters })

/** Takes the first items that fit, and returns the budget that is left. An empty message takes even a longer item. */
export const take = <A>(budget: MessageBudget, items: ReadonlyArray<A>): readonly [MessageBudget, ReadonlyArray<A>] => {
  const most = Math.min(items.length, budget.items)
  let { characters } = budget
  for (let count = 0; count < most; count++) {
    const isEmpty = characters === maxCharacters
    characters -= lengthOf(items[count])
    if (characters < 0) {
      return [{ items: 0, characters: 0 }, items.slice(0, isEmpty ? 1 : count)]
    }
  }
  return [{ items: budget.items - most, characters }, most === items.length ? items : items.slice(0, most)]
}

/** The first items that fit into one message. */
export const firstPart = <A>(items: ReadonlyArray<A>, maxItems: number): ReadonlyArray<A> =>
  take(of(maxItems), items)[1]

/** Splits items into parts that each fit into a message. */
export const partsOf = <A>(items: ReadonlyArray<A>, maxItems: number): ReadonlyArray<ReadonlyArray<A>> => {
  const parts: Array<ReadonlyArray<A>> = []
  for (let from = 0; from < items.length; from += parts.at(-1)!.length) {
    parts.push(firstPart(items.slice(from, from + maxItems), maxItems))
  }
  return parts
}

/**
 * Far below `Limits.maxLineLength`, because several messages may wait for one node, and delay everything behind them.
 */
const maxCharacters = 2 << 20

/** Estimates the length of a value's JSON text. */
const lengthOf = (value: unknown): number => {
  if (typeof value === "string") {
    return value.length + 2
  }
  if (typeof value !== "object" || value === null) {
    return 8
  }
  let length = 2
  if (Array.isArray(value)) {
    for (const item of value) {
      length += 1 + lengthOf(item)
    }
  } else {
    for (const [key, field] of Object.entries(value)) {
      length += key.length + 4 + lengthOf(field)
    }
  }
  return length
}
