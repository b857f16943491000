/**
 * Notices a turn that never ends. It goes by CPU time and by the states of threads, not by real time, so a busy machine
 * fails no node.
 */
import { type Library, nameOfCall } from "./Library.ts"
import * as Refusal from "./Refusal.ts"
import * as Usage from "./Usage.ts"

/** Returns the judge of one turn's readings. `readOutput` empties the pipes, and tells whether they had output. */
export const make = (library: Library) => {
  let first: Usage.Usage | undefined
  let last: Usage.Usage | undefined
  let blocked = 0
  /** A thread that sleeps in short calls may wake just when its call is read, so an earlier reading can name it. */
  let named: string | undefined
  return (usage: Usage.Usage, readOutput: () => boolean): Refusal.Refusal | undefined => {
    const hasComputed = usage.cpuMillis !== last?.cpuMillis
    first ??= usage
    last = usage
    if (usage.isAsleep) {
      // The earlier processes are scripts that wait for the last.
      const number = Usage.blockingCall(usage.processes.at(-1)?.pid ?? 0)
      const call = number === undefined ? undefined : nameOfCall(library, number)
      // Threads also seem to sleep while they pass the baton, or wait for the simulator to empty a pipe.
      const isExcused = call === undefined ? hasComputed : call.startsWith("write") && readOutput()
      named = isExcused ? named : (call ?? named)
      if (!isExcused && ++blocked >= maxReadingsBlocked) {
        return Refusal.ofBlocking(named)
      }
    }
    return usage.cpuMillis - first.cpuMillis > maxComputingMillis ? Refusal.ofComputing(maxComputingMillis) : undefined
  }
}

const maxReadingsBlocked = 10
const maxComputingMillis = 5000
