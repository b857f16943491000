/**
 * Finds a forgotten `yield*` in a handler's result. Nearly any value fits a reply without fields, so neither the
 * compiler nor the schema refuses such a result. It is only a warning, because a working handler may end in a fork.
 */
import { Effect, Exit, Fiber } from "effect"
import { TestHooks } from "../testing/TestHooks.ts"

/** A result that must not be sent to a client. A fiber, for example, holds all services of the node. */
export interface Mistake {
  readonly returned: string
  readonly remedy: string
}

/** Checks an encoded reply. A schema with fields has made a plain object of it, which is never a mistake. */
export const mistakeIn = (payload: unknown): Mistake | undefined => {
  if (payload instanceof Error || (Exit.isExit(payload) && Exit.isFailure(payload))) {
    return { returned: "an error", remedy: "fail with `yield*`" }
  }
  if (Fiber.isFiber(payload)) {
    return { returned: "a fiber", remedy: "wait with `Fiber.join`" }
  }
  if (payload instanceof Promise) {
    return { returned: "a promise", remedy: "wait with `Effect.promise`" }
  }
  // A successful `Exit` is an effect too, but it has no work left.
  return Effect.isEffect(payload) && !Exit.isExit(payload)
    ? { returned: "an effect", remedy: "run it with `yield*`" }
    : undefined
}

/** Logs the mistake of the handler for this type of request, and passes the warning to a test. */
export const warn = Effect.fnUntraced(function* (type: string, { remedy, returned }: Mistake): Effect.fn.Return<void> {
  const text = `The handler of ${type} replied ok, but returned ${returned}: ${remedy}, or else return {}`
  yield* Effect.logWarning(text)
  yield* TestHooks.use((hooks) => hooks.onWarning(text))
})
