/** The clocks of a program in WebAssembly. They show that time passes even while simulated time stands still. */
import { Function } from "effect"
import { type Machine, ticking } from "./Guest.ts"

export interface Clocks extends Pick<Machine, "monotonicNanos" | "wallNanos"> {
  /** The monotonic time of the machine from which a wait that begins now counts. */
  readonly waitBeginsNanos: () => bigint
  /** Reports that a wait has lasted until its timeout. */
  readonly timedOut: () => void
}

/** Clocks that tick with each reading. */
export const make = (machine: Machine): Clocks => {
  const monotonicNanos = ticking(machine.monotonicNanos)
  const wallNanos = ticking(machine.wallNanos)
  return { monotonicNanos, wallNanos, waitBeginsNanos: monotonicNanos, timedOut: Function.constVoid }
}

/**
 * Go's scheduler reads the monotonic clock all the time, so ticks would delay its timers. A reply would then beat a
 * timeout that is as long as its round trip. But on a real machine, more than d has passed after a wait of d.
 *
 * So at the instant of a timeout, this monotonic clock gains a nanosecond with each reading. The program then reads a
 * later time than the scheduler that has woken it. The clock keeps its gains, so a timer can be early but never late.
 * A single gain for each timeout would not be enough: it can put the clock exactly at the deadline of another timer.
 * The wall clock has the same gains, or it would show that a timer is early.
 */
export const ofGo = (machine: Machine): Clocks => {
  let gainedNanos = 0n
  let timeoutNanos: bigint | undefined
  return {
    monotonicNanos: () => {
      const nanos = machine.monotonicNanos()
      return nanos + (nanos === timeoutNanos ? ++gainedNanos : gainedNanos)
    },
    wallNanos: ticking(() => machine.wallNanos() + gainedNanos),
    waitBeginsNanos: machine.monotonicNanos,
    timedOut: () => void (timeoutNanos = machine.monotonicNanos())
  }
}
