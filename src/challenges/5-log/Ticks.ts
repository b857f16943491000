/**
 * Ties a Lamport clock to the wall clock, so a node that restarts without a disk does not use a tick again.
 *
 * No node uses a tick before its time: four ticks for each millisecond since the cluster's first incarnation, `since`.
 * An incarnation begins at the tick of its start time, which is therefore above all ticks of earlier incarnations. Idle
 * time is saved up, so the limit applies to the average rate, and allows bursts.
 *
 * Not guaranteed: unique ticks after a crash if a wall clock was set back, or is more than a second ahead of the
 * others. Such a clock does not stop the cluster.
 */
import * as Incarnation from "../../services/Incarnation.ts"

/**
 * The maximum number of ticks in a millisecond, on average. A higher limit would leave larger gaps between offsets, and
 * Maelstrom's checker needs memory for every offset up to the highest.
 */
export const perMilli: number = 4

/** The lowest tick that an incarnation may use. */
export const first = (since: Incarnation.Incarnation, own: Incarnation.Incarnation): number =>
  perMilli * (Incarnation.startedAt(own) - Incarnation.startedAt(since))

/** Whether an incarnation that started at the time `now` could use this tick too, so the node has to wait. */
export const isTooEarly = (since: Incarnation.Incarnation, tick: number, now: number): boolean => {
  const waitMillis = Incarnation.startedAt(since) + tick / perMilli + resolutionMillis - now
  return waitMillis > 0 && waitMillis <= maxSkewMillis
}

/** The start time of an incarnation is rounded down to a multiple of this. */
const resolutionMillis = 10

/** A tick that is further ahead comes from a wrong wall clock, and waiting for it could take years. */
const maxSkewMillis = 1_000
