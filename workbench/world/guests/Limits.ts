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
  /** The time that each node has computed in all its starts. */
  const millisOf = new Map<string, number>()
  let totalMillis = 0
  let doneMillis = 0
  let isTimeUp = false

  const checkTime = () => {
    const seconds = timeline.nowNanos() / 1e9
    const mostMillis = freeMillis + seconds * maxMillisPerSecond
    if (totalMillis <= mostMillis) {
      return
    }
    // On a busy machine, this thread ran for only part of that time. CPU time is too slow to read on every turn.
    const share = (cpuMillis() - madeCpuMillis) / (performance.now() - madeMillis)
    const [node, millis] = [...millisOf].reduce((most, each) => (each[1] > most[1] ? each : most))
    // If that node is not running, it has failed already, or it fails after its restart.
    const blamed = [...open].find((each) => each.node === node)
    if (totalMillis * share > mostMillis && blamed !== undefined) {
      isTimeUp = true
      blamed.end(
        `has computed for ${Math.round((millis * share) / 1000)} s in the first ${seconds.toFixed(1)} s of the test` +
          (seconds < hardlyAnySeconds ? ifStandingStill : ifSlow)
      )
    }
  }
  const checkMemory = () => {
    if ([...open].reduce((sum, { bytes }) => sum + bytes, 0) > maxBytes) {
      const { bytes, end } = [...open].reduce((most, each) => (each.bytes > most.bytes ? each : most))
      end(`uses ${mebibytes(bytes)} MiB of memory, expected all nodes together to use at most ${mebibytes(maxBytes)}`)
    }
  }

  return {
    /**
     * Opens the account of a starting guest. `end` fails its node with the end of a sentence, and `stop` ends the guest
     * without a failure.
     */
    open: (node: string, end: (how: string) => void, stop: () => void) => {
      const used: Used = { node, bytes: 0, end }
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
          millisOf.set(node, (millisOf.get(node) ?? 0) + millis)
          totalMillis += millis
          // A test lets its other nodes run for a moment after a failure. They must not be reported instead.
          if (isTimeUp) {
            stop()
          } else if (open.has(used)) {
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
  readonly node: string
  bytes: number
  readonly end: (how: string) => void
}

const ifSlow =
  ": does it do more work for each message than for the last, or do the nodes pass the same message on for ever?"

const ifStandingStill =
  ", so hardly any simulated time has passed. If it waits in a loop, sleep in that loop, or run the program as " +
  "processes. Otherwise, the nodes may pass the same message on for ever"

/** Nodes that reach the limit this early have kept time from passing, and have not merely become slower. */
const hardlyAnySeconds = 1

const mebibytes = (bytes: number) => Math.round(bytes / 2 ** 20)

/** The CPU time that guests get at the start, and per second of the test. 25 nodes in Go need half a second. */
const freeMillis = 60_000
const maxMillisPerSecond = 5_000

/** 25 nodes in Go use 700 MB. A single program in WebAssembly can have 4 GiB. */
export const maxBytes = 2 * 2 ** 30
