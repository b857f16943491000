/** Memory of a WebAssembly program, as WASI's calls read and write it, and the error numbers that they return. */

export class Memory {
  readonly #exported: () => WebAssembly.Memory
  readonly #onGrow: (bytes: number) => void
  #view = new DataView(new ArrayBuffer(0))
  #all = new Uint8Array(this.#view.buffer)

  /** `onGrow` is called with the size, in bytes, when a call finds that it has changed. */
  constructor(exported: () => WebAssembly.Memory, onGrow: (bytes: number) => void) {
    this.#exported = exported
    this.#onGrow = onGrow
  }

  /** All of it. Valid until the program continues, which may grow it. */
  data(): DataView {
    // A memory that grows gets a new buffer, and the old one is empty from then on.
    if (this.#all.length === 0) {
      const { buffer } = this.#exported()
      this.#view = new DataView(buffer)
      this.#all = new Uint8Array(buffer)
      this.#onGrow(buffer.byteLength)
    }
    return this.#view
  }

  bytes(at: number, length: number): Uint8Array {
    this.data()
    return this.#all.subarray(at >>> 0, (at >>> 0) + length)
  }

  text(at: number, length: number): string {
    return decoder.decode(this.bytes(at, length))
  }

  setU32(at: number, value: number): void {
    this.data().setUint32(at, value, true)
  }

  setU64(at: number, value: bigint): void {
    this.data().setBigUint64(at, value, true)
  }

  /** The buffers of a list of vectors, each of which is an address and a length. */
  buffers(vectors: number, length: number): ReadonlyArray<Uint8Array> {
    const data = this.data()
    const buffers: Array<Uint8Array> = []
    for (let at = vectors; at < vectors + 8 * length; at += 8) {
      buffers.push(this.bytes(data.getUint32(at, true), data.getUint32(at + 4, true)))
    }
    return buffers
  }
}

const decoder = new TextDecoder()

/** See `errno` in `wasi_snapshot_preview1.witx`. */
export const errno = {
  success: 0,
  again: 6,
  badf: 8,
  exist: 20,
  inval: 28,
  io: 29,
  isdir: 31,
  noent: 44,
  notdir: 54,
  notempty: 55,
  notsup: 58,
  perm: 63,
  spipe: 70
} as const
