import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import * as FetchWindow from "../../../../src/services/replication/shell/FetchWindow.ts"

type Interval = readonly [from: number, until: number]

/** During a stall, the link begins no part. During a pause, the parts arrive, but the receiver sees them afterwards. */
interface Trouble {
  readonly jitter: number
  readonly stalls: ReadonlyArray<Interval>
  readonly pauses: ReadonlyArray<Interval>
}

const after = (intervals: ReadonlyArray<Interval>, time: number) =>
  intervals.find(([from, until]) => from <= time && time < until)?.[1] ?? time

/** Fetches 160 parts of 64 Ki characters over a model of a link. Returns the time, and the final size of the window. */
const fetch = (speed: number, hop: number, { jitter, pauses, stalls }: Trouble) => {
  let [requested, busyUntil] = [0, 0]
  const request = (requestedAt: number): FetchWindow.Timing => {
    busyUntil = after(stalls, Math.max(busyUntil, requestedAt + hop)) + 65_536_000 / speed
    return { requestedAt, arrivedAt: after(pauses, busyUntil + hop + jitter * ((requested++ * 0.618) % 1)) }
  }
  let last = request(0)
  let window = FetchWindow.make(last)
  let inFlight: ReadonlyArray<FetchWindow.Timing> = Array.replicate(last.arrivedAt, 2).map(request)
  for (let arrived = 1; arrived < 160; arrived++) {
    const [part, ...others] = inFlight.toSorted((one, other) => one.arrivedAt - other.arrivedAt)
    const [requests, next] = FetchWindow.afterPart(window, part!)
    last = part!
    window = next
    inFlight = others.concat(Array.replicate(last.arrivedAt, requests).map(request))
  }
  return { millis: last.arrivedAt, parts: inFlight.length }
}

const intervals = [[], ...[0, 500, 1_500, 3_000, 5_000].map((from): Array<Interval> => [[from, from + 3_000]])]
const troubles: ReadonlyArray<Trouble> = [0, 200].flatMap((jitter) =>
  Array.cartesianWith(intervals, intervals, (stalls, pauses) => ({ jitter, stalls, pauses }))
)
const pausingOften: Trouble = {
  jitter: 0,
  stalls: [],
  pauses: Array.makeBy(100, (index) => [3_000 * index + 1, 3_000 * (index + 1)])
}

describe("the window of a fetch, with jitter, stalls and pauses", () => {
  it.each(Array.cartesian([20_000, 50_000], [5, 100, 1_000]))(
    "stays narrow at %i characters a second and %i ms a hop",
    (speed, hop) => {
      for (const trouble of [...troubles, pausingOften]) {
        assert.strictEqual(fetch(speed, hop, trouble).parts, FetchWindow.parts.first, JSON.stringify(trouble))
      }
    }
  )

  it.each(Array.cartesian([60_000, 100_000, 300_000, 1e6], [5, 100, 500, 1_000]))(
    "leaves other calls time to succeed at %i characters a second and %i ms a hop",
    (speed, hop) => {
      for (const trouble of [...troubles, pausingOften]) {
        const secondsForWindow = (65_536 * fetch(speed, hop, trouble).parts) / speed
        assert.isBelow(secondsForWindow, 3.5, JSON.stringify(trouble))
      }
    }
  )

  it.each(Array.cartesian([1e7, Infinity], [450, 500, 1_000]))(
    "needs a few round trips at %d characters a second and %i ms a hop",
    (speed, hop) => {
      for (const trouble of troubles) {
        const { jitter, pauses, stalls } = trouble
        const allowed = 12 * (2 * hop + jitter) + 3_000 * (stalls.length + pauses.length)
        assert.isBelow(fetch(speed, hop, trouble).millis, allowed, JSON.stringify(trouble))
      }
    }
  )
})
