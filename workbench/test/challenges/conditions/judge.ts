/** All checks of a run. */
import type { Anomaly } from "../../../checkers/Verdict.ts"
import type { History } from "../../../record/History.ts"
import type { AnyWorkload } from "../../../workloads/Workload.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import * as Availability from "./Availability.ts"
import { concurrencyOf, polledBy } from "./Clients.ts"
import * as Freshness from "./Freshness.ts"
import type { Outcome } from "./Outcome.ts"
import * as Work from "./Work.ts"

/** Everything that is wrong with a run, each as one text. */
export const judge = (run: Outcome): ReadonlyArray<string> => [
  ...run.meter.problems,
  ...anomalies(run),
  ...Availability.problems(run),
  ...Freshness.problems(run),
  ...differences(run),
  ...disappearances(run),
  ...Work.problems(run)
]

const differences = ({ copies }: Outcome): ReadonlyArray<string> =>
  copies
    .filter(({ answers }) => new Set(answers).size > 1)
    .map(({ answers, read }) => `copies differ: ${read} gives ${answers.map((text) => text.slice(0, 200)).join(" | ")}`)

/** With `memory`, only a node that answers from its own copy, and has not lost it, must never go back. */
const disappearances = ({ conditions: { durability, trouble }, setbacks, subject }: Outcome): ReadonlyArray<string> => {
  const emptied = new Set(
    trouble.interventions.flatMap(({ nodes, what }) => (trouble.forgets && what === "crash" ? nodes : []))
  )
  return setbacks
    .filter(({ node }) => durability !== "memory" || (subject.strategy.needs.read.length === 0 && !emptied.has(node)))
    .map(({ text }) => `disappeared: ${text}`)
}

/** The anomalies and warnings of the workload's checker, except for those that the run allows. */
const anomalies = ({ conditions, history, subject: { challenge, strategy } }: Outcome): ReadonlyArray<string> => {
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
