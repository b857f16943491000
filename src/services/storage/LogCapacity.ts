/**
 * Bounds a log by the memory that its node needs to read it back. A starting node holds all records of a log at once,
 * so a log can outgrow the heap although the running node's state is small.
 */
import { Context } from "effect"
import { sizeOf } from "../../protocol/JsonText.ts"
import { StorageError } from "./StorageError.ts"

/** The bytes of memory that the records of one log may need. By default it follows the limit of the process's heap. */
export const LogCapacity = Context.Reference<number>("glomers/services/LogCapacity", {
  // A browser has no `process`, and its disks are simulated.
  defaultValue: () => (globalThis.process === undefined ? Infinity : capacityOf(process))
})

/** The default capacity in a process. The heap of Bun has no limit, and Node before 20.16 cannot tell its limit. */
export const capacityOf = (
  runtime: Pick<NodeJS.Process, "env" | "execArgv"> & Partial<Pick<NodeJS.Process, "getBuiltinModule" | "versions">>
): number => {
  const limit = runtime.getBuiltinModule?.("node:v8").getHeapStatistics().heap_size_limit
  if (limit === undefined || runtime.versions?.["bun"] !== undefined) {
    return Infinity
  }
  // The limit includes V8's spaces for new objects. They are a tenth at most, unless a flag has made the heap small.
  const flags = [runtime.env["NODE_OPTIONS"], ...runtime.execArgv].join(" ")
  const mebibytes = Number(/.*--max[-_]old[-_]space[-_]size=(\d+)/.exec(flags)?.[1])
  const oldSpace = mebibytes > 0 ? mebibytes * 2 ** 20 : limit * 0.9
  return Math.max(oldSpace - programBytes, oldSpace / 4) * shareOfHeap
}

/** The part of the heap that belongs to the program itself. */
const programBytes = 32 << 20

/** The rest of the heap is left for requests, and for errors of the estimate. */
const shareOfHeap = 0.75

/**
 * Estimates the memory that a node needs for records, whose JSON texts are joined by commas. Strings count twice,
 * because the next checkpoint copies them. Each value exists as JSON, as its schema decodes it, and in the state.
 */
export const heapBytesOf = (text: string): number =>
  text === "" ? 0 : text.length * (hasWideCharacter.test(text) ? 4 : 2) + sizeOf(text).values * bytesPerValue

const bytesPerValue = 128

/** V8 stores a string in two bytes a character if it has such a character. */
const hasWideCharacter = /[\u0100-\uffff]/

/** The error of a write that would make a log too large. */
export const full = (path: string): StorageError =>
  new StorageError({
    text:
      `${path} is full: with more records, this node could not read it at its next start. ` +
      "Restart the node with a larger heap, by NODE_OPTIONS=--max-old-space-size=<MiB>"
  })
