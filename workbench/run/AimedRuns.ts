/**
 * What a run with aimed faults does not demand of nodes that need a leader. Such nodes have no leader for much of the
 * run, and a follower may refuse requests instead of forwarding them.
 */
import { found } from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import type { History, Operation } from "../record/History.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"
import { isAimed } from "../world/faults/Targets.ts"
import type { TestOptions } from "./TestOptions.ts"

/** Whether a run aims its faults by the messages of nodes that need a leader. */
export const isAimedAtLeader = (
  { needsLeader }: Pick<AnyWorkload, "needsLeader">,
  { nemesisTargets }: TestOptions
): boolean => needsLeader === true && isAimed({ targets: nemesisTargets })

/** The functions that need not succeed. A cas that found another value, or no key, was executed too. */
export const neverSucceeds = (history: History): ReadonlyArray<string> =>
  history.some((each) => each.f === "cas" && failedConditions.has(errorOf(each))) ? ["cas"] : []

const failedConditions: ReadonlySet<unknown> = new Set(["precondition-failed", "key-does-not-exist"])

/** The warnings without the temporary refusals. If no node answers in the end, they stay and say so. */
export const withoutRefusals = (warnings: ReadonlyArray<Anomaly>, history: History): ReadonlyArray<Anomaly> => {
  const isAnswered = history.some(
    (each) => each.final === true && (each.type === "ok" || errorOf(each) === "key-does-not-exist")
  )
  return isAnswered ? warnings.filter((warning) => !isRefusal(warning)) : warnings.map(blamingAll)
}

const blamingAll = (warning: Anomaly): Anomaly =>
  warning.finding?.kind === "unanswered-final-read" && warning.cause === undefined && isRefusal(warning)
    ? found({ ...warning.finding, isLeaderless: true }, warning.operations)
    : warning

const isRefusal = ({ name, operations }: Anomaly) =>
  (name === "refused" || name === "unanswered-final-read") &&
  operations.some((each) => errorOf(each) === "temporarily-unavailable")

const errorOf = ({ error }: Operation): unknown => (Array.isArray(error) ? error[0] : undefined)
