/** Runs long computations that never yield, such as checking a history. */
import { Effect } from "effect"

const signals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const

/**
 * Runs a computation without resources to release. A signal ends the process immediately, whereas Node would deliver it
 * only after the computation.
 */
export const run = <A>(compute: () => A): Effect.Effect<A> =>
  Effect.acquireUseRelease(
    Effect.sync(() =>
      signals.map((signal) => {
        const listeners = process.rawListeners(signal) as Array<() => void>
        process.removeAllListeners(signal)
        return { signal, listeners }
      })
    ),
    () => Effect.sync(compute),
    (removed) =>
      Effect.sync(() => {
        for (const { listeners, signal } of removed) {
          for (const listener of listeners) {
            process.on(signal, listener)
          }
        }
      })
  )
