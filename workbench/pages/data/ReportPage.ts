/** Summarises the report of a run for its page. */
import { Effect, Exit, Record } from "effect"
import { find } from "../../../src/challenges/registry.ts"
import { truncate } from "../../data/DisplayText.ts"
import { flagsOfOptions, testOptions } from "../../plan/test-flags/TestFlags.ts"
import * as OfficialLimits from "../../plan/OfficialLimits.ts"
import { publishedResults } from "../../plan/PublishedResults.ts"
import { scenarioOf } from "../../plan/ScenarioPlan.ts"
import * as Finding from "../../checkers/findings/Finding.ts"
import type { Faults } from "../../world/network/Fate.ts"
import * as ReportTable from "../../plan/ReportTable.ts"
import * as TestReport from "../../plan/TestReport.ts"
import * as Figures from "../../run/Figures.ts"
import type { TestRecord } from "../../run/TestProgram.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Example from "./Example.ts"
import * as PageData from "./PageData.ts"

/** `surroundings` are the facts that the report lacks, such as the command that repeats the run. */
export const summary = (
  report: TestReport.TestReport,
  surroundings: Pick<PageData.Summary, "again" | "files" | "example" | "pinpoint">
): PageData.Summary => {
  const { challenge, nodes, options, seed, smallest, strategy, traffic, workload } = report
  const { again } = surroundings
  const lostValues = ReportTable.lostValuesOf(report)
  const plane = lostValues.length === 0 ? planeOf(report) : undefined
  // A run that fails needs no warning that it might have missed a limit too.
  const unchecked = report.valid ? OfficialLimits.remarksOnStored(TestReport.planOf(report)) : []
  const remarks = [...(report.remarks ?? []), ...unchecked.map((remark) => `Note: ${remark}.`)]
  return {
    title: ReportTable.title(report),
    settings: [
      challenge === null ? { name: "Workload", text: workload } : { name: "Challenge", text: challenge },
      { name: "Program", text: nodes !== undefined && "bin" in nodes ? nodes.bin : (strategy ?? "") },
      { name: "Faults", text: options === undefined ? "" : faultNames(options).join(", ") },
      { name: "Seed", text: String(seed ?? "") },
      { name: "Flags", text: changedFlags(report).join(" ") }
    ].filter(({ text }) => text !== ""),
    verdict: TestReport.verdict(report),
    isValid: report.valid,
    figures: ReportTable.figures(report),
    ...(nodes?.kind === "cluster" && { clocks: ofObserver }),
    anomalies: report.anomalies,
    warnings: report.warnings,
    ...(lostValues.length > 0 && { lostValues }),
    ...(remarks.length > 0 && { remarks }),
    ...(traffic && { traffic }),
    ...(plane && { plane }),
    ...(smallest && again !== undefined && { smallest: smallestOf(smallest, again) }),
    ...(again !== undefined && ofSmallest.test(again) && { whole: `../${PageData.fileName}` }),
    ...surroundings
  }
}

/** Matches a command that ends with the folder of a smallest run, which may be in quotes. */
const ofSmallest = new RegExp(`/${TestReport.smallestFolder}'?$`)

/** The flags that repeat a run, except for those that the header shows anyway. Long values are shortened. */
const changedFlags = (report: TestReport.TestReport): ReadonlyArray<string> => {
  const plan = TestReport.planOf(report)
  // The strategy of an old run may be gone.
  const scenario = plan && Effect.runSyncExit(scenarioOf(plan))
  const flags = scenario !== undefined && Exit.isSuccess(scenario) ? scenario.value.flags : unofficialFlags(report)
  const changed = Object.entries(flags).flatMap(([name, text]) =>
    text === undefined || elsewhere.has(name) || (name === "workload" && report.challenge === null)
      ? []
      : [`--${name} ${quoted(truncate(text, 40))}`]
  )
  return [...(report.strict ? ["--strict"] : []), ...changed]
}

const elsewhere: ReadonlySet<string> = new Set(["seed", "strategy", "strict"])

/** For a run that no command repeats: the flags that differ from the challenge's, or from Maelstrom's defaults. */
const unofficialFlags = ({ challenge, options }: TestReport.TestReport): Record<string, string | undefined> => {
  const official = flagsOfOptions(testOptions({}, find(challenge ?? "")?.flags ?? {}, 0))
  const flags: Record<string, string | undefined> = {
    ...(options && flagsOfOptions(options)),
    nodes: options?.nodeNames?.join(",")
  }
  return Record.filter(flags, (text, name) => text !== official[name])
}

const quoted = (text: string): string => (/^[\w.,-]+$/.test(text) ? text : `'${text}'`)

/** The messages that show what happened in a run without problems: see `Example`. */
export const example = (
  report: TestReport.TestReport,
  record: Pick<TestRecord, "history" | "journal" | "originNanos">
): Pick<PageData.Summary, "example"> => {
  const setting = report.options && { ...record, ...report.options, workload: workloads[report.workload] }
  const made = setting && Finding.first(report) === undefined ? Example.make(setting) : undefined
  return made === undefined ? {} : { example: made }
}

/** The faults that a test injects: by the nemesis, by the network, and at chosen times. */
export const faultNames = ({ faults, interventions = [], nemesis }: InjectedFaults): ReadonlyArray<string> => [
  ...nemesis,
  ...Object.entries(faults ?? {}).flatMap(([name, probability]) =>
    probability === 0 ? [] : [`${name} ${Number((probability * 100).toPrecision(3))} %`]
  ),
  ...(interventions.length === 0 ? [] : ["by hand"])
]

/** The options of a test that inject faults. Old runs lack some of them. */
interface InjectedFaults {
  readonly nemesis: ReadonlyArray<string>
  readonly faults?: Faults
  readonly interventions?: ReadonlyArray<unknown>
}

const ofObserver =
  "All times are by the clock of the tester. A message between nodes has the time at which the tester saw it pass the " +
  "NATS server, as sent and as received."

const smallestOf = (run: TestReport.SmallestRun, again: string): PageData.Smallest => ({
  inWords: [TestReport.sizeInWords(run), TestReport.failureRate(run)].filter(Boolean).join("; "),
  steps: run.steps,
  ...(run.evidence && { evidence: run.evidence }),
  page: `${TestReport.smallestFolder}/${PageData.fileName}`,
  again: `${again}/${TestReport.smallestFolder}`
})

/** Only a run with limits is compared, because it has the official flags under which others were measured. */
const planeOf = (report: TestReport.TestReport): PageData.Plane | undefined => {
  const limits = Figures.limitsOf(report.limits)
  const { serverMessagesPerOperation, stableLatencyMillis } = Figures.figures(report.workload, report.results)
  if (limits === undefined || serverMessagesPerOperation === undefined || stableLatencyMillis === undefined) {
    return undefined
  }
  const published = (publishedResults[report.challenge ?? ""] ?? []).filter(
    ({ maximumMillis, medianMillis, messagesPerOperation }) =>
      messagesPerOperation < limits.serverMessagesPerOperation &&
      medianMillis < limits.medianLatencyMillis &&
      maximumMillis < limits.maximumLatencyMillis
  )
  const messages = Number(serverMessagesPerOperation.toFixed(2))
  return {
    own: { name: report.strategy ?? "this run", messages, latency: stableLatencyMillis.median },
    published: published.map((result) => ({
      name: `${result.design} (${result.author})`,
      messages: result.messagesPerOperation,
      latency: result.medianMillis
    }))
  }
}
