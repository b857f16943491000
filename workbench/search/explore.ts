/**
 * Explores a small test: runs it in every order in which the network may deliver its messages, with a few lost messages
 * and crashes at every possible point.
 */
import { Cause, Duration, Effect, Exit } from "effect"
import type { Anomaly } from "../checkers/Verdict.ts"
import * as CpuTime from "../world/time/CpuTime.ts"
import * as DeliveryOrder from "../world/network/DeliveryOrder.ts"
import { nameOf, type Transition } from "../world/network/DeliveryOrder.ts"

export interface Options<E, R> extends DeliveryOrder.Bounds {
  /** Runs the test in an order, and returns the anomalies of the run. */
  readonly run: (order: DeliveryOrder.DeliveryOrder) => Effect.Effect<ReadonlyArray<Anomaly>, E, R>
  /** The CPU time after which the search is cut off. */
  readonly atMost: Duration.Duration
}

export interface Explored {
  /** The number of finished runs. */
  readonly executions: number
  /** The number of abandoned runs, which would have differed from others only in the order of independent events. */
  readonly pruned: number
  /** Whether all orders were tried. Otherwise a run failed, or time ran out. */
  readonly isComplete: boolean
  /** Whether there are further orders in which time advances more often while messages are in flight. */
  readonly isBounded: boolean
  /** The anomalies of the last run, and its transitions for {@link DeliveryOrder.follow}. */
  readonly found?: { readonly anomalies: ReadonlyArray<Anomaly>; readonly schedule: ReadonlyArray<string> }
}

/** Explores until a run has anomalies. */
export const explore = Effect.fn("explore")(function* <E, R>({ atMost, run, ...bounds }: Options<E, R>) {
  const usedMillis = yield* CpuTime.stopwatch
  const search = makeSearch()
  const explored = { executions: 0, pruned: 0, isComplete: false, isBounded: false }
  const choose: typeof search.choose = (enabled) => {
    explored.isBounded ||= !enabled.some(({ what }) => what === "wait" || what === "idle")
    return search.choose(enabled)
  }
  do {
    const exit = yield* Effect.exit(run(DeliveryOrder.make(bounds, choose)))
    const isPruned = Exit.isFailure(exit) && Cause.squash(exit.cause) instanceof DeliveryOrder.Abandoned
    const anomalies = isPruned ? [] : yield* exit
    explored[isPruned ? "pruned" : "executions"] += 1
    if (anomalies.length > 0) {
      return { ...explored, found: { anomalies, schedule: search.path.map(nameOf) } } as Explored
    }
    explored.isComplete = !search.next()
  } while (!explored.isComplete && usedMillis() < Duration.toMillis(atMost))
  return explored as Explored
})

/**
 * Sleep sets: a depth-first search through all orders of transitions. It skips orders that differ from an earlier one
 * only in the order of independent transitions.
 *
 * After Godefroid, "Partial-Order Methods for the Verification of Concurrent Systems" (1996). States are not stored:
 * every run starts anew, and repeats the previous one up to the point where it differs, as in VeriSoft.
 */
export const makeSearch = () => {
  const frames: Array<Frame> = []
  let depth = 0

  const awake = ({ asleep, enabled }: Omit<Frame, "chosen">): Transition | undefined => {
    const known = new Set(asleep.map(nameOf))
    return enabled.find((transition) => !known.has(nameOf(transition)))
  }

  return {
    /**
     * Returns the next transition of the current run, out of those that are possible. Undefined if all of them lead to
     * states that an earlier run has covered, so this run can be abandoned.
     */
    choose: (enabled: ReadonlyArray<Transition>): Transition | undefined => {
      const known = frames[depth]
      if (known !== undefined) {
        depth += 1
        return known.chosen
      }
      const before = frames.at(-1)
      const asleep = before?.asleep.filter((transition) => areIndependent(transition, before.chosen)) ?? []
      const chosen = awake({ enabled, asleep })
      if (chosen !== undefined) {
        frames.push({ enabled, asleep, chosen })
        depth += 1
      }
      return chosen
    },

    /** Ends the current run, and returns whether there is another. */
    next: (): boolean => {
      depth = 0
      for (let last = frames.at(-1); last !== undefined; last = frames.at(-1)) {
        last.asleep.push(last.chosen)
        const another = awake(last)
        if (another !== undefined) {
          last.chosen = another
          return true
        }
        frames.pop()
      }
      return false
    },

    /** The transitions of the current run so far. */
    get path(): ReadonlyArray<Transition> {
      return frames.slice(0, depth).map(({ chosen }) => chosen)
    }
  }
}

/** A state that the current run has passed. */
interface Frame {
  readonly enabled: ReadonlyArray<Transition>
  /** Transitions that an earlier run has covered, in this state or in an equivalent order. */
  readonly asleep: Array<Transition>
  chosen: Transition
}

/**
 * Whether two transitions lead to the same state in either order. This holds for messages that different nodes receive:
 * each node numbers its next messages for each link separately. It does not hold for two losses, since their number is
 * limited.
 */
const areIndependent = (one: Transition, other: Transition): boolean =>
  "dest" in one && "dest" in other && one.dest !== other.dest && !(one.what === "lose" && other.what === "lose")
