/** All checks of a run. */
import type { Anomaly } from "../../../checkers/Verdict.ts"
import type { History } from "../../../record/History.ts"
import type { AnyWorkload } from "../../../workloads/Workload.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { concurrencyOf, polledBy } from "./Clients.ts"
import * as Recovery from "./Recovery.ts"
import type { Outcome } from "./Outcome.ts"
import * as Work from "./Work.ts"

/** Everything that is wrong with a run, each as one text. */
export const judge = (run: Outcome): ReadonlyArray<string> => [
  ...run.meter.problems,
  ...anomalies(run),
  ...Recovery.problems(run),
  ...(run.conditions.durability === "synced" ? run.setbacks.map((setback) => `disappeared: ${setback}`) : []),
  ...Work.problems(run)
]

/** The anomalies and warnings of the workload's checker, except for those that the run allows. */
const anomalies = ({
  conditions,
  history,
  subject: { challenge, claims, strategy }
}: Outcome): ReadonlyArray<string> => {
  const { forgets, mayLoseWrites } = conditions.trouble
  const workload: AnyWorkload = workloads[challenge.workload]
  const official = challenge.flags.consistencyModels ?? "strict-serializable"
  const verdict = workload.check(history, {
    concurrency: concurrencyOf(conditions),
    nodeCount: conditions.nodes.length,
    availability: null,
    consistencyModels: forgets || mayLoseWrites ? [official] : (strategy.consistencyModels ?? [official])
  })
  return [...verdict.anomalies, ...verdict.warnings]
    .filter(({ name }) => name !== claims.flaw)
    .filter((anomaly) => !(mayLoseWrites && (losses.has(anomaly.name) || isGoneEverywhere(anomaly, history))))
    .filter((anomaly) => !(forgets && isErasedByRestart(anomaly, history)))
    .map(({ message, name }) => `${name}: ${message}`)
}

/** Whether a node has restarted between a read with a value and a read without it, which may precede its catch-up. */
const isErasedByRestart = ({ finding }: Anomaly, history: History): boolean =>
  finding?.kind === "forgotten" &&
  history.slice(finding.seen, finding.entry).some(({ f }) => f === `stop-crash-${finding.node}`)

/** Whether the records that a node does not show in the end are lost: no other node shows them either. */
const isGoneEverywhere = ({ finding }: Anomaly, history: History): boolean =>
  finding?.kind === "hidden-records" &&
  !history
    .slice(history.findIndex((entry) => entry["seek-to-beginning"] === true))
    .flatMap(polledBy)
    .some(([key, record]) => key === finding.key && finding.values.includes(record))

/** The anomalies by which a lost write shows. */
const losses: ReadonlySet<string> = new Set([
  "lost",
  "final-read-unacceptable",
  "lost-write",
  "unseen",
  "poll-skip",
  "int-poll-skip",
  "commit-skip",
  "lost-commit",
  "nonmonotonic-commit"
])
