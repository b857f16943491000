/**
 * Frees the realms of ended nodes in JavaScript before they pile up.
 *
 * V8 frees realms late, because a collection keeps all of them while any function is being optimised in the background.
 * Gigabytes could gather that way, and the guard on memory would blame the node that is computing.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"

/** Collects the garbage of this thread if its memory has grown much. This is synchronous, so it reorders no events. */
export const collectIfGrown = (): void => {
  aliveBytes = Math.min(aliveBytes, usedBytes())
  if (hasGrown()) {
    // This kind of collection cancels the optimisations, but does not wait for one that is running.
    for (let attempt = 0; attempt < maxAttempts && hasGrown(); attempt++) {
      collector()?.({ type: "major", execution: "sync", flavor: "last-resort" })
    }
    aliveBytes = usedBytes()
  }
}

const maxAttempts = 4
const maxGarbageBytes = 256 * 2 ** 20

/** The least memory that this thread has been seen to use since the last forced collection. */
let aliveBytes = Infinity

const hasGrown = (): boolean =>
  usedBytes() - aliveBytes > Math.min(maxGarbageBytes, getHeapStatistics().heap_size_limit / 8)

const usedBytes = (): number => {
  const statistics = getHeapStatistics()
  return statistics.used_heap_size + statistics.external_memory
}

let gc: NodeJS.GCFunction | undefined = globalThis.gc

/** V8's function `gc`. The flag belongs to the process, so another thread that clears it can spoil one attempt. */
const collector = (): NodeJS.GCFunction | undefined => {
  if (gc === undefined) {
    setFlagsFromString("--expose-gc")
    gc = runInNewContext("globalThis.gc") as NodeJS.GCFunction | undefined
    setFlagsFromString("--no-expose-gc")
  }
  return gc
}
