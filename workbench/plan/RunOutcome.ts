/** The outcome of a run: a report with a verdict, or the failure of a node that prevented one. */
import { Effect } from "effect"
import { type CannotRun, cannotRun, Invalid } from "./CannotRun.ts"
import * as TestReport from "./TestReport.ts"
import * as FailureText from "./FailureText.ts"
import { RunFailed } from "./TestReport.ts"

export type RunOutcome = TestReport.TestReport | RunFailed

/** Whether the run has a verdict. */
export const isJudged = (outcome: RunOutcome): outcome is TestReport.TestReport => !(outcome instanceof RunFailed)

export const isValid = (outcome: RunOutcome): boolean => isJudged(outcome) && outcome.valid

export const isUnknown = (outcome: RunOutcome): boolean =>
  isJudged(outcome) && TestReport.verdict(outcome) === "unknown"

/** Runs a test. If a node fails, the failure becomes the outcome instead of an error, so other runs can continue. */
export const fromRun = <R>(
  run: Effect.Effect<TestReport.TestReport, CannotRun | RunFailed, R>
): Effect.Effect<RunOutcome, CannotRun, R> => Effect.catchTag(run, "RunFailed", Effect.succeed)

/** Describes why a run is not valid or has no verdict, and its warnings; empty if there are none. */
export const details = (outcome: RunOutcome, program?: ReadonlyArray<string>): string =>
  isJudged(outcome) ? FailureText.details(outcome, program) : FailureText.failure(outcome)

export const jsonLine = (outcome: RunOutcome): string => (isJudged(outcome) ? TestReport.encode(outcome) : outcome.line)

/** Whether a node blocked its thread. Another run would take as long to find that out. */
export const isBlocked = (outcome: RunOutcome): boolean => !isJudged(outcome) && outcome.isBlocking === true

/**
 * Ends a command after several runs. Fails with `Invalid` if a verdict is not valid, and otherwise with `CannotRun` if
 * a run has no verdict. `example` is such a run.
 */
export const requireAll = (
  { runs, unjudged, valid }: Readonly<Record<"runs" | "unjudged" | "valid", number>>,
  example?: RunFailed
): Effect.Effect<void, Invalid | CannotRun> => {
  if (valid + unjudged < runs) {
    return Effect.fail(new Invalid())
  }
  const text = unjudged === runs ? "no run came to a verdict" : `${unjudged} of ${runs} runs came to no verdict`
  return unjudged === 0 ? Effect.void : Effect.fail(cannotRun(example ? `${text}: ${example.message}` : text))
}

/** {@link requireAll} for a list of outcomes. */
export const requireValid = (outcomes: ReadonlyArray<RunOutcome>): Effect.Effect<void, Invalid | CannotRun> => {
  const failed = outcomes.filter((outcome) => outcome instanceof RunFailed)
  return requireAll(
    { runs: outcomes.length, unjudged: failed.length, valid: outcomes.filter(isValid).length },
    failed[0]
  )
}
