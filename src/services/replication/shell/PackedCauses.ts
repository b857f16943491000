/**
 * The `Packing` that shortens the causes of items on the wire (see `CausalOrder`). A cause spells out a node, an
 * incarnation and a count, and in a large cluster an item has many. But the message already reports those logs. So a
 * cause travels as two small numbers: the index of its log in the report, and how far its count is behind that report.
 *
 * Unpacking restores any item exactly, so neither applications nor journals see this form.
 */
import { Array, Predicate, type Schema } from "effect"
import type { Packing, Reported } from "../replica/Gossip.ts"

export const packedCauses: Packing = {
  refersToLogs: (item) => hasCauses(item),

  /** Moves the causes of a run's items into lists of small numbers, for each item whose causes are in reported logs. */
  pack: (run, reported) => {
    const [log, first, items] = run
    const causes = items.map((item) => {
      const pairs = hasCauses(item) ? item.after.map((cause) => pairOf(cause, reported)) : []
      return pairs.every(Predicate.isNotUndefined) ? pairs.flat() : []
    })
    return causes.some(Array.isArrayNonEmpty) ? [log, first, replaceCauses(items, causes, () => []), causes] : run
  },

  /** The inverse of `pack`: returns the items of a run, with their causes restored. */
  unpack: ([, , items, causes = []], reported) =>
    replaceCauses(items, causes, (numbers) =>
      Array.chunksOf(numbers, 2).map(([index, behind = 0]) => {
        const [node, incarnation, count] = reported[index]!
        return [node, incarnation, count - behind]
      })
    )
}

const hasCauses = (item: Schema.Json): item is { readonly after: ReadonlyArray<Schema.Json> } =>
  Predicate.hasProperty(item, "after") && Array.isArray(item.after)

const pairOf = (cause: unknown, reported: Reported): readonly [index: number, behind: number] | undefined => {
  const [node, incarnation, count] = Array.isArray(cause) && cause.length === 3 ? cause : []
  const index = reported.findIndex((log) => log[0] === node && log[1] === incarnation)
  const isCount = typeof count === "number" && Number.isSafeInteger(count) && count > 0
  return index >= 0 && isCount ? [index, reported[index]![2] - count] : undefined
}

const replaceCauses = (
  items: ReadonlyArray<Schema.Json>,
  causes: ReadonlyArray<ReadonlyArray<number>>,
  replacement: (numbers: ReadonlyArray<number>) => Schema.Json
): ReadonlyArray<Schema.Json> =>
  items.map((item, index) => {
    const numbers = causes[index] ?? []
    return numbers.length > 0 && hasCauses(item) ? { ...item, after: replacement(numbers) } : item
  })
