/** The text that says why a run is not valid, or has no verdict. */
import { Duration } from "effect"
import * as Finding from "../checkers/findings/Finding.ts"
import type { Evidence } from "../explain/Evidence.ts"
import * as EvidenceText from "../explain/EvidenceText.ts"
import { limitNames, number, title } from "./ReportTable.ts"
import {
  failureRate,
  idle,
  type RunFailed,
  sizeInWords,
  smallestFolder,
  type TestReport,
  verdict
} from "./TestReport.ts"
import * as Text from "./Text.ts"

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

/** Why a run has no verdict. */
export const failure = (failed: RunFailed): string =>
  [`${title(failed)}, could not run: ${failed.message}`, ...failed.logLines.map((line) => `  ${line}`)].join("\n")
