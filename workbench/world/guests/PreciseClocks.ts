/**
 * The precise clocks of a guest in JavaScript, such as `performance.now`.
 *
 * On a real machine, more than d has passed after a timer of d. But a simulated timer must not be late, or a reply
 * would beat a timeout that is as long as its round trip. So the clocks gain instead, and keep their gains, as in
 * `WasiClocks.ofGo`. They gain only as much as they must, since the clocks of different nodes drift apart by that much.
 */
import { type Machine, ticking, tickNanos } from "./Guest.ts"

export interface PreciseClocks extends Pick<Machine, "monotonicNanos" | "wallNanos"> {
  beginTurn(): void
  /**
   * Reports that the current turn begins a wait. The returned function ends the wait. Later readings are then more than
   * the wait's length after all readings up to the end of this turn.
   */
  beginWait(): () => void
}

export const make = (machine: Machine): PreciseClocks => {
  let gainedNanos = 0n
  /** The furthest that a reading has been ahead of the machine's clock, up to the end of a turn. */
  let turn: { leadNanos?: bigint | undefined } = {}

  const clockOf = (read: () => bigint): (() => bigint) => {
    let now = 0n
    const tick = ticking(() => now + gainedNanos)
    return () => {
      now = read()
      const shown = tick()
      turn.leadNanos = max(shown - now, turn.leadNanos ?? 0n)
      return shown
    }
  }
  return {
    monotonicNanos: clockOf(machine.monotonicNanos),
    wallNanos: clockOf(machine.wallNanos),
    beginTurn: () => void (turn = { leadNanos: turn.leadNanos }),
    beginWait: () => {
      const began = turn
      return () => {
        gainedNanos = began.leadNanos === undefined ? gainedNanos : max(gainedNanos, began.leadNanos + tickNanos)
      }
    }
  }
}

const max = (left: bigint, right: bigint): bigint => (left > right ? left : right)
