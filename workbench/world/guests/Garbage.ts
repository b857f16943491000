/**
 * Frees the realms of ended nodes in JavaScript before they pile up.
 *
 * V8 frees realms late, because a collection keeps all of them while any function is being optimised in the background.
 * Gigabytes could gather that way, and the guard on memory would blame the node that is computing.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8"
import { runInNewContext, runInThisContext } from "node:vm"
import { isAnyComputing } from "./Guest.ts"
import { maxBytes } from "./Limits.ts"

/** Collects the garbage of this thread if its memory has grown much. This is synchronous, so it reorders no events. */
export const beforeStart = (): void => {
  canary ??= makeCanary()
  aliveBytes = Math.min(aliveBytes, usedBytes())
  // The time of a collection must not count against another guest.
  if (hasNodeEnded && !isAnyComputing()) {
    hasNodeEnded = false
    if (hasGrown()) {
      // A collection may free other garbage but no realm. Those realms must not pass for memory that is alive.
      const before = realmCount()
      collectWhile(() => (hasGrown() || realmCount() >= before) && !isFutile())
    }
  }
}

/** Notes that a node has become garbage. Without that, the memory grows only by nodes that are alive. */
export const afterEnd = (): void => {
  hasNodeEnded = true
}

/**
 * Between runs: whether this thread keeps much memory even after a collection. No collection frees a node that has
 * attached itself to an object which all realms share.
 */
export const hasLeaked = (): boolean => {
  collectWhile(isCrowded)
  return isCrowded()
}

let hasNodeEnded = false

/** The least memory that this thread has been seen to use since the last forced collection. */
let aliveBytes = Infinity

const maxGarbageBytes = 256 * 2 ** 20

const hasGrown = (): boolean =>
  usedBytes() - aliveBytes > Math.min(maxGarbageBytes, getHeapStatistics().heap_size_limit / 8)

/**
 * While V8 measures coverage, it keeps the type feedback of every function that has run, and with it every realm. The
 * canary is an object that only such feedback refers to, so it survives a collection only under coverage. A collection
 * that frees no realm does not prove coverage, because that also happens during an optimisation.
 */
let canary: WeakRef<object> | undefined

/** V8 caches the strings of a tagged template in the feedback of the calling code. */
const makeCanary = (): WeakRef<object> => new WeakRef(runInThisContext("((strings) => strings)``") as object)

let hasCanaryMetCollection = false

/** `deref` keeps its target until the current job ends, so it must not precede the first collection. */
const isFutile = (): boolean => hasCanaryMetCollection && canary?.deref() !== undefined

const isCrowded = (): boolean => {
  const statistics = getHeapStatistics()
  return usedBytes() > maxBytes / 2 || statistics.used_heap_size > statistics.heap_size_limit / 3
}

const realmCount = (): number => getHeapStatistics().number_of_native_contexts

const usedBytes = (): number => {
  const statistics = getHeapStatistics()
  return statistics.used_heap_size + statistics.external_memory
}

/** Such a collection cancels the optimisations, but does not wait for a running one, so it may need repeating. */
const collectWhile = (isNeeded: () => boolean): void => {
  let attempts = 0
  for (; attempts < maxAttempts && isNeeded(); attempts++) {
    collector()?.({ type: "major", execution: "sync", flavor: "last-resort" })
    hasCanaryMetCollection = canary !== undefined && gc !== undefined
  }
  if (attempts > 0) {
    aliveBytes = usedBytes()
  }
}

const maxAttempts = 4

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
