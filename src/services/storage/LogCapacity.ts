/**
 * Bounds a log by the memory that its node needs to read it back. A starting node holds all records of a log at once,
 * so a log can outgrow the heap although the running node's state is small.
 *
 * One measure, {@link heapBytesOf}, decides both when a journal needs a checkpoint and when it is full. So a journal
 * takes every record for as long as its state and that record each need at most a quarter of the capacity. The journals
 * of one node share one capacity.
 */
import { Context, Iterable, Predicate } from "effect"
import * as HeapLimit from "./HeapLimit.ts"

/** The bytes of memory for a node's journals together, or for a plain log. By default it follows the heap's limit. */
export const LogCapacity = Context.Reference<number>("glomers/services/LogCapacity", {
  // A browser has no `process`, and its disks are simulated.
  defaultValue: () => (globalThis.process === undefined ? Infinity : capacityOf(HeapLimit.of(process)))
})

/** The capacity of a log in a heap of this many bytes. */
export const capacityOf = (heap: number): number => Math.max(heap - programBytes, heap / 4) * shareOfHeap

/** The part of the heap that belongs to the program itself. */
const programBytes = 32 << 20

/**
 * The rest of the heap is left for requests, for the reserve of {@link withReserve}, and for errors of the estimate.
 */
const shareOfHeap = 0.75

/**
 * Estimates the memory that a node needs for some JSON. Strings count twice, because the next checkpoint copies them.
 * Each value exists as JSON, as its schema decodes it, and in the state.
 */
export const heapBytesOf = (json: unknown): number => {
  let bytes = 0
  // A list takes the place of recursion, so that no stored value is too deep.
  for (const waiting = [json]; waiting.length > 0; bytes += bytesPerValue) {
    const value = waiting.pop()
    if (typeof value === "string") {
      bytes += bytesOfText(value)
    } else if (Array.isArray(value)) {
      value.forEach((item) => waiting.push(item))
    } else if (Predicate.isObject(value)) {
      for (const key of Object.keys(value)) {
        bytes += bytesOfText(key)
        waiting.push(value[key])
      }
    }
  }
  return bytes
}

const bytesPerValue = 128

/** V8 stores a string in two bytes a character if it has a character beyond Latin-1. */
const bytesOfText = (text: string): number => text.length * (hasWideCharacter.test(text) ? 4 : 2)

const hasWideCharacter = /[\u0100-\uffff]/

/** The memory that the records of an open journal need. */
export interface Claim {
  /** For the records that it had when it was opened. */
  readonly opened: number
  /** For all its records, once its latest checkpoint has been written. */
  used(): number
  /** For those of these records that are on the disk. */
  stored(): number
}

export const sumOf = (claims: Iterable<Claim>, bytesOf: (claim: Claim) => number): number =>
  Iterable.reduce(claims, 0, (sum, claim) => sum + bytesOf(claim))

/** The memory that a node's journals may need, and that they need now, as one of those journals sees it. */
export interface Usage {
  readonly capacity: number
  /** The memory for the records of all journals, including those that are not on the disk yet. */
  readonly used: number
  /** The part of `used` that a checkpoint of this journal is not expected to free: its state, and other journals. */
  readonly kept: number
  /** The part of the capacity by which this journal schedules its checkpoints. A single journal has all of it. */
  readonly share: number
}

/** The usage of a journal whose records need `own` bytes, of which its last checkpoint had `state` bytes. */
export const usageOf = (capacity: number, claims: ReadonlySet<Claim>, own: number, state: number): Usage => {
  const used = Math.max(
    own,
    sumOf(claims, (claim) => claim.used())
  )
  // A large state gets a larger share, because its checkpoints cost more.
  const share = claims.size > 1 ? state + (capacity - state) / claims.size : capacity
  return { capacity, used, kept: used - own + state, share }
}

/** The usage of a node without a journal. */
export const unbounded: Usage = { capacity: Infinity, used: 0, kept: 0, share: Infinity }

/** Whether a journal has room for this JSON. */
export const fits = ({ capacity, used }: Usage, json: unknown): boolean => used + heapBytesOf(json) <= capacity

/** The usage of a journal once it also has this JSON. */
export const including = (usage: Usage, json: unknown): Usage => ({ ...usage, used: usage.used + heapBytesOf(json) })

/**
 * Whether a journal needs a checkpoint in order to keep its room. It must have grown by a part of its share, so a
 * state that is too large is not written again for every record. That part is smaller once the reserve is in use.
 */
export const isCrowded = ({ capacity, kept, share, used }: Usage): boolean =>
  used >= capacity / 2 && used - kept >= share / (used > capacity ? 16 : 4)

/**
 * The limit for the files of all journals, which needed `opened` bytes at first. A full journal refuses the writes of
 * clients, but still stores the records of its peers, and the votes without which Raft cannot take a snapshot. Past
 * this limit, the node acts as on a full disk.
 */
export const withReserve = (capacity: number, opened: number): number =>
  Math.max(capacity + capacity / 8, opened + capacity / 64)

/** Says why a log takes no further record. */
export const isFull = (file: string): string =>
  `${file} is full: with more records, this node could not read its data at its next start. ` +
  "Restart the node with a larger heap, by NODE_OPTIONS=--max-old-space-size=<MiB>"
