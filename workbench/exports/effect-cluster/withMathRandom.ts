import { Effect, Function } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { Outside } from "../../world/time/VirtualTime.ts"

/**
 * Makes `Math.random` draw from `next` in a simulation, even in its promises. Concurrent simulations each have their
 * own numbers, and all other code keeps the usual ones.
 */
export const withMathRandom = Effect.fnUntraced(function* <A, E, R>(
  simulation: Effect.Effect<A, E, R>,
  next: () => number
) {
  const outside = (yield* Outside) ?? { enter: (part) => part(), wait: Function.constUndefined }
  const seeded: Outside = {
    enter: (part) => source.run(next, () => outside.enter(part)),
    wait: (nowNanos, nextNanos) => outside.wait(nowNanos, nextNanos)
  }
  return yield* Effect.acquireUseRelease(
    install,
    () => Effect.provideService(simulation, Outside, seeded),
    () => uninstall
  )
})

/** The numbers of the simulation that is running. Effect resumes a fiber in the context in which it was started. */
const source = new AsyncLocalStorage<() => number>()

/** The number of simulations in progress, and the function that the first of them has replaced. */
let users = 0
let usual = Math.random

const install = Effect.sync(() => {
  if (users++ === 0) {
    const replaced = (usual = Math.random)
    Math.random = () => (source.getStore() ?? replaced)()
  }
})

const uninstall = Effect.sync(() => {
  if (--users === 0) {
    Math.random = usual
  }
})
