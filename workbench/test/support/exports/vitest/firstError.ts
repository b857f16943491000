import { Cause, Effect, Exit, type Scope } from "effect"
import { run } from "../../../../exports/vitest/simulated.ts"

export const context = { task: { name: "fails", file: { filepath: `${process.cwd()}/test/some.test.ts` } } }

/** The error of the first seed that fails. Run it with `it.effect`, whose clock sets searches no limit. */
export const firstError = Effect.fnUntraced(function* (
  test: Effect.Effect<unknown, unknown, Scope.Scope>,
  seeds = 100
) {
  for (let seed = 1; seed <= seeds; seed++) {
    const exit = yield* Effect.exit(run(test, String(seed), context))
    if (Exit.isFailure(exit)) {
      return Cause.squash(exit.cause) as Error
    }
  }
  return undefined
})

/** The message of that error, without the places before the quoted lines. */
export const firstMessage = (test: Effect.Effect<unknown, unknown, Scope.Scope>, seeds?: number) =>
  Effect.map(firstError(test, seeds), (error) => error?.message.replaceAll(/ +\S+\.ts:\d+ {2}/g, ": ") ?? "passes")
