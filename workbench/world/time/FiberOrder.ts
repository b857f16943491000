/**
 * The order in which fibers run, drawn from a seed.
 *
 * Effect preempts a fiber after 2,048 operations, or `Scheduler.MaxOpsBeforeYield`. The count includes the work of all
 * callers, so correct code must tolerate a switch before any operation. Timers and messages of one instant may also run
 * before fibers that are ready. The seed makes these two choices, and Effect's own dispatchers decide the rest.
 *
 * There is one exception. Effect promises that a fiber started with `startImmediately` or `runFork` runs until it
 * suspends, so the first turn of such a fiber is never preempted.
 */
import { Context, Effect, type Fiber, type Random, Schema } from "effect"
import * as Draw from "./Draw.ts"
import * as FiberRuntime from "./FiberRuntime.ts"

/** With `fifo`, all fibers share one queue, and the seed preempts none. */
export const Mode = Schema.Literals(["random", "fifo"])
export type Mode = typeof Mode.Type

/** The environment variable that replaces the default mode of a test. */
export const variable = "GLOMERS_FIBERS"

export const fromEnvironment = (): Mode | undefined =>
  Schema.decodeUnknownSync(Schema.UndefinedOr(Mode))(globalThis.process?.env[variable] || undefined)

/**
 * A turn lasts until its fiber waits or yields. A switch preempts the turn with this number before an operation. With
 * operation 0, the next event ran before the fibers that were ready.
 */
export type Switch = readonly [turn: number, operation: number]

export interface FiberOrder {
  /** Whether to preempt a fiber. Called before each operation. */
  shouldYield(fiber: Fiber.Fiber<unknown, unknown>): boolean
  /** Whether the next event of this instant runs before the fibers that are ready. */
  isEventFirst(): boolean
}

/** Lets a search replace the seed's switches, and observe them. */
export const Search = Context.Reference<{
  readonly switches?: ReadonlyArray<Switch>
  readonly onSwitch?: (made: Switch, fiber?: Fiber.Fiber<unknown, unknown>, isFirstTurn?: boolean) => void
}>("glomers/world/FiberOrder/Search", { defaultValue: () => ({}) })

/** Effect is observed once, before the first random order. */
let observed: FiberRuntime.FiberRuntime | undefined

/** The order of fibers in one run. Undefined unless the mode is `random`. */
export const make = Effect.fnUntraced(function* (mode: Mode | undefined, sources: (name: string) => Random.Random) {
  if (mode !== "random") {
    return undefined
  }
  const runtime = (observed ??= yield* FiberRuntime.observe)
  const { onSwitch, switches } = yield* Search
  const chosen = switches && new Map(switches)
  const random = sources("fibers")
  let mean: number | undefined
  // Some seeds preempt fibers after a few operations, others after hundreds.
  const draw = () => 2 + Math.floor(Draw.exponential(random, (mean ??= 2 ** (8 * random.nextDoubleUnsafe()))))

  const turns = new WeakMap<object, Turn>()
  let current: Turn | undefined
  let count = 0
  const order: FiberOrder = {
    shouldYield: (fiber) => {
      if (current?.fiber !== fiber) {
        current = turns.get(fiber) ?? { fiber, number: 0, limit: Infinity, isFirst: true }
        turns.set(fiber, current)
      }
      const turn = current
      // A preempted fiber resumes with its count of operations, so the rest of its turn gets no number. The other turns
      // therefore keep their numbers when a search removes a switch.
      if (fiber.currentOpCount === 1) {
        turn.isFirst = turn.number === 0
        turn.number = ++count
        turn.limit = chosen === undefined ? draw() : chosen.get(count) || Infinity
      } else if (fiber.currentOpCount >= turn.limit) {
        const isPreempted = !(turn.isFirst && runtime.isPromisedItsTurn())
        if (isPreempted) {
          onSwitch?.([turn.number, turn.limit], fiber, turn.isFirst)
        }
        turn.limit = Infinity
        return isPreempted
      }
      return false
    },
    isEventFirst: () => {
      count += 1
      const isFirst = chosen === undefined ? Draw.chance(random, 0.5) : chosen.get(count) === 0
      if (isFirst) {
        onSwitch?.([count, 0])
      }
      return isFirst
    }
  }
  return order
})

/** The latest turn of a fiber, which is preempted when its operations reach `limit`. */
interface Turn {
  readonly fiber: object
  number: number
  limit: number
  isFirst: boolean
}
