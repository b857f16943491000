/**
 * Finds a forgotten `yield*` in a handler's result. Nearly any value fits a reply without fields, so neither the
 * compiler nor the schema refuses such a result. It is only a warning, because a working handler may end in a fork.
 */
import { Effect, Exit, Fiber } from "effect"
import { TestHooks } from "../TestHooks.ts"

/** The kind of a result that suggests unfinished work, and the advice for it. */
export interface Mistake {
  readonly returned: string
  readonly remedy: string
}

/** Checks the result of a handler whose reply has no fields. */
export const mistakeIn = (result: unknown): Mistake | undefined => {
  if (result instanceof Error || (Exit.isExit(result) && Exit.isFailure(result))) {
    return { returned: "an error", remedy: "fail with `yield*`" }
  }
  if (Fiber.isFiber(result)) {
    return { returned: "a fiber", remedy: "wait with `Fiber.join`" }
  }
  if (result instanceof Promise) {
    return { returned: "a promise", remedy: "wait with `Effect.promise`" }
  }
  // A successful `Exit` is an effect too, but it has no work left.
  return Effect.isEffect(result) && !Exit.isExit(result)
    ? { returned: "an effect", remedy: "run it with `yield*`" }
    : undefined
}

/** Logs the mistake of the handler for this type of request, and passes the warning to a test. */
export const warn = Effect.fnUntraced(function* (type: string, { remedy, returned }: Mistake): Effect.fn.Return<void> {
  const text = `The handler of ${type} replied ok, but returned ${returned}: ${remedy}, or else return {}`
  yield* Effect.logWarning(text)
  yield* TestHooks.use((hooks) => hooks.onWarning(text))
})
