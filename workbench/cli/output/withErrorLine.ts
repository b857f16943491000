import { Console, Effect } from "effect"
import { CannotRun } from "../../plan/CannotRun.ts"
import { lineWithoutVerdict, RunFailed } from "../../plan/TestReport.ts"

/** With `--json`, prints the error that keeps a test from its verdict as a line of JSON. The effect still fails. */
export const withErrorLine =
  (json: boolean) =>
  <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    Effect.tapError(effect, (error) => {
      const line =
        error instanceof RunFailed ? error.line : error instanceof CannotRun && lineWithoutVerdict(error.text)
      return json && line !== false ? Console.log(line) : Effect.void
    })
