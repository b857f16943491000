/** Makes the report page of a stored run from its files. */
import { Effect, FileSystem, Option } from "effect"
import { list } from "../../data/list.ts"
import * as PageData from "../../pages/data/PageData.ts"
import * as ReportPage from "../../pages/data/ReportPage.ts"
import * as PageFile from "../../pages/files/PageFile.ts"
import { reportOf } from "../../plan/execute.ts"
import { runner } from "../../plan/PackageManager.ts"
import * as TestReport from "../../plan/TestReport.ts"
import { quoted } from "../../plan/Text.ts"
import * as Overlooked from "../../checkers/Overlooked.ts"
import type { TestRecord } from "../../run/TestProgram.ts"
import * as TurningPoint from "../../search/TurningPoint.ts"
import * as JepsenLog from "../../stored-runs/JepsenLog.ts"
import * as StoredRun from "../../stored-runs/StoredRun.ts"
import { judgeStored } from "./judgeStored.ts"
import * as TextFile from "../../stored-runs/TextFile.ts"

/**
 * The page of a run; none if this program was built without pages. A run of Maelstrom is judged for it. `name` is the
 * folder as the user knows it.
 */
export const make = Effect.fn("RunPage.make")(function* (run: StoredRun.StoredRun, name: string) {
  const { folder, report: own } = run
  const files = (yield* names(folder)).filter((name) => name !== PageData.fileName)
  if (own?.options !== undefined && !TestReport.isUnjudged(own.results)) {
    const history = yield* StoredRun.history(run)
    const record = { history, journal: (yield* StoredRun.messages(run, history)) ?? [], originNanos: 0 }
    const point = Option.flatMap(
      yield* TextFile.readOptional(`${folder}/${TurningPoint.fileName}`),
      TurningPoint.decode
    )
    const report = withFacts(own, { ...record, logs: {} })
    const summary = ReportPage.summary(report, {
      ...ReportPage.example(report, record),
      ...(Option.isSome(point) && { pinpoint: point.value }),
      files,
      again: `${runner()} glomers replay ${quoted([name])}`
    })
    return yield* PageFile.make(folder, summary, { ...own.options, ...record })
  }
  const { history, messages, options, report: judged } = yield* judgeStored(run)
  const hasVerdict = own === undefined ? run.names.includes("results.edn") : !TestReport.isUnjudged(own.results)
  const report = hasVerdict ? withStoredVerdict(judged) : judged
  const { challenge, strategy } = own ?? (yield* JepsenLog.subject(folder))
  const summary = ReportPage.summary({ ...report, challenge, strategy }, { files })
  return yield* PageFile.make(folder, summary, {
    ...options,
    history,
    journal: (yield* messages) ?? [],
    originNanos: 0
  })
})

/** The sorted names in a folder, with a slash after subfolders. */
export const names = Effect.fn("RunPage.names")(function* (folder: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const entries = yield* Effect.orElseSucceed(fileSystem.readDirectoryEntries(folder), () => [])
  return entries.map(({ name, type }) => (type === "Directory" ? `${name}/` : name)).toSorted()
})

/**
 * A new report on a run that Maelstrom, or a release without stored options, has judged. Both overlooked some
 * anomalies, so the page lists those among the warnings, and says that `check` fails on them.
 */
const withStoredVerdict = (report: TestReport.TestReport): TestReport.TestReport => {
  const { limits, remarks = [], results, strict } = report
  const { own: anomalies = [], overlooked = [] } = Object.groupBy(report.anomalies, ({ isOverlooked }) =>
    isOverlooked ? "overlooked" : "own"
  )
  if (overlooked.length === 0) {
    return report
  }
  const names = list(overlooked.map(({ name }) => name))
  return {
    ...report,
    valid: results.validity === true && !strict && limits.every(({ ok }) => ok),
    anomalies,
    warnings: [...overlooked, ...report.warnings],
    remarks: [
      `This page has the verdict that the run was stored with. glomers check also fails it for ${names}.`,
      ...remarks.filter((remark) => remark !== Overlooked.remark)
    ]
  }
}

/**
 * A report whose anomalies have facts. A run stored without them is judged again. If that finds other anomalies, as for
 * a run that was stopped or for a warning that is an anomaly today, the stored messages are kept.
 */
const withFacts = (report: TestReport.TestReport, record: TestRecord): TestReport.TestReport => {
  const plan = TestReport.planOf(report)
  const isOld = [...report.anomalies, ...report.warnings].some(({ finding }) => finding === undefined)
  const { anomalies, warnings } = plan !== undefined && isOld ? reportOf(plan, record) : report
  const namesOf = (all: typeof anomalies) => [...new Set(all.map(({ name }) => name))].toSorted().join()
  return namesOf(anomalies) === namesOf(report.anomalies) && namesOf(warnings) === namesOf(report.warnings)
    ? { ...report, anomalies, warnings }
    : report
}
