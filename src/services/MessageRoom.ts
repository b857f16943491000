/** Tracks the space left in a message, which holds at most `maxItems` items of any size. */
export const make = (maxItems: number) => {
  let items = maxItems
  let characters = maxCharacters
  return {
    /** Takes the first items that still fit. An item that is too long for any message gets a message of its own. */
    take: <A>(all: ReadonlyArray<A>): ReadonlyArray<A> => {
      let count = 0
      while (count < Math.min(all.length, items)) {
        characters -= lengthOf(all[count])
        if (characters < 0 && (count > 0 || items < maxItems)) {
          break
        }
        count += 1
      }
      items = characters < 0 ? 0 : items - count
      return count === all.length ? all : all.slice(0, count)
    }
  }
}

/** Splits items into parts that each fit into a message. */
export const partsOf = <A>(items: ReadonlyArray<A>, maxItems: number): ReadonlyArray<ReadonlyArray<A>> => {
  const parts: Array<ReadonlyArray<A>> = []
  for (let from = 0; from < items.length; from += parts.at(-1)!.length) {
    parts.push(make(maxItems).take(items.slice(from, from + maxItems)))
  }
  return parts
}

/**
 * The limit for the JSON of a message. Networks limit the size, NATS to 16 MiB here, and a character takes up to three
 * bytes. Ten such messages may wait for a node at the same time.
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
  for (const key in value) {
    length +=
      (Array.isArray(value) ? 1 : key.length + 4) + lengthOf((value as { readonly [key: string]: unknown })[key])
  }
  return length
}
