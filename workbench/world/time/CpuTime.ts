/** Searches are limited by CPU time, so a busy machine takes longer and gives the same answer. */
import { Context, Effect } from "effect"

/**
 * The CPU time of this thread and of the processes that it simulates, or the real time if that is unavailable, as in a
 * browser.
 */
export const cpuMillis = (): number => {
  const usage = globalThis.process?.threadCpuUsage()
  return usage === undefined ? performance.now() : (usage.user + usage.system) / 1000 + addedMillis
}

let addedMillis = 0

/** Counts the CPU time of a process that computes while this thread waits for it. */
export const addCpuMillis = (millis: number): void => void (addedMillis += millis)

/** Reads the CPU time in milliseconds. A test replaces it to be independent of the machine's speed. */
export const CpuTime = Context.Reference<() => number>("glomers/world/CpuTime", {
  defaultValue: () => cpuMillis
})

/** Returns a function that reads the milliseconds of CPU time used from now on. */
export const stopwatch: Effect.Effect<() => number> = Effect.map(Effect.service(CpuTime), (read) => {
  const beganMillis = read()
  return () => read() - beganMillis
})
