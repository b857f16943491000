/**
 * A log of named batches of writes, in a form that a key-value store can hold. The root has the latest batches, and the
 * names of pages with all earlier ones. A page is a checkpoint: it never changes, and has only the last write of each
 * key.
 */
import { Schema } from "effect"
import { isLongerThan, type NodeLimits } from "../../../internal.ts"
import * as Registers from "../Registers.ts"

export const sizes = {
  /** The maximum number of batches in the root. It must be even, because a checkpoint moves half of them. */
  rootBatches: 16,
  /** A page counts as full once it has this many batches or writes. */
  pageEntries: 512,
  /** The maximum number of characters in the root's batches. A page with more characters counts as full. */
  pageCharacters: 1 << 20,
  /** The maximum number of pages that a node reads concurrently. */
  readAhead: 32
}
type Limits = NodeLimits<keyof typeof sizes>

/** The writes of a batch of transactions. */
const Batch = Schema.Struct({ name: Schema.String, writes: Registers.Writes })
export type Batch = typeof Batch.Type

/** A page merges several batches. It has their names, and the last value that they wrote to each key. */
export const Page = Schema.Struct({ names: Schema.Array(Schema.String), writes: Registers.Writes })
export type Page = typeof Page.Type

/** The root names all pages, and has the latest batches. `until` counts the batches up to the end of a page. */
export const Root = Schema.Struct({
  pages: Schema.Array(Schema.Struct({ name: Schema.String, until: Schema.Int })),
  batches: Schema.Array(Batch)
})
export type Root = typeof Root.Type

/** The root of a log to which no batch has been appended yet. */
export const empty: Root = { pages: [], batches: [] }

/** The pages and batches of `root` that a node needs to catch up from the root `older`. */
export const since = (root: Root, older: Root): Root => {
  const known = countInPages(older) + older.batches.length
  return {
    pages: root.pages.filter(({ until }) => until > known),
    batches: root.batches.slice(Math.max(0, known - countInPages(root)))
  }
}

export const append = (root: Root, batch: Batch): Root => ({ ...root, batches: [...root.batches, batch] })

/** Whether the root is so large that batches must move to a page. Every compare-and-set carries the root twice. */
export const isOverfull = (limits: Limits, { batches }: Root): boolean =>
  limits.markIfReached("rootBatches", batches.length - 1) || isLong(limits, batches)

/**
 * Moves the oldest batches of a root to a new page called `name`: half of them, or all if they are long. The new page
 * also replaces the root's last page, unless that page is full.
 */
export const checkpoint = (
  limits: Limits,
  root: Root,
  lastPage: Page | undefined,
  name: string
): readonly [Root, Page] => {
  const count = isLong(limits, root.batches) ? root.batches.length : limits.rootBatches / 2
  const moved = root.batches.slice(0, count)
  const replaced = lastPage === undefined || isFull(limits, lastPage) ? undefined : lastPage
  const page = {
    names: [...(replaced?.names ?? []), ...moved.map((batch) => batch.name)],
    writes: Registers.lastOfEach([...(replaced?.writes ?? []), ...moved.flatMap(({ writes }) => writes)])
  }
  const kept = replaced === undefined ? root.pages : root.pages.slice(0, -1)
  return [{ pages: [...kept, { name, until: countInPages(root) + count }], batches: root.batches.slice(count) }, page]
}

const countInPages = (root: Root): number => root.pages.at(-1)?.until ?? 0

const isFull = (limits: Limits, page: Page): boolean =>
  limits.markIfReached("pageEntries", Math.max(page.names.length, page.writes.length)) || isLong(limits, page)

const isLong = (limits: Limits, content: Page | Root["batches"]): boolean => {
  const isTooLong = isLongerThan(content, limits.pageCharacters)
  if (isTooLong) {
    limits.reached("pageCharacters")
  }
  return isTooLong
}
