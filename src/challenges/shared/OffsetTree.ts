/**
 * The records of one log, sorted by their offsets, as an immutable B+ tree. Offsets may have gaps, and records may be
 * inserted in any order.
 *
 * A node that restarts without a disk can give an offset to a second record. The tree keeps both records, and sorts
 * them by their JSON text. So neither is lost, and all replicas agree, whichever record arrives first.
 *
 * An insertion copies one short array on each level. Effect has no sorted collection that could take its place.
 */
import { Order, type Schema } from "effect"
import { canonicalText } from "../../internal.ts"

/** A record with its offset, as a poll returns it. */
export type Entry<A = Schema.Json> = readonly [offset: number, record: A]

export type OffsetTree<A = Schema.Json> =
  | { readonly _tag: "Leaf"; readonly entries: ReadonlyArray<Entry<A>> }
  | { readonly _tag: "Branch"; readonly entries: ReadonlyArray<Subtree<A>> }

/** The first entry in a child of a branch, followed by that child. A subtree is never empty. */
type Subtree<A> = readonly [...first: Entry<A>, tree: OffsetTree<A>]

export const empty: OffsetTree<never> = { _tag: "Leaf", entries: [] }

/** The offset after the last record, or 0 if there is no record. */
export const nextOffset = (tree: OffsetTree<unknown>): number =>
  tree._tag === "Leaf" ? (tree.entries.at(-1)?.[0] ?? -1) + 1 : nextOffset(tree.entries.at(-1)![2])

/** Inserts a record, unless the tree has an equal record at that offset. */
export const insert = <A extends Schema.Json>(tree: OffsetTree<A>, entry: Entry<A>): OffsetTree<A> => {
  const root = insertBelow(tree, entry)
  return root.entries.length > maxEntries ? { _tag: "Branch", entries: split(root) } : root
}

/** The first `max` records whose offsets are at least `from` and less than `below`. */
export const slice = <A>(tree: OffsetTree<A>, from: number, below: number, max: number): ReadonlyArray<Entry<A>> => {
  const found: Array<Entry<A>> = []
  const collect = (node: OffsetTree<A>): void => {
    const start = lastIndex(node, ([offset]) => offset < from)
    for (let index = start; index < node.entries.length && found.length < max; index++) {
      const [offset] = node.entries[index]!
      if (offset >= below) {
        return
      } else if (node._tag === "Branch") {
        collect(node.entries[index]![2])
      } else if (offset >= from) {
        found.push(node.entries[index]!)
      }
    }
  }
  collect(tree)
  return found
}

/** Inserts a record. The returned node may have one entry too many, and its parent then splits it. */
const insertBelow = <A extends Schema.Json>(node: OffsetTree<A>, entry: Entry<A>): OffsetTree<A> => {
  const index = lastIndex(node, (other) => compare(other, entry) <= 0)
  if (node._tag === "Branch") {
    const subtrees = split(insertBelow(node.entries[index]![2], entry))
    return { _tag: "Branch", entries: node.entries.toSpliced(index, 1, ...subtrees) }
  }
  const nearest = node.entries[index]
  const order = nearest === undefined ? 1 : compare(nearest, entry)
  return order === 0 ? node : { _tag: "Leaf", entries: node.entries.toSpliced(order < 0 ? index + 1 : index, 0, entry) }
}

/** Orders entries by their offsets, and then by the texts of their records. A subtree counts as its first entry. */
const compare = (a: Entry | Subtree<Schema.Json>, b: Entry): number =>
  a[0] - b[0] || (a[1] === b[1] ? 0 : Order.String(canonicalText(a[1]), canonicalText(b[1])))

/** Turns a tree node into entries for its parent: one subtree, or two halves if the node has too many entries. */
const split = <A>(node: OffsetTree<A>): ReadonlyArray<Subtree<A>> =>
  node.entries.length > maxEntries
    ? [subtree(part(node, 0, maxEntries / 2)), subtree(part(node, maxEntries / 2))]
    : [subtree(node)]

const part = <A>(node: OffsetTree<A>, start: number, end?: number): OffsetTree<A> =>
  ({ _tag: node._tag, entries: node.entries.slice(start, end) }) as OffsetTree<A>

const subtree = <A>(node: OffsetTree<A>): Subtree<A> => [node.entries[0]![0], node.entries[0]![1], node]

/** The index of the last entry that `isEarlier`, by binary search. 0 if there is no such entry. */
const lastIndex = <A>({ entries }: OffsetTree<A>, isEarlier: (entry: Entry<A> | Subtree<A>) => boolean): number => {
  let low = 0
  let high = entries.length
  while (high - low > 1) {
    const middle = (low + high) >>> 1
    if (isEarlier(entries[middle]!)) {
      low = middle
    } else {
      high = middle
    }
  }
  return low
}

/** The maximum number of entries in a node of the tree. */
const maxEntries = 32
