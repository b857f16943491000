/**
 * Finds the moment from which a failed run could no longer end well.
 *
 * A run in simulated time can continue from any moment with other random numbers. Such a continuation is a future. The
 * run went wrong where the share of futures that fail like it rises. This is a bisection with noisy answers, because a
 * single future may end either way: the next batch begins where the rise is as likely to be earlier as later.
 */
import { Array, Effect, Schema } from "effect"
import type { Future } from "../world/time/Seeds.ts"

/** How many futures were run from a moment, and how many of them failed like the run. */
export const Share = Schema.Struct({ atNanos: Schema.Finite, fails: Schema.Int, of: Schema.Int })
export interface Share extends Schema.Schema.Type<typeof Share> {}

/** Whether the share rises in a stretch, is high from the start, or rises little by little. */
export const Rise = Schema.Literals(["stretch", "always", "nowhere"])
export type Rise = typeof Rise.Type

/** `low` and `high` bound the stretch, or the likeliest rise, and count all futures from before and from after it. */
export interface Found {
  readonly verdict: Rise
  readonly low: Share
  readonly high: Share
  /** The share at each moment that was tried, in order. The last share, 1 of 1, stands for the run itself. */
  readonly shares: ReadonlyArray<Share>
  /** Whether more futures were needed when the search ended. */
  readonly isCutOff?: boolean
}

export interface Options<A> {
  /** How many futures run at the same time. */
  readonly concurrency: number
  /** Called after each batch of futures. */
  readonly onFound: (soFar: A) => Effect.Effect<void>
  /** Whether the search has used up its CPU time. */
  readonly isTimeUp?: () => boolean
}

/**
 * Searches a run in which something happened at the given times, in nanoseconds of its journal. `fails` runs a future
 * and tells whether it fails like the run. The run cannot have gone wrong before `sinceNanos`, so the start is the only
 * earlier moment that is tried.
 *
 * The result can be the start because most other seeds begin with a fault that hides the bug. The failing run lacks
 * that fault, so the output cannot list it.
 */
export const pinpoint = Effect.fn("pinpoint")(function* <E, R>(
  times: Iterable<number>,
  fails: (future: Future) => Effect.Effect<boolean, E, R>,
  { concurrency, isTimeUp, onFound }: Options<Found>,
  sinceNanos: number = Number.NEGATIVE_INFINITY
) {
  const moments = momentsOf(times)
  const last = moments.length - 1
  const since = moments.findLastIndex((time) => time <= sinceNanos)
  const earliest = Math.min(last, Math.max(0, since) + 1)
  // After the last event nothing can change, so the search assumes a batch of failures there.
  const tried = new Map<number, Tried>([[last, { moment: last, fails: batch, of: batch }]])
  for (let moment = 0; ;) {
    const before = tried.get(moment) ?? { fails: 0, of: 0 }
    const futures = Array.makeBy(batch, (index) => ({ fromNanos: moments[moment]!, seed: String(before.of + index) }))
    const outcomes = yield* Effect.forEach(futures, fails, { concurrency })
    tried.set(moment, { moment, fails: before.fails + outcomes.filter(Boolean).length, of: before.of + batch })

    const inOrder = [...tried.values()].toSorted((one, other) => one.moment - other.moment)
    const { next, ...found } = step(inOrder, moments, earliest)
    const soFar: Found = { ...withoutAssumed(found), ...(next !== undefined && { isCutOff: true }) }
    yield* onFound(soFar)
    if (next === undefined || isTimeUp?.() === true) {
      return soFar
    }
    moment = next
  }
})

/** Takes the assumed batch at the last moment out of the counts of a result. */
const withoutAssumed = ({ high, low, shares, verdict }: Found): Found => {
  const end = shares.at(-1)!
  const futures = [...shares.slice(0, -1), lessBatch(end)].filter(({ of }) => of > 0)
  const itself = { atNanos: end.atNanos, fails: 1, of: 1 }
  // In a run of a single instant, the start is the last moment too.
  return {
    verdict,
    low: shares.length === 1 ? lessBatch(low) : low,
    high: lessBatch(high),
    shares: [...futures, itself]
  }
}

const lessBatch = ({ atNanos, fails, of }: Share): Share => ({ atNanos, fails: fails - batch, of: of - batch })

/** The times in order, with regular times between them, because a run may go wrong while no message is sent. */
const momentsOf = (times: Iterable<number>): ReadonlyArray<number> => {
  const events = [...times].toSorted((left, right) => left - right)
  const [first, last] = [events[0]!, events.at(-1)!]
  const regular = Array.makeBy(500, (part) => first + Math.round(((last - first) * part) / 500))
  return [...new Set([...events, ...regular])].toSorted((left, right) => left - right)
}

/** The futures from a moment, which is given by its index. */
interface Tried extends Omit<Share, "atNanos"> {
  readonly moment: number
}

/** How many futures run in a batch, and how many at most: from the start, while the stretch is long, and in all. */
const batch = 4
const maxFromStart = 48
const maxWhileLong = 120
export const maxFutures = 200

/** A smaller rise may be noise, or one of many rises. */
const leastRise = 0.3

/** In a longer stretch, as a share of the run, the share rises little by little. */
const longestStretch = 0.05

/** The result of the futures so far, and the moment from which to run more; absent once the search is over. */
const step = (
  tried: ReadonlyArray<Tried>,
  moments: ReadonlyArray<number>,
  earliest: number
): Found & { readonly next?: number } => {
  const sum = (some: ReadonlyArray<Tried>, moment: number): Share => ({
    atNanos: moments[moment]!,
    fails: some.reduce((sum, { fails }) => sum + fails, 0),
    of: some.reduce((sum, { of }) => sum + of, 0)
  })
  const shares = tried.map((each) => sum([each], each.moment))
  const [start, end] = [shares[0]!, shares.at(-1)!]

  // Where most futures fail from the start on, no moment can make a difference. The noise of a share is 1 / √of.
  const maxBefore = 1 - leastRise
  if (start.of < maxFromStart && Math.abs(share(start) - maxBefore) <= 1 / Math.sqrt(start.of)) {
    return { verdict: "stretch", low: start, high: end, shares, next: 0 }
  }
  if (share(start) > maxBefore) {
    return { verdict: "always", low: start, high: end, shares }
  }

  let likelihood = 0
  const gaps = tried.slice(1).map(({ moment: to }, index) => {
    const from = tried[index]!.moment
    const [low, high] = [sum(tried.slice(0, index + 1), from), sum(tried.slice(index + 1), to)]
    const own = share(low) < share(high) ? (to - from) * chance(low) * chance(high) : 0
    likelihood += own
    return { from, to, low, high, own, until: likelihood }
  })
  const gapAt = (part: number) => gaps.find(({ until }) => until >= part * likelihood)!
  const [first, middle, last] = [gapAt(0.025), gapAt(0.5), gapAt(0.975)]
  const found = { verdict: "stretch", low: first.low, high: last.high, shares } as const
  const from = Math.max(first.from, earliest - 1)
  const isLong = last.high.atNanos - moments[from]! > longestStretch * (end.atNanos - start.atNanos)
  if (last.to - from > 1 && sum(tried, 0).of < (isLong ? maxWhileLong : maxFutures)) {
    const part = 1 - (middle.until - likelihood / 2) / middle.own
    const next = middle.from + Math.round(part * (middle.to - middle.from))
    return { ...found, next: next < earliest / 2 ? 0 : Math.max(next, earliest) }
  }
  const isClear = !isLong && share(last.high) - share(first.low) >= leastRise
  return isClear ? found : { verdict: "nowhere", low: middle.low, high: middle.high, shares }
}

const share = ({ fails, of }: Share): number => fails / of

/** The probability of this sequence of outcomes, if all shares are equally likely. */
const chance = ({ fails, of }: Share): number => {
  let product = 1 / (of + 1)
  for (let k = 1; k <= fails; k++) {
    product *= k / (of - fails + k)
  }
  return product
}
