/**
 * Shrinking runs tests that the user never asked for. A node may loop or exhaust the memory in one of them, and its
 * thread must then be ended. The user's run is stored before that, so another thread can complete its folder.
 */
import { Context, Effect, Schema } from "effect"
import type { CannotRun } from "../../plan/CannotRun.ts"
import type { TestPlan } from "../../plan/TestPlan.ts"
import { RunFailed } from "../../plan/TestReport.ts"
import { MissedRaces } from "../../world/hosts/MissedRaces.ts"
import { timeStandsStill } from "../../world/hosts/NodeFailed.ts"
import * as Heap from "../process/Heap.ts"

/** The folder of a run that is being shrunk, and the parts of its record that the folder lacks. */
export const WholeRun = Schema.Struct({
  stored: Schema.String,
  originNanos: Schema.Finite,
  missedRaces: Schema.optionalKey(MissedRaces),
  hasThreads: Schema.optionalKey(Schema.Boolean)
})
export interface WholeRun extends Schema.Schema.Type<typeof WholeRun> {}

/** Receives the whole run before smaller tests begin, and undefined after them. */
export const OnShrinking = Context.Reference<(whole: WholeRun | undefined) => void>(
  "glomers/cli/threads/StoppedShrinking/OnShrinking",
  { defaultValue: () => () => undefined }
)

/** Marks an effect as one that runs smaller tests of a stored run. */
export const during =
  (whole: WholeRun) =>
  <A, E, R>(tests: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    OnShrinking.use((onShrinking) =>
      Effect.acquireUseRelease(
        Effect.sync(() => onShrinking(whole)),
        () => tests,
        () => Effect.sync(() => onShrinking(undefined))
      )
    )

/** The remark on a run whose thread was ended with `error`. It is a `RunFailed` if a node was computing. */
export const remark = ({ nodes }: TestPlan, error: CannotRun | RunFailed): string => {
  const reason = !(error instanceof RunFailed)
    ? "a smaller test ran out of memory"
    : `a node ${error.problem.includes(timeStandsStill) ? "looped" : "ran out of memory"} in a smaller test`
  return `Shrinking stopped because ${reason}.${nodes.kind === "guest" ? ` ${usualReason}` : ""}`
}

const usualReason = "The usual reason is a smaller cluster, such as one in which a node has no peer to choose."

/** The further remark on such a run if drawing its page ended a second thread. */
export const noPage = `The report page is missing, because ${Heap.remedy}.`
