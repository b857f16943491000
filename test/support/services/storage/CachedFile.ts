/** A file of a `TestDisk`, as readers see it in the page cache, and as it is on the platter. */

export interface CachedFile {
  cache: Buffer
  platter: Buffer
  /** The changes that the next sync will write, in order. */
  dirty: ReadonlyArray<Change>
}

/** Bytes from the position `at` on, and the size of the file afterwards. */
interface Change {
  readonly at: number
  readonly bytes: Uint8Array
  readonly size: number
}

/** How much of an operation takes effect. */
export type Share = "none" | "half" | "all"

export const partOf = (bytes: Uint8Array, share: Share): Uint8Array =>
  bytes.subarray(0, { none: 0, half: bytes.length >> 1, all: bytes.length }[share])

export const of = (bytes: Buffer): CachedFile => ({ cache: bytes, platter: bytes, dirty: [] })

export const write = (file: CachedFile, at: number, bytes: Uint8Array): void =>
  change(file, { at, bytes, size: Math.max(file.cache.length, at + bytes.length) })

export const truncate = (file: CachedFile, size: number): void =>
  change(file, { at: size, bytes: Buffer.alloc(0), size })

/** Writes a share of each change. As on Linux, the other bytes stay in the cache, and no later sync writes them. */
export const sync = (file: CachedFile, share: Share): void => {
  const written = file.dirty.map(({ at, bytes, size }) => ({ at, size, bytes: partOf(bytes, share) }))
  Object.assign(file, { platter: written.reduce(changed, file.platter), dirty: [] })
}

/** A text that is equal for files in the same state. */
export const state = ({ cache, dirty, platter }: CachedFile): string =>
  [cache.toHex(), platter.toHex(), ...dirty.map(({ at, bytes, size }) => `${at},${bytes.toHex()},${size}`)].join(" ")

const change = (file: CachedFile, next: Change): void =>
  void Object.assign(file, { cache: changed(file.cache, next), dirty: [...file.dirty, next] })

const changed = (before: Buffer, { at, bytes, size }: Change): Buffer => {
  const after = Buffer.concat([before], size)
  after.set(bytes, at)
  return after
}
