/** Makes requests wait until a node that has just started has caught up with its peers. */
import { type Duration, Effect, Fiber, type Scope } from "effect"
import { Policy, RpcError } from "../../index.ts"

/**
 * Starts `catchUp` in the background, and returns the effect with which a request waits for it to finish. The wait
 * fails after `timeout`, which is `Policy.WaitTimeout` by default.
 */
export const begin = Effect.fnUntraced(function* (
  catchUp: Effect.Effect<void>,
  timeout?: Duration.Input
): Effect.fn.Return<Effect.Effect<void, RpcError.TemporarilyUnavailable>, never, Scope.Scope> {
  const fiber = yield* Effect.forkScoped(catchUp)
  const wait = Fiber.join(fiber).pipe(
    Policy.within(timeout ?? (yield* Policy.WaitTimeout), "this node has just started"),
    Effect.mapError(({ text }) => new RpcError.TemporarilyUnavailable({ text }))
  )
  // Once the node has caught up, a request returns at once, without starting a timeout.
  return Effect.suspend(() => fiber.pollUnsafe() ?? wait)
})
