/** Limits the speed and the size of a simulated disk, for the layers that mount it. */
import { Effect, type FileSystem, PlatformError } from "effect"
import type { SimulatedDisk } from "./SimulatedDisk.ts"

export interface Limits {
  readonly bytesPerSecond: number
  /** The time that a sync takes in addition to the usual time. */
  readonly syncMillis: number
  readonly onWrite: (bytes: Uint8Array) => void
}

/** A write that does not fit fills the disk, and then fails. Overwriting needs room too, as on btrfs. */
export const make = (disk: SimulatedDisk, { bytesPerSecond, onWrite, syncMillis }: Limits): SimulatedDisk => {
  const { entries } = disk.attach(() => {})
  const usedBytes = () => [...entries().values()].reduce((sum, { size }) => sum + size, 0)
  let capacity = Infinity

  const limited = (file: FileSystem.File): FileSystem.File => ({
    ...file,
    sync: syncMillis === 0 ? file.sync : Effect.delay(file.sync, syncMillis),
    writeAll: (bytes) =>
      Effect.suspend(() => {
        onWrite(bytes)
        const fitting = bytes.subarray(0, Math.max(0, capacity - usedBytes()))
        const transfer =
          bytesPerSecond === Infinity ? Effect.void : Effect.sleep((1000 * bytes.length) / bytesPerSecond)
        return Effect.andThen(file.writeAll(fitting), fitting.length < bytes.length ? Effect.fail(noSpace) : transfer)
      })
  })
  return {
    ...disk,
    setRoom: (share) => void (capacity = share === Infinity ? share : Math.floor(usedBytes() * (1 + share))),
    mount: (gate) => {
      const fast = disk.mount(gate)
      return { ...fast, open: (path, options) => Effect.map(fast.open(path, options), limited) }
    }
  }
}

const noSpace = PlatformError.systemError({
  _tag: "Unknown",
  module: "FileSystem",
  method: "write",
  cause: Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" })
})
