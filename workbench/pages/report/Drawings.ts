/**
 * Writes drawings of a run beside its page, as SVG files for documents: `messages.svg`, `latency.svg` and `rate.svg`.
 */
import { Effect, FileSystem, Path } from "effect"
import type { History } from "../../engine/history/History.ts"
import * as ReportTable from "../../runner/ReportTable.ts"
import type { TestReport } from "../../runner/TestReport.ts"

/** The name of the drawing of operations' latencies, which every run has. */
export const latencyFile = "latency.svg"

const rateFile = "rate.svg"
const messagesFile = "messages.svg"

/** The first anomaly of which there are messages. */
const proofIn = ({ anomalies, warnings }: TestReport) =>
  [...anomalies, ...warnings].find((evidence) => evidence.messages.length > 0)

/** The drawings that a run's folder has from the beginning. */
export const filesOf = (report: TestReport): ReadonlyArray<string> =>
  report.valid ? [] : [...(proofIn(report) === undefined ? [] : [messagesFile]), latencyFile, rateFile]

/**
 * Writes the drawings of a run into its folder. `messages.svg` has those of the first anomaly; a run without one has no
 * such file.
 *
 * The library that draws takes longer to load than many a run lasts, and is loaded only now: a run that is valid has
 * its drawings made when somebody looks at it (`openReport.ts`).
 */
export const write = Effect.fn("Drawings.write")(function* (folder: string, report: TestReport, history: History) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  if (report.options === undefined) {
    return
  }
  const { latency, messages, rate } = yield* Effect.promise(() => import("./svg.ts"))
  const run = { ...report.options, history }
  const title = ReportTable.title(report)
  const store = (name: string, svg: string) => fileSystem.writeFileString(path.join(folder, name), svg)
  yield* store(latencyFile, latency(title, run))
  yield* store(rateFile, rate(title, run))
  const proof = proofIn(report)
  if (proof !== undefined) {
    yield* store(messagesFile, messages(title, proof))
  }
})
