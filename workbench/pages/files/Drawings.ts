/** Writes drawings of a run beside its page, as SVG files for documents. */
import { Effect } from "effect"
import type { History } from "../../record/History.ts"
import * as ReportTable from "../../plan/ReportTable.ts"
import type { TestReport } from "../../plan/TestReport.ts"
import * as TextFile from "../../stored-runs/TextFile.ts"
import * as Series from "../data/Series.ts"

/** Every run with drawings has this file. */
export const latencyFile = "latency.svg"

/** The first anomaly that has messages. */
const proofIn = ({ anomalies, warnings }: TestReport) =>
  [...anomalies, ...warnings].find((evidence) => evidence.messages.length > 0)

/** The drawings that are stored with a run. A valid run gets its drawings later, from `glomers open`. */
export const filesOf = (report: TestReport): ReadonlyArray<string> =>
  report.valid ? [] : [...(proofIn(report) === undefined ? [] : ["messages.svg"]), latencyFile, "rate.svg"]

export const write = Effect.fn("Drawings.write")(function* (folder: string, report: TestReport, history: History) {
  if (report.options === undefined) {
    return
  }
  // The chart library takes longer to load than many runs last.
  const { messages, overTime } = yield* Effect.promise(() => import("./svg.ts"))
  const run = { ...report.options, history }
  const title = ReportTable.title(report)
  const proof = proofIn(report)
  yield* TextFile.write(`${folder}/${latencyFile}`, overTime(title, run, Series.latencies))
  yield* TextFile.write(`${folder}/rate.svg`, overTime(title, run, Series.rates))
  yield* proof ? TextFile.write(`${folder}/messages.svg`, messages(title, proof)) : Effect.void
})
