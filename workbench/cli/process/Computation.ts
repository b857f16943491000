/** Runs long computations that never yield, such as checking a history. */
import { Effect } from "effect"

const signals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const

/**
 * Runs a computation without resources to release. A signal ends the process immediately, whereas Node would deliver it
 * only after the computation.
 */
export const run = <A>(compute: () => A): Effect.Effect<A> =>
  Effect.sync(() => {
    const removed = signals.map((signal) => ({ signal, listeners: process.rawListeners(signal) as Array<() => void> }))
    signals.forEach((signal) => process.removeAllListeners(signal))
    try {
      return compute()
    } finally {
      removed.forEach(({ listeners, signal }) => listeners.forEach((listener) => process.on(signal, listener)))
    }
  })
