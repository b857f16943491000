/**
 * The precise clocks of a guest in JavaScript, such as `performance.now`.
 *
 * On a real machine, more than d has passed after a timer of d. But a simulated timer must not be late, or a reply
 * would beat a timeout that is as long as its round trip. So the machine's clocks gain instead, and keep their gains.
 * All nodes of a run gain together, as processes on one machine share its clock. They gain only as much as they must,
 * since a timer seems to be late by that much.
 */
import { type Machine, ticking, tickNanos } from "./Guest.ts"

export interface PreciseClocks extends Pick<Machine, "monotonicNanos" | "wallNanos"> {
  /** The readings of both clocks at the guest's start. */
  readonly origin: Readonly<Record<"monotonicNanos" | "wallNanos", bigint>>
  beginTurn(): void
  /**
   * Reports that the current turn begins a wait. The returned function ends the wait. Later readings are then more than
   * the wait's length after all readings up to the end of this turn.
   */
  beginWait(): () => void
}

export const make = (machine: Machine): PreciseClocks => {
  const { gain } = machine
  /** The furthest that a reading has been ahead of a clock without gains, up to the end of a turn. */
  let turn: { leadNanos?: bigint | undefined } = {}

  const clockOf = (read: () => bigint): (() => bigint) => {
    let now = 0n
    const tick = ticking(() => now)
    return () => {
      now = read()
      const shown = tick()
      turn.leadNanos = max(shown - now + gain.nanos, turn.leadNanos ?? 0n)
      return shown
    }
  }
  return {
    origin: { monotonicNanos: machine.monotonicNanos(), wallNanos: machine.wallNanos() },
    monotonicNanos: clockOf(machine.monotonicNanos),
    wallNanos: clockOf(machine.wallNanos),
    beginTurn: () => void (turn = { leadNanos: turn.leadNanos }),
    beginWait: () => {
      const began = turn
      return () => {
        gain.nanos = began.leadNanos === undefined ? gain.nanos : max(gain.nanos, began.leadNanos + tickNanos)
      }
    }
  }
}

const max = (left: bigint, right: bigint): bigint => (left > right ? left : right)
