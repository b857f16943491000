/** The memory of a WebAssembly program, and the error numbers of WASI's calls. */

export class Memory {
  readonly #exported: () => WebAssembly.Memory
  readonly #onGrow: (bytes: number) => void
  #view = new DataView(new ArrayBuffer(0))
  #all = new Uint8Array(this.#view.buffer)

  /** `onGrow` receives the size in bytes whenever a call finds that the memory has grown. */
  constructor(exported: () => WebAssembly.Memory, onGrow: (bytes: number) => void) {
    this.#exported = exported
    this.#onGrow = onGrow
  }

  /** The whole memory. The view is valid until the program continues, since the memory may then grow. */
  data(): DataView {
    // Growing replaces the buffer, and leaves the old buffer empty.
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

  /** The buffers of an I/O vector, which lists pairs of address and length. */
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
