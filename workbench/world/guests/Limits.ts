/**
 * Ends a run whose guests use too much CPU time or memory. Nothing slows clients down in simulated time, so a node that
 * scans its whole log for each message could compute for hours.
 */
import { cpuMillis } from "../time/CpuTime.ts"
import type { Timeline } from "../time/Timeline.ts"

export type Limits = ReturnType<typeof make>
export type Account = ReturnType<Limits["open"]>

/** Creates the limits that all guests of a run share. The node that has used the most fails. */
export const make = (timeline: Timeline) => {
  const open = new Set<Used>()
  const [madeMillis, madeCpuMillis] = [performance.now(), cpuMillis()]
  let totalMillis = 0
  let doneMillis = 0

  const heaviest = (use: "millis" | "bytes") => [...open].reduce((most, each) => (each[use] > most[use] ? each : most))
  const checkTime = () => {
    const seconds = timeline.nowNanos() / 1e9
    const mostMillis = freeMillis + seconds * maxMillisPerSecond
    if (totalMillis <= mostMillis) {
      return
    }
    // On a busy machine, this thread ran for only part of that time. CPU time is too slow to read on every turn.
    const share = (cpuMillis() - madeCpuMillis) / (performance.now() - madeMillis)
    if (totalMillis * share > mostMillis) {
      const { end, millis } = heaviest("millis")
      end(
        `has computed for ${Math.round((millis * share) / 1000)} s in the first ${seconds.toFixed(1)} s of the test: ` +
          "does it do more work for each message than for the last, or do the nodes pass the same message on for ever?"
      )
    }
  }
  const checkMemory = () => {
    if ([...open].reduce((sum, { bytes }) => sum + bytes, 0) > maxBytes) {
      const { bytes, end } = heaviest("bytes")
      end(`uses ${mebibytes(bytes)} MiB of memory, expected all nodes together to use at most ${mebibytes(maxBytes)}`)
    }
  }

  return {
    /** Opens the account of a starting guest. `end` fails its node with the end of a sentence. */
    open: (end: (how: string) => void) => {
      const used: Used = { millis: 0, bytes: 0, end }
      let beganMillis = 0
      open.add(used)
      return {
        /** The guest computes from now on, or once earlier guests are done. This is measured in real time. */
        begin: (): void => {
          beganMillis = performance.now()
        },
        done: (): void => {
          const now = performance.now()
          const millis = now - Math.max(beganMillis, doneMillis)
          doneMillis = now
          used.millis += millis
          totalMillis += millis
          if (open.has(used)) {
            checkTime()
          }
        },
        allocated: (bytes: number): void => {
          used.bytes = bytes
          if (open.has(used)) {
            checkMemory()
          }
        },
        close: () => void open.delete(used)
      }
    }
  }
}

interface Used {
  millis: number
  bytes: number
  readonly end: (how: string) => void
}

const mebibytes = (bytes: number) => Math.round(bytes / 2 ** 20)

/** The CPU time that guests get at the start, and per second of the test. 25 nodes in Go need half a second. */
const freeMillis = 60_000
const maxMillisPerSecond = 5_000

/** 25 nodes in Go use 700 MB. A single program in WebAssembly can have 4 GiB. */
export const maxBytes = 2 * 2 ** 30
