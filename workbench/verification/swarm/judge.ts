/**
 * All checks of a run. Only the declarations in `Guarantees.ts` and in a strategy's `challenge.ts` excuse a failure.
 */
import { Predicate } from "effect"
import type { Check } from "../../../src/challenges/Guarantees.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Anomaly, CheckOptions } from "../../checkers/Verdict.ts"
import { type History, pairs } from "../../record/History.ts"
import type { AnyWorkload } from "../../workloads/Workload.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Availability from "./Availability.ts"
import { concurrencyOf } from "./Clients.ts"
import * as Digits from "./Digits.ts"
import * as Freshness from "./Freshness.ts"
import * as Losses from "./Losses.ts"
import type { Outcome, Problem } from "./Outcome.ts"
import { waived } from "./Subjects.ts"
import type { Sighting } from "./Witness.ts"
import * as Work from "./Work.ts"

/** The problems of a run that break a guarantee of its strategy. */
export const judge = (run: Outcome): ReadonlyArray<Problem> => {
  const excused = waived(run.subject, run.conditions.durability, run.conditions.trouble.kinds)
  return problems(run).filter(({ check }) => !excused.includes(check))
}

/** All problems of a run, including those of checks that an exception waives. */
export const problems = (run: Outcome): ReadonlyArray<Problem> => [
  ...failing("noCrash", run.failures),
  ...anomalies(run),
  ...failing("consistency", [...run.damaged]),
  ...Availability.problems(run),
  ...failing("freshness", Freshness.problems(run)),
  ...failing("durability", losses(run)),
  ...failing("convergence", differences(run)),
  ...failing("monotonicReads", disappearances(run)),
  ...failing("boundedWork", Work.problems(run))
]

const failing = (check: Check, texts: ReadonlyArray<string>): ReadonlyArray<Problem> =>
  texts.map((text) => ({ check, text }))

/** The writes that final reads lack, although they cannot have been lost. */
const losses = (run: Outcome): ReadonlyArray<string> => {
  const isDue = (write: Sighting, read: Sighting) =>
    read.began >= run.finalSeconds && !Losses.mayLose(run, { ...write, log: write.view.log })
  return canReadAll(run) ? [...Freshness.missedWrites(run, isDue), ...Losses.shrunkSums(run)] : []
}

const differences = (run: Outcome): ReadonlyArray<string> =>
  run.replicas.flatMap(({ answers, read: [{ type }, request] }) => {
    const isDue = (index: number) => Availability.answersInTheEnd(run, run.remaining[index]!, type)
    const texts = answers.flatMap((answer, index) => answer ?? (isDue(index) ? "no answer" : []))
    const excerpts = texts.map((text) => text.slice(0, 200)).join(" | ")
    return new Set(texts).size > 1 ? [`${type} ${JSON.stringify(request)} gives ${excerpts}`] : []
  })

const disappearances = (run: Outcome): ReadonlyArray<string> =>
  run.setbacks.filter(({ from, node, to }) => !Losses.hasStartedEmpty(run, node, from, to)).map(({ text }) => text)

/** The anomalies and warnings of the workload's checker. */
const anomalies = (run: Outcome): ReadonlyArray<Problem> => {
  const { conditions, history, subject } = run
  const { challenge, strategy } = subject
  const workload: AnyWorkload = workloads[challenge.workload]
  const official: CheckOptions["consistencyModels"] = [challenge.flags.consistencyModels ?? "strict-serializable"]
  const find = (entries: History, consistencyModels = official): ReadonlyArray<Anomaly> => {
    const binding = { concurrency: concurrencyOf(conditions), nodeCount: conditions.nodes.length }
    return (workload.added === undefined ? [entries] : Digits.split(entries)).flatMap((part) => {
      const verdict = workload.check(part, { ...binding, availability: null, consistencyModels })
      return verdict.anomalies.concat(verdict.warnings)
    })
  }
  const kept = Losses.withoutLost(run)
  const found =
    kept === history
      ? find(history)
      : [...find(history).filter(isOfOffsets), ...find(kept).filter(Predicate.not(isOfOffsets))]
  const stronger = strategy.consistencyModels === undefined ? [] : find(kept, strategy.consistencyModels)
  return [
    ...found.filter((one) => !isDeclared(run, one)).map((one) => problemOf(checkOf(one), one)),
    ...stronger.filter(({ name }) => !found.some((one) => one.name === name)).map((one) => problemOf("isolation", one))
  ]
}

const problemOf = (check: Check, { message, name }: Anomaly): Problem => ({ check, text: `${name}: ${message}` })

/**
 * Anomalies that count lost writes too: such a write has used its offset, and a client may have committed that offset.
 */
const isOfOffsets = (anomaly: Anomaly) => checkOf(anomaly) === "uniqueness" || anomaly.name === "phantom-commit"

/**
 * The check that an anomaly breaks. A record that polls pass over is `consistency`'s, though its name is `lost-write`.
 */
const checkOf = ({ finding, name }: Anomaly): Check => {
  if (finding?.kind === "final-read-unacceptable" && Number(finding.returned) > finding.expected.at(-1)![1]) {
    return "uniqueness"
  }
  return finding?.kind === "lost-record" ? "consistency" : (byName[name] ?? "consistency")
}

const byName: { readonly [anomaly: string]: Check } = {
  lost: "durability",
  unseen: "durability",
  "lost-write": "durability",
  "hidden-records": "durability",
  "lost-commit": "durability",
  "final-read-unacceptable": "durability",
  "unanswered-final-read": "durability",
  "unanswered-final-list": "durability",
  forgotten: "monotonicReads",
  "went-back": "monotonicReads",
  "nonmonotonic-commit": "monotonicReads",
  "unheard-writes": "durability",
  "final-reads-disagree": "convergence",
  duplicate: "uniqueness",
  duplicated: "uniqueness",
  "duplicate-elements": "uniqueness",
  "inconsistent-offsets": "uniqueness"
}

/** Whether an anomaly follows from the declared needs, or from the declared level of durability. */
const isDeclared = (run: Outcome, anomaly: Anomaly): boolean => {
  const { finding, name } = anomaly
  const secondsOf = (entry: number) => run.history[entry]!.time / 1e9
  if (name === "never-read" || name === "empty-transaction-graph") {
    // Nothing was tested. A lasting fault may keep all requests from their needs, and `Availability` judges that.
    return run.conditions.trouble.lasting.length > 0
  }
  if (checkOf(anomaly) === "durability" && !canReadAll(run)) {
    return true
  }
  switch (finding?.kind) {
    case "forgotten":
      return Losses.hasStartedEmpty(run, finding.node, secondsOf(finding.seen), secondsOf(finding.entry))
    case "nonmonotonic-commit":
      return Losses.hasStartedEmpty(run, finding.node, secondsOf(finding.since), secondsOf(finding.entry))
    case "lost-commit":
      return Losses.mayLose(run, { node: NodeId.make(finding.acknowledger), began: beganAt(run, finding.since) })
    default:
      return false
  }
}

/** A consumer of logs commits the records that it has polled, so its poll succeeds only if that write does. */
const canReadAll = (run: Outcome): boolean =>
  run.remaining.every(
    (node) =>
      Availability.answersInTheEnd(run, node, "read") &&
      (run.subject.challenge.workload !== "kafka" || Availability.answersInTheEnd(run, node, "commit_offsets", "write"))
  )

/** The seconds at which the operation began that ends at an entry. */
const beganAt = ({ history }: Outcome, entry: number): number => pairs(history).get(history[entry]!)!.time / 1e9
