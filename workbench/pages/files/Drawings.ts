/** Writes drawings of a run beside its page, as SVG files for documents. */
import { Effect, FileSystem } from "effect"
import type { History } from "../../record/History.ts"
import * as ReportTable from "../../plan/ReportTable.ts"
import type { TestReport } from "../../plan/TestReport.ts"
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
  const fileSystem = yield* FileSystem.FileSystem
  if (report.options === undefined) {
    return
  }
  // The chart library takes longer to load than many runs last.
  const { messages, overTime } = yield* Effect.promise(() => import("./svg.ts"))
  const run = { ...report.options, history }
  const title = ReportTable.title(report)
  const proof = proofIn(report)
  yield* fileSystem.writeFileString(`${folder}/${latencyFile}`, overTime(title, run, Series.latencies))
  yield* fileSystem.writeFileString(`${folder}/rate.svg`, overTime(title, run, Series.rates))
  yield* proof ? fileSystem.writeFileString(`${folder}/messages.svg`, messages(title, proof)) : Effect.void
})
