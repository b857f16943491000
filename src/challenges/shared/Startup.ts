/** Makes requests wait until a node that has just started has caught up with its peers. */
import { type Duration, Effect, Fiber, type Scope } from "effect"
import { TemporarilyUnavailable } from "../../protocol/index.ts"

/**
 * Starts to catch up, and returns the effect with which a request waits for that. The wait fails after `timeout`, which
 * by default is shorter than that of clients.
 */
export const begin = Effect.fnUntraced(function* (
  catchUp: Effect.Effect<void>,
  timeout: Duration.Input = "4 seconds"
): Effect.fn.Return<Effect.Effect<void, TemporarilyUnavailable>, never, Scope.Scope> {
  const fiber = yield* Effect.forkScoped(catchUp)
  const wait = Effect.timeoutOrElse(Fiber.join(fiber), {
    duration: timeout,
    orElse: () => Effect.fail(new TemporarilyUnavailable({ text: "this node has just started" }))
  })
  // Once the node has caught up, a request needs no timer.
  return Effect.suspend(() => fiber.pollUnsafe() ?? wait)
})
