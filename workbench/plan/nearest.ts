/** Finds the name that was probably meant. */
import { Order } from "effect"

/** The known name with the smallest edit distance, if it is close enough to be a typing error. Dashes are ignored. */
export const nearest = (given: string, known: ReadonlyArray<string>): string | undefined =>
  known
    .map((name) => ({ name, distance: editDistance(bare(given), bare(name)) }))
    .filter(({ distance }) => distance <= Math.ceil(bare(given).length / 3))
    .toSorted(Order.mapInput(Order.Number, ({ distance }) => distance))[0]?.name

const bare = (flag: string): string => flag.replaceAll("-", "")

/** Number of letters to insert, delete or replace to turn one text into the other (Levenshtein 1966). */
const editDistance = (from: string, to: string): number => {
  let row = Array.from({ length: to.length + 1 }, (_, count) => count)
  for (const [place, letter] of [...from].entries()) {
    const next = [place + 1]
    for (let i = 0; i < to.length; i++) {
      next.push(Math.min(next[i]! + 1, row[i + 1]! + 1, row[i]! + (to[i] === letter ? 0 : 1)))
    }
    row = next
  }
  return row.at(-1)!
}
