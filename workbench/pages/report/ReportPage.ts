/** What the page of a run shows of its report. */
import { Predicate } from "effect"
import { publishedResults } from "../../runner/PublishedResults.ts"
import type { Faults } from "../../engine/network/Fate.ts"
import * as ReportTable from "../../runner/ReportTable.ts"
import * as TestReport from "../../runner/TestReport.ts"
import { limitsOf } from "../../engine/run/RunResults.ts"
import * as RunResults from "../../engine/run/RunResults.ts"
import type { TestRecord } from "../../engine/run/TestProgram.ts"
import { workloads } from "../../engine/workloads/Workloads.ts"
import * as Example from "../story/Example.ts"
import * as Outcome from "../story/Outcome.ts"
import * as PageData from "./PageData.ts"

/** What the page shows of a report. `surroundings`: the command that repeats the run, and the files beside the page. */
export const summary = (
  report: TestReport.TestReport,
  surroundings: Pick<PageData.Summary, "again" | "files" | "example" | "pinpoint">,
  plane = planeOf(report)
): PageData.Summary => ({
  title: ReportTable.title(report),
  settings: settings(report),
  verdict: TestReport.verdict(report),
  isValid: report.valid,
  figures: ReportTable.figures(report),
  ...(report.nodes?.kind === "cluster" && { clocks: ofObserver }),
  anomalies: report.anomalies,
  warnings: report.warnings,
  ...(report.traffic !== undefined && { traffic: report.traffic }),
  ...(plane !== undefined && { plane }),
  ...(report.smallest !== undefined &&
    surroundings.again !== undefined && { smallest: smallest(report.smallest, surroundings.again) }),
  ...(surroundings.again?.endsWith(`/${TestReport.smallestFolder}`) && { whole: `../${PageData.fileName}` }),
  ...surroundings
})

/** The messages that show what happened in a run without problems: see `Example`. */
export const example = (
  report: TestReport.TestReport,
  record: Pick<TestRecord, "history" | "journal" | "originNanos">
): Pick<PageData.Summary, "example"> => {
  const { options, workload } = report
  if (options === undefined) {
    return {}
  }
  const setting = { ...record, ...options, workload: workloads[workload] }
  const made = Outcome.problemOf(report) === undefined ? Example.make(setting) : undefined
  return made === undefined ? {} : { example: made }
}

/** What was run and how, in the order in which the page shows it. */
const settings = ({
  challenge,
  nodes,
  options,
  seed,
  strategy,
  workload
}: TestReport.TestReport): PageData.Summary["settings"] =>
  [
    challenge === null ? { name: "Workload", text: workload } : { name: "Challenge", text: challenge },
    { name: "Program", text: nodes !== undefined && "bin" in nodes ? nodes.bin : (strategy ?? "") },
    { name: "Faults", text: options === undefined ? "" : faultNames(options).join(", ") },
    { name: "Seed", text: seed === null ? "" : String(seed) }
  ].filter(({ text }) => text !== "")

/** The faults that a test injects: those of the nemesis, the network's own, and those at chosen times. */
export const faultNames = ({ faults, interventions = [], nemesis }: InjectedFaults): ReadonlyArray<string> => [
  ...nemesis,
  ...Object.entries(faults ?? {}).flatMap(([name, probability]) =>
    probability === 0 ? [] : [`${name} ${Number((probability * 100).toPrecision(3))} %`]
  ),
  ...(interventions.length === 0 ? [] : ["by hand"])
]

/** The options of a test that inject faults. Those of old runs lack some. */
interface InjectedFaults {
  readonly nemesis: ReadonlyArray<string>
  readonly faults?: Faults
  readonly interventions?: ReadonlyArray<unknown>
}

const ofObserver =
  "All times are by the clock of the tester. A message between nodes has the time at which the tester saw it pass the " +
  "NATS server, as sent and as received."

const smallest = (run: TestReport.SmallestRun, again: string): PageData.Smallest => ({
  inWords: [TestReport.sizeInWords(run), TestReport.failureRate(run)].filter(Predicate.isNotUndefined).join("; "),
  steps: run.steps,
  isAlike: run.evidence !== undefined,
  page: `${TestReport.smallestFolder}/${PageData.fileName}`,
  again: `${again}/${TestReport.smallestFolder}`
})

/**
 * The messages and the latency of a run beside published results, as `glomers compare` draws them. Published results
 * were measured under the official flags, and so only a run with limits, which has the same flags, is compared.
 */
const planeOf = ({
  challenge,
  limits: checked,
  results,
  strategy,
  workload
}: TestReport.TestReport): PageData.Plane | undefined => {
  const limits = limitsOf(checked)
  const { serverMessagesPerOperation, stableLatencyMillis } = RunResults.figures(workload, results)
  if (limits === undefined || serverMessagesPerOperation === undefined || stableLatencyMillis === undefined) {
    return undefined
  }
  return {
    own: {
      name: strategy ?? "this run",
      messages: Number(serverMessagesPerOperation.toFixed(2)),
      latency: stableLatencyMillis.median
    },
    limits: { messages: limits.serverMessagesPerOperation, latency: limits.medianLatencyMillis },
    published: (publishedResults[challenge ?? ""] ?? []).map(
      ({ author, design, medianMillis, messagesPerOperation }) => ({
        name: `${design} (${author})`,
        messages: messagesPerOperation,
        latency: medianMillis
      })
    )
  }
}
