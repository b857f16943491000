/**
 * Keeps "no effect" true of a whole request.
 *
 * `TemporarilyUnavailable` promises that a request had no effect, so a client may repeat the request. The library and a
 * peer can promise that only of one step of a handler. So each request counts its writes. If it has any, such an error
 * is answered with `Timeout`. An error that the handler has made itself is the handler's own promise.
 */
import { Context, Effect, Fiber } from "effect"
import { type RpcError, TemporarilyUnavailable, Timeout } from "../protocol/RpcError.ts"

/** The writes of one request. The count is mutable, because an item or a record is appended synchronously. */
export interface Writes {
  /** The number of writes that have begun, except those that certainly had no effect. */
  count: number
}

export const make = (): Writes => ({ count: 0 })

/** The writes of the request for which a fiber works. The fibers that a handler forks inherit them. */
export const Current = Context.Reference<Writes | undefined>("glomers/services/Writes/Current", {
  defaultValue: () => undefined
})

/** The error that answers a request with these writes, whose handler has failed with `error`. */
export const answerTo = (error: RpcError, { count }: Writes): RpcError =>
  count > 0 && refusalsOfSteps.has(error) ? new Timeout({ text: error.text, details: error.details }) : error

/** Makes the error with which the library refuses one step. */
export const unavailable = (text: string): TemporarilyUnavailable => ofStep(new TemporarilyUnavailable({ text }))

/** Notes that an error speaks of one step only, as that of a peer or a store does. Returns the same error. */
export const ofStep = <E extends RpcError>(error: E): E => {
  if (error._tag === "TemporarilyUnavailable") {
    refusalsOfSteps.add(error)
  }
  return error
}

const refusalsOfSteps = new WeakSet<RpcError>()

/** Runs a step that may write. It counts from its start, unless it fails definitely at its only attempt. */
export const counted = <A, R>(
  step: Effect.Effect<A, RpcError, R>,
  wasResent?: () => boolean
): Effect.Effect<A, RpcError, R> =>
  Effect.suspend(() => {
    const writes = beginUnsafe()
    return Effect.mapError(step, (error) => {
      if (error.definite && wasResent?.() !== true) {
        retract(writes)
      }
      return ofStep(error)
    })
  })

/** Runs a read, or the library's own work. Its calls and messages are not writes of the current request. */
export const uncounted = <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.provideService(work, Current, undefined)

/** Counts a write of the current request, and returns the writes of that request. */
export const beginUnsafe = (): Writes | undefined => {
  const fiber = Fiber.getCurrent()
  const writes = starting !== undefined && starting.fiber === fiber ? starting.writes : fiber?.getRef(Current)
  if (writes !== undefined) {
    writes.count += 1
  }
  return writes
}

/** Takes back a write that certainly had no effect. */
export const retract = (writes: Writes | undefined): void => {
  if (writes !== undefined) {
    writes.count -= 1
  }
}

/** Calls a handler's function for a request. That function has no fiber of its own yet, but may append a record. */
export const whileStarting = <M, A>(writes: Writes, handler: (message: M) => A, message: M): A => {
  const outer = starting
  starting = { writes, fiber: Fiber.getCurrent() }
  try {
    return handler(message)
  } finally {
    starting = outer
  }
}

/** The request within {@link whileStarting}, and the fiber that has delivered it. It is set only during that call. */
let starting: { readonly writes: Writes; readonly fiber: Fiber.Fiber<unknown, unknown> | undefined } | undefined
