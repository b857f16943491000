import { Predicate } from "effect"
import { type ClientOperation, entries, type History } from "../../record/History.ts"
import { callsWhere } from "../callsWhere.ts"
import { errorText, promptNanos, refusedUnderLoad, startNanos } from "../Composite.ts"
import { found } from "../findings/Finding.ts"
import type { Anomaly } from "../Verdict.ts"

/**
 * `refused-commit`: a node refused a commit of offsets in a test without faults, as the official tests of logs are.
 * Maelstrom's client has moved past the polled records by then, so its checker can find a `poll-skip`.
 *
 * The protocol allows the refusal. So any fault excuses it, and more load than that of the official tests excuses a
 * temporary refusal. Maelstrom compares a poll only with an earlier one that succeeded, so a node may also refuse while
 * it starts. If messages may be late (`isPunctual` is false), only prompt refusals count, except for the `delayed`
 * ones.
 */
export const refusedCommits = (
  history: History,
  isPunctual: boolean,
  delayed: ReadonlySet<ClientOperation>
): ReadonlyArray<Anomaly> => {
  const refused = callsWhere(history, ({ completion }) => completion !== undefined && isRefusedCommit(completion))
  if (refused.length === 0 || history.some(({ process }) => process === "nemesis")) {
    return []
  }
  const loaded = refusedUnderLoad(history, maxOfficialClients)
  const [first, ...others] = refused.filter(
    ({ completion, invocation }) =>
      invocation.time > startNanos &&
      !delayed.has(completion!) &&
      !loaded.has(completion!) &&
      (isPunctual || completion!.time - invocation.time < promptNanos)
  )
  return first === undefined
    ? []
    : [found({ kind: "refused-commit", count: 1 + others.length, error: errorText(first.completion!) }, entries(first))]
}

/** Whether a warning is about refused polls, which `refused-commit` explains better. */
export const isOfRefusedPolls = ({ finding }: Anomaly): boolean => finding?.kind === "refused" && finding.f === "poll"

/** Whether a poll failed after its client had sent the commit. Only our client records that. */
const isRefusedCommit = (completion: ClientOperation): boolean =>
  completion.type === "fail" && Predicate.isNumber(completion["commit-index"])

/** In the official tests, fewer other requests than this are waiting when a node refuses one. */
const maxOfficialClients = 4
