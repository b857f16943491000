/** Prints reports: a table with one row for each run, and below it why runs are not valid. */
import { Duration } from "effect"
import type { Evidence } from "../explain/Evidence.ts"
import * as EvidenceText from "../explain/EvidenceText.ts"
import * as Finding from "../checkers/findings/Finding.ts"
import * as RunResults from "../run/RunResults.ts"
import { strategyOf, subject, type TestPlan } from "./TestPlan.ts"
import { failureRate, idle, RunFailed, sizeInWords, smallestFolder, type TestReport, verdict } from "./TestReport.ts"
import * as Text from "./Text.ts"

export const table = (outcomes: ReadonlyArray<TestReport | RunFailed>): string => Text.table(header, outcomes.map(row))

const header = ["challenge", "strategy", "verdict", "msgs/op", "median ms", "max ms", "available", "wall s", "seed"]

const row = (outcome: TestReport | RunFailed): ReadonlyArray<string> => [
  outcome.challenge ?? outcome.workload,
  outcome.strategy ?? "-",
  ...(outcome instanceof RunFailed
    ? ["could not run", ...header.slice(3, -1).map(() => "-")]
    : [
        verdict(outcome),
        ...allFigures(RunResults.figures(outcome.workload, outcome.results), outcome.limits).map(({ text }) => text),
        (outcome.wallMillis / 1000).toFixed(2)
      ]),
  String(outcome.seed ?? "-")
]

export const title = (run: Pick<TestReport, "challenge" | "seed" | "strategy" | "workload">): string => {
  const { seed, strategy } = run
  return [subject(run), ...(strategy === null ? [] : [strategy]), ...(seed === null ? [] : [`seed ${seed}`])].join(", ")
}

/** The title of a plan. A seed of `null` stands for all seeds. */
export const titleOfPlan = ({ nodes, ...plan }: Omit<TestPlan, "seed"> & Pick<TestReport, "seed">): string =>
  title({ ...plan, strategy: strategyOf(nodes) })

/** A key figure of a run: messages between servers per operation, a latency, or the share of successful operations. */
export interface Figure {
  readonly name: string
  readonly value: number
  readonly unit: "messages" | "ms" | "share"
  /** The value must stay below this limit. */
  readonly limit?: number
  /** The value, compared with its limit if it has one. */
  readonly text: string
}

/** The key figures of a run, except the figures that its workload lacks. */
export const figures = (report: Pick<TestReport, "limits" | "results" | "workload">): ReadonlyArray<Figure> =>
  keyFigures(RunResults.figures(report.workload, report.results), report.limits)

/** The key figures of a run whose workload may be unknown here. */
export const keyFigures = (measured: RunResults.Figures, limits: TestReport["limits"]): ReadonlyArray<Figure> =>
  allFigures(measured, limits).filter((figure): figure is Figure => figure.value !== undefined)

/** A number to four decimal places, without trailing zeros. */
export const number = (value: number | undefined): string =>
  value === undefined ? "-" : String(Number(value.toFixed(4)))

const allFigures = (measured: RunResults.Figures, limits: TestReport["limits"]) => {
  const { okFraction, serverMessagesPerOperation, stableLatencyMillis } = measured
  const figure = (name: string, unit: Figure["unit"], value: number | undefined, limit?: RunResults.LimitId) => {
    const checked = limits.find(({ id }) => id === limit)
    const text = checked === undefined ? number(value) : `${number(value)} ${checked.ok ? "<" : "≥"} ${checked.limit}`
    return { name, value, unit, text, ...(checked !== undefined && { limit: checked.limit }) }
  }
  return [
    figure("msgs/op", "messages", serverMessagesPerOperation, "serverMessagesPerOperation"),
    figure("median ms", "ms", stableLatencyMillis?.median, "medianLatencyMillis"),
    figure("max ms", "ms", stableLatencyMillis?.maximum, "maximumLatencyMillis"),
    figure("available", "share", okFraction)
  ]
}

export const limitNames: { readonly [id in RunResults.LimitId]: string } = {
  serverMessagesPerOperation: "server messages per operation",
  medianLatencyMillis: "median latency (ms)",
  maximumLatencyMillis: "maximum latency (ms)"
}

/** Why a run has no verdict. */
export const failure = (failed: RunFailed): string =>
  [`${title(failed)}, could not run: ${failed.message}`, ...failed.logLines.map((line) => `  ${line}`)].join("\n")

/**
 * Why a run is not valid, and the warnings of a valid run; empty if there are none. `program` is the command that
 * starts glomers in a shell.
 */
export const details = (report: TestReport, program: ReadonlyArray<string> = ["npx", "glomers"]): string => {
  const { anomalies, warnings, limits, stored, strict, traffic, valid } = report
  const missed = limits.filter(({ ok }) => !ok)
  const explained = missed.find(({ id }) => id === "serverMessagesPerOperation") ?? missed.at(-1)
  const faults = untouched(report)
  // If the smallest run proves the problem, the findings of the whole run get a line each.
  const told = report.smallest?.evidence === undefined ? EvidenceText.lines : (each: Evidence) => [`  ${oneLine(each)}`]
  const proofs = [...smallest(report, program), ...(valid ? [] : anomalies.flatMap(told))]
  const warned =
    strict || warnings.length === 0
      ? warnings.flatMap(told)
      : [
          "  Warnings (Maelstrom accepts these; --strict fails on them):",
          ...warnings.map((warning) => `    warning: ${oneLine(warning)}`)
        ]
  const sections = [
    ...quiet(report),
    ...(faults === undefined ? [] : [`  faults: ${faults}.`]),
    ...missed.map(({ id, limit, measured }) =>
      [
        `  limit: ${limitNames[id]} is ${number(measured)}, expected below ${limit}.`,
        ...(id === explained?.id && traffic?.cause ? [Finding.explanation(traffic)] : [])
      ].join(" ")
    ),
    // Replies that clients cannot use come before the losses that follow from them.
    ...(warnings.some((warning) => warning === Finding.first(report)) ? [...warned, ...proofs] : [...proofs, ...warned])
  ]
  return sections.length === 0
    ? ""
    : [
        `${title(report)}: ${verdict(report)}`,
        ...sections,
        ...nextCommand(report, program),
        ...(!valid && report.nodes?.kind === "layer" && report.options?.fibers === "random" ? [toLines] : []),
        ...(stored === undefined ? [] : [`  Files of this run: ${stored}`])
      ].join("\n")
}

/** The command is a minified bundle, so only a test that runs the sources can name lines. */
const toLines = '  For the lines of a race between fibers, test the layer with it.simulate and fibers: "random".'

const oneLine = (evidence: Evidence): string => `${EvidenceText.headline(evidence)}${EvidenceText.more(evidence)}`

/** Whether {@link details} would print nothing but faults that had no effect. */
export const isOnlyIdle = (report: TestReport): boolean =>
  untouched(report) !== undefined && details({ ...report, idleFaults: [] }) === ""

/** One line for all runs in which the same faults had no effect. */
export const idleNote = (reports: ReadonlyArray<TestReport>): string =>
  Array.from(Map.groupBy(reports, untouched), ([text, alike]) => {
    const names = new Set(alike.map(({ challenge, workload }) => challenge ?? workload))
    return `In ${[...names].join(" and ")} ${text}.`
  }).join("\n")

const untouched = (report: TestReport): string | undefined => {
  const text = idle(report)
  return text !== undefined && !report.strict && report.idleFaults?.includes("partition") ? `${text}${hint}` : text
}

const hint = " (--strict draws only partitions that cut a link)"

/** Reports that nodes were left alone for less time than Maelstrom would leave them. */
const quiet = ({ options, recoveryMillis = Number.POSITIVE_INFINITY }: TestReport): ReadonlyArray<string> =>
  options?.silence === undefined || recoveryMillis >= Duration.toMillis(options.recovery)
    ? []
    : [
        `  note: the cluster was idle, so final reads began after ${(recoveryMillis / 1000).toFixed(1)} s ` +
          `(--recovery ${Duration.toSeconds(options.recovery)} waits as long as Maelstrom does).`
      ]

/** The smallest run that fails in the same way: its size, its steps, the command that repeats it, and its proof. */
const smallest = ({ smallest: run, stored }: TestReport, program: ReadonlyArray<string>): ReadonlyArray<string> => {
  if (run === undefined) {
    return []
  }
  const rate = failureRate(run)
  const replay = (folder: string) => Text.quoted([...program, "replay", folder])
  const whole = stored === undefined ? "" : ` (for its proofs: ${replay(stored)})`
  return [
    `  The ${run.isMinimal ? "smallest run" : "smallest run so far"} with ${run.name} has ${sizeInWords(run)} ` +
      `(${run.tried} tried${run.isMinimal ? "" : ", then the search was cut off"})${rate ? `; ${rate}` : ""}:`,
    ...run.steps.map((step) => `    ${step}`),
    ...(stored === undefined ? [] : [`    ${replay(`${stored}/${smallestFolder}`)}`]),
    ...(run.evidence === undefined ? [] : EvidenceText.lines(run.evidence)),
    `  In the whole run${run.evidence === undefined ? "" : whole}:`
  ]
}

/**
 * The command that tells more about a stored run with anomalies. Shrinking processes takes long enough to be left to
 * the user. A simulated program that fails at a single operation without faults was wrong from the start.
 */
const nextCommand = (report: TestReport, program: ReadonlyArray<string>): ReadonlyArray<string> => {
  const { anomalies, nodes, options, smallest, stored, valid } = report
  if (valid || stored === undefined || anomalies.length === 0) {
    return []
  }
  if (nodes?.kind === "process" && smallest === undefined && options?.operations === undefined) {
    return [`  To find the smallest run that fails so: ${Text.quoted([...program, "shrink", stored])}`]
  }
  const isSimulated = nodes?.kind === "layer" || nodes?.kind === "guest"
  return isSimulated && !(smallest?.operations === 1 && smallest.faults === 0)
    ? [`  When it went wrong: ${Text.quoted([...program, "pinpoint", stored])}`]
    : []
}
