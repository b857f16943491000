/**
 * Flush policies: when a node pushes new items, at once or in batches. A schedule gives the delay from the time at
 * which there is something to send.
 */
import { Duration, Effect, Schedule } from "effect"

/** The reason for a flush: an item of this node, or items that it has just received from another node. */
export type News = "own" | "heard"

export interface Flush {
  /** For a node that has only one target, or sends only its own items. */
  readonly leaf: Schedule.Schedule<unknown, News>
  /** For a node that relays items to several targets, such as the hub of a star. */
  readonly hub: Schedule.Schedule<unknown, News>
}

/** At once: the lowest latency, a message per item and target. */
export const immediately: Flush = { leaf: Schedule.forever, hub: Schedule.forever }

/** Flushes a while after the first new item, so later items can join the batch. */
export const after = (delay: Duration.Input): Flush => same(Schedule.spaced(delay))

/** Like `after`, with a delay that differs by up to a fifth, so nodes do not send at the same time. */
export const jittered = (delay: Duration.Input): Flush => same(Schedule.jittered(Schedule.spaced(delay)))

const same = (schedule: Schedule.Schedule<unknown>): Flush => ({ leaf: schedule, hub: schedule })

/**
 * For a node whose requests wait until a second node has their items (`Durability` `replicated`): it sends its own
 * items soon, and passes on the items of others as before.
 */
export const promptly = ({ hub }: Flush): Flush => ({ leaf: after("5 millis").leaf, hub })

/**
 * At fixed times of the wall clock, which are the same at all nodes: multiples of `period`. The hub of a star sends
 * after the items of the others have arrived: a `hop` later, and a margin that follows how late arrivals have been
 * ({@link margin}). Items that arrive in the 50 ms after that do not wait for a period: the hub sends a second time. A
 * clock that is wrong only costs latency.
 */
export const onGrid = (period: Duration.Input, hop: Duration.Input = "100 millis"): Flush => {
  const periodMillis = Duration.toMillis(period)
  return { leaf: grid(periodMillis), hub: hubGrid(periodMillis, Duration.toMillis(hop)) }
}

const grid = (periodMillis: number): Schedule.Schedule<void> =>
  Schedule.fromStep(Effect.succeed((nowMillis: number) => wait(periodMillis - modulo(nowMillis, periodMillis))))

const hubGrid = (periodMillis: number, hopMillis: number): Schedule.Schedule<void, News> =>
  Schedule.fromStep(
    Effect.sync(() => {
      let marginMillis = initialMarginMillis
      const maxLate = Math.min(hopMillis, periodMillis / 2)
      return (nowMillis: number, news: News) => {
        const sinceDue = modulo(nowMillis - hopMillis, periodMillis)
        const lateMillis = sinceDue < periodMillis / 2 ? sinceDue : sinceDue - periodMillis
        const isArrival = news === "heard" && Math.abs(lateMillis) < maxLate
        if (isArrival) {
          marginMillis = margin(marginMillis, lateMillis)
        }
        const sinceFlush = modulo(sinceDue - marginMillis, periodMillis)
        const isStraggler = isArrival && sinceFlush < stragglerMillis
        return wait((isStraggler ? Math.min(stragglerMillis, periodMillis) : periodMillis) - sinceFlush)
      }
    })
  )

const initialMarginMillis = 15

/**
 * The margin in milliseconds after an arrival that was this late. It grows at once to cover another such delay, and
 * shrinks slowly, as a margin delays all items, while a straggler costs one message to every node. It is between 5 ms,
 * the inaccuracy of timers, and 40 ms.
 */
export const margin = (marginMillis: number, lateMillis: number): number => {
  const enough = Math.min(40, Math.max(5, lateMillis + 5))
  return enough > marginMillis ? enough : marginMillis + (enough - marginMillis) / 256
}

/** How long after its flush the hub sends the items that have arrived since, in one more message to every node. */
const stragglerMillis = 50

const wait = (millis: number) => Effect.succeed([undefined, Duration.millis(millis)] as [void, Duration.Duration])

/** Between 0 and `period`, also for times before 1970. */
const modulo = (millis: number, periodMillis: number) => ((millis % periodMillis) + periodMillis) % periodMillis
