/**
 * Decides how many parts of a snapshot a node requests at once. Each part that shows room on its link widens this
 * _window_ by one part. So the window about doubles in each round trip, until the parts queue up and delay other calls.
 *
 * A part shows room if it arrives within `promptMillis`. On a distant link no part does, so a part also shows room if
 * it closely follows the previous part, and is about as fast as the fastest part. Neither sign is enough alone: the
 * parts on a slow link can be equally slow, and a node that has paused receives several parts at once.
 *
 * So the window can stay narrow on a fast link, if a round trip takes 2.5 s or longer, or if round trips take a second
 * and vary by much more than `jitterMillis`.
 */

export interface FetchWindow {
  /** The time from the request to the arrival of the fastest part, but at most `maxRoundTripMillis`. */
  readonly fastestMillis: number
  readonly lastArrivedAt: number
}

/** When a part was requested, and when it arrived, in milliseconds. */
export interface Timing {
  readonly requestedAt: number
  readonly arrivedAt: number
}

/** The number of parts in the first window, and in the widest window. */
export const parts = { first: 2, max: 256 }

/** The state after the first part, which is requested alone. */
export const make = ({ arrivedAt, requestedAt }: Timing): FetchWindow => ({
  fastestMillis: Math.min(arrivedAt - requestedAt, maxRoundTripMillis),
  lastArrivedAt: arrivedAt
})

/** Returns the number of further parts that the node may request after this part, and the next state. */
export const afterPart = (
  { fastestMillis, lastArrivedAt }: FetchWindow,
  { arrivedAt, requestedAt }: Timing
): readonly [requests: number, window: FetchWindow] => {
  const millis = arrivedAt - requestedAt
  const isOnlyDistant = arrivedAt - lastArrivedAt < jitterMillis && millis - fastestMillis < jitterMillis
  const showsRoom = millis < promptMillis || isOnlyDistant
  return [showsRoom ? 2 : 1, { fastestMillis: Math.min(fastestMillis, millis), lastArrivedAt: arrivedAt }]
}

const promptMillis = 1_000

/** Two times that differ by less than this count as equal. */
const jitterMillis = 250

/** The longest time that is put down to distance. A wider window on a slower link could make other calls time out. */
const maxRoundTripMillis = 2_250
