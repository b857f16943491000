/**
 * The reader of stored runs, ours and Maelstrom's. Every command that takes the path of a run opens it here.
 *
 * Opening a run reads only its report. The history and the messages may fill gigabytes, and are read on demand.
 */
import { Effect, FileSystem, Option, Order, Path, Result, Schema, Stream, Struct } from "effect"
import type { Command } from "effect/cli"
import { find as findChallenge } from "../../src/challenges/registry.ts"
import type { NodeId } from "../../src/protocol/NodeId.ts"
import * as StoredFormat from "../../src/services/storage/StoredFormat.ts"
import { withIntegers } from "../data/ExactNumber.ts"
import * as RaceReports from "../data/RaceReports.ts"
import { refusalOfText } from "../data/versioned.ts"
import { CannotRun, cannotRun, orMissing } from "../plan/CannotRun.ts"
import { problemOfNames } from "../plan/test-flags/NodeFlags.ts"
import { excessOfCluster, excessOfRun, historyOptions, type UsualFlags } from "../plan/test-flags/TestFlags.ts"
import type { TestPlan } from "../plan/TestPlan.ts"
import * as TestReport from "../plan/TestReport.ts"
import { workloadProblem } from "../plan/TestRequest.ts"
import type { History } from "../record/History.ts"
import { defaultOfMaelstrom, workloadNames } from "../workloads/Workloads.ts"
import { keepLast, makeShortener } from "../world/hosts/ProgramLog.ts"
import * as HistoryFile from "./HistoryFile.ts"
import * as JepsenLog from "./JepsenLog.ts"
import * as JournalFile from "./JournalFile.ts"
import * as MaelstromJournal from "./MaelstromJournal.ts"
import * as TextFile from "./TextFile.ts"

export interface StoredRun {
  /** The path as it was given: the folder of the run, a file in it, or a single file of any name. */
  readonly path: string
  readonly folder: string
  /** The names in the folder. A single file is not part of a run, so it has none. */
  readonly names: ReadonlyArray<string>
  readonly isSingleFile: boolean
  /** The report in `results.json`; undefined for a run of another program, and if the file is missing or damaged. */
  readonly report: TestReport.TestReport | undefined
}

/**
 * Opens a run by its folder or by a file. Fails with `CannotRun` if there is no such path, if its report or its
 * cluster is too large, or if a newer release or a test of `glomers/vitest` without a workload stored the run.
 */
export const open = Effect.fn("StoredRun.open")(function* (
  given: string
): Effect.fn.Return<StoredRun, CannotRun, FileSystem.FileSystem | Path.Path> {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const missing = orMissing(`${given}: there is no such file or folder`)
  const isFolder = (yield* Effect.mapError(fileSystem.stat(given), missing)).type === "Directory"
  const folder = isFolder ? given : path.dirname(given)
  if (!isFolder && !isPartOfRun(path.basename(given))) {
    return { path: given, folder, names: [], isSingleFile: true, report: undefined }
  }
  const names = yield* Effect.mapError(fileSystem.readDirectory(folder), CannotRun.because)
  const file = path.join(folder, resultsName)
  const text = yield* Effect.catchTag(Effect.asSome(TextFile.read(file)), "PlatformError", () => Effect.succeedNone)
  const report = Option.isNone(text)
    ? undefined
    : yield* Effect.catchTag(parse(file, text.value), "SchemaError", () => Effect.undefined)
  yield* refuse(file, report?.options && excessOfCluster(report.options))
  return { path: given, folder, names, isSingleFile: false, report }
})

/** Whether a folder with these names holds a run, even a run that has not ended. */
export const isRun = (names: ReadonlyArray<string>): boolean =>
  names.some((name) => name === "node-logs" || isPartOfRun(name))

export const isOfMaelstrom = ({ names }: StoredRun): boolean =>
  names.includes("jepsen.log") || names.includes("results.edn")

const resultsName = "results.json"

const historyName = /^history\.(jsonl|edn)(\.gz|\.zst)?$/

const isHistory = (name: string): boolean => historyName.test(name) || name === "history.txt"

/** Whether a file of this name is in the folder of a run, which then provides the settings. */
const isPartOfRun = (name: string): boolean =>
  isHistory(name) || /^(results\.(json|edn)|messages\.(jsonl(\.zst)?|svg)|jepsen\.log|test\.jepsen)$/.test(name)

/** Parses the report in a file. Fails with `CannotRun` if a newer release wrote it, or a test of `glomers/vitest`. */
const parse = (file: string, text: string): Effect.Effect<TestReport.TestReport, CannotRun | Schema.SchemaError> => {
  const problem = Option.match(decodeTest(text), {
    onNone: () => refusalOfText(TestReport.format, text),
    onSome: ({ test }) => `it belongs to the test "${test}", which only Vitest can run and check`
  })
  // Some tools write integers as `12.0`. The exact form is tried first, because a node's values may have that form too.
  return Effect.andThen(refuse(file, problem), () => Effect.catch(decode(text), () => decode(withIntegers(text))))
}

const refuse = (file: string, problem: string | undefined): Effect.Effect<void, CannotRun> =>
  problem === undefined ? Effect.void : Effect.fail(cannotRun(`${file}: ${problem}`))

const decode = Schema.decodeEffect(TestReport.Line)
const decodeTest = Schema.decodeOption(Schema.fromJsonString(Schema.Struct({ test: Schema.String })))

/** A run that can be repeated: its plan, its report, and the file with both. */
export interface Repeatable {
  readonly file: string
  readonly plan: TestPlan
  readonly report: TestReport.TestReport
}

/** The plan of a run. A single file is read as its `results.json`. Fails with `CannotRun` without a valid plan. */
export const repeatable = Effect.fn("StoredRun.repeatable")(function* (
  run: StoredRun
): Effect.fn.Return<Repeatable, CannotRun, FileSystem.FileSystem | Path.Path> {
  const file = run.isSingleFile ? run.path : (yield* Path.Path).join(run.folder, resultsName)
  const report = run.report ?? (yield* requireReport(file))
  const plan = TestReport.planOf(report)
  if (plan === undefined) {
    const { challenge, seed } = report
    return yield* cannotRun(
      challenge === null || seed === null
        ? `${file} does not say what was run: glomers test did not write it`
        : `${file} is from a release that did not store flags: run the test again with glomers test ${challenge}`
    )
  }
  yield* refuse(
    file,
    excessOfRun(plan.options) ?? problemOfNames(plan.options.nodeNames ?? []) ?? workloadProblem(plan)
  )
  return { file, plan, report }
})

/** The report in a file. Fails with the reason why there is none. */
const requireReport = Effect.fnUntraced(function* (file: string) {
  const missing = `${file}: there is no such file; expected the folder of one run, such as store/latest`
  const text = yield* Effect.catchTag(TextFile.read(file), "PlatformError", orMissing(missing))
  return yield* Effect.catchTag(parse(file, text), "SchemaError", ({ message }) =>
    Effect.fail(CannotRun.because({ message: `${file} is not a results.json of glomers: ${message}` }))
  )
})

/** The history file that was named, or else the best one in the run's folder. Fails with `CannotRun` if it has none. */
export const historyFile = Effect.fnUntraced(function* (run: StoredRun) {
  const { folder, isSingleFile, names, path: given, report } = run
  const path = yield* Path.Path
  if (isSingleFile || (given !== folder && isHistory(path.basename(given)))) {
    return given
  }
  // Prefers our format if both exist. The text has the least information.
  const found =
    names.filter((name) => historyName.test(name)).toSorted(Order.flip(Order.String))[0] ??
    names.find((name) => name === "history.txt")
  if (found === undefined) {
    if (report !== undefined && TestReport.isUnjudged(report.results)) {
      return yield* cannotRun(`${folder} was interrupted before its history was stored`)
    }
    if (names.includes("jepsen.log")) {
      const log = path.join(folder, "jepsen.log")
      return yield* cannotRun(`${folder} is a run of Maelstrom without a history: look for the reason in ${log}`)
    }
    const hint = names.includes("latest") ? `; the last run is ${path.join(folder, "latest")}` : ""
    const expected = "expected a history.jsonl, history.edn or history.txt"
    return yield* cannotRun(
      folder === given
        ? `${given} is not the folder of a run: ${expected} in it${hint}`
        : `${given} is not a history: ${expected} beside it`
    )
  }
  return path.join(folder, found)
})

/** The history that a run's report is about. A history that is to be judged is read by `HistoryOfWorkload`. */
export const history = Effect.fn("StoredRun.history")(function* (run: StoredRun) {
  const file = yield* historyFile(run.report === undefined ? run : { ...run, path: run.folder })
  return yield* Effect.mapError(HistoryFile.load(file), CannotRun.because)
})

/** The messages of a run, in the time of its history; undefined if they were not stored. */
export const messages = Effect.fn("StoredRun.messages")(function* ({ folder, names }: StoredRun, history: History) {
  const path = yield* Path.Path
  const own = names.filter((name) => /^messages\.jsonl(\.gz|\.zst)?$/.test(name)).toSorted()[0]
  const journal = own === undefined ? [] : yield* JournalFile.load(path.join(folder, own))
  if (journal.length > 0) {
    return journal
  }
  return names.includes("net-journal")
    ? yield* Effect.orElseSucceed(MaelstromJournal.load(folder, history), () => undefined)
    : undefined
})

/** The races that the nodes' logs report. A log that cannot be read reports none. */
export const races = Effect.fn("StoredRun.races")(function* (run: StoredRun) {
  const ofNodes = yield* Effect.forEach(yield* logFiles(run), ({ file, node }) => {
    const reports = RaceReports.makeReader()
    return Effect.map(readLog(file, reports.read), () => reports.races().map((accesses) => ({ node, accesses })))
  })
  return ofNodes.flat()
})

/** The lines that each node logged. A log that cannot be read has none. */
export const logs = Effect.fn("StoredRun.logs")(function* (run: StoredRun) {
  const ofNodes = yield* Effect.forEach(yield* logFiles(run), ({ file, node }) => {
    const lines: Array<string> = []
    return Effect.as(
      readLog(file, (line) => void lines.push(line)),
      [node, lines] as const
    )
  })
  return Object.fromEntries(ofNodes)
})

const logFiles = Effect.fnUntraced(function* ({ folder, names }: StoredRun) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const logs = path.join(folder, "node-logs")
  const files = names.includes("node-logs") ? yield* Effect.orElseSucceed(fileSystem.readDirectory(logs), () => []) : []
  return files
    .filter((name) => name.endsWith(".log"))
    .toSorted()
    .map((name) => ({ node: path.basename(name, ".log"), file: path.join(logs, name) }))
})

/** The last lines that a node logged, or none if its log cannot be read. */
export const endOfLog = Effect.fn("StoredRun.endOfLog")(function* ({ folder }: StoredRun, node: string) {
  const path = yield* Path.Path
  const log: Array<string> = []
  yield* readLog(path.join(folder, "node-logs", path.basename(`${node}.log`)), keepLast(log))
  return log
})

const readLog = Effect.fnUntraced(function* (file: string, take: (line: string) => void) {
  yield* (yield* FileSystem.FileSystem).stream(file).pipe(
    Stream.decodeText(),
    Stream.map(makeShortener()),
    Stream.splitLines,
    Stream.runForEachArray((lines) => Effect.sync(() => lines.forEach(take))),
    Effect.ignore
  )
})

/** About how many bytes of memory the history and the messages of a run take. */
export const sizeInMemory = Effect.fnUntraced(function* ({ folder, isSingleFile, names, path: given }: StoredRun) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const large = names.filter((name) => /^(history|messages)\.(jsonl|edn)/.test(name) || name === path.basename(given))
  let bytes = 0
  for (const file of isSingleFile ? [given] : large.map((name) => path.join(folder, name))) {
    const { size } = yield* Effect.orElseSucceed(fileSystem.stat(file), () => ({ size: 0 }))
    bytes += Number(size) * (/\.(gz|zst)$/.test(file) ? 100 : 10)
  }
  return bytes
})

/** The settings on which the verdict about a run depends. */
export interface Settings {
  /** Any name, as Maelstrom has workloads that are not supported here. */
  readonly workload: string | undefined
  readonly nodeNames: Option.Option<ReadonlyArray<NodeId>>
  readonly flags: UsualFlags
  readonly strict: boolean
  /** True if no flags say which nodes the run had. Its messages may still show them. */
  readonly areNodesUnknown?: boolean
  /** The key, if the history covers a single key: Jepsen stores such histories in `independent/<key>` as well. */
  readonly key?: string
  /** A description of the assumed flags, if the run has results or messages but does not name its flags. */
  readonly assumed?: string
  /** Why the run does not name its flags or its workload, as the end of a sentence about it. */
  readonly lacking?: string
}

const noSettings: Settings = { workload: undefined, nodeNames: Option.none(), flags: {}, strict: false }

/**
 * The settings of our runs come from `results.json`; those of Maelstrom's from the command line in `jepsen.log`, or
 * else from the name of the folder, which is the workload.
 */
export const settings = Effect.fn("StoredRun.settings")(function* (
  run: StoredRun
): Effect.fn.Return<Settings, CannotRun, Command.Environment> {
  const path = yield* Path.Path
  if (run.isSingleFile) {
    return { ...noSettings, areNodesUnknown: true }
  }
  const folder = path.resolve(run.folder)
  if (path.basename(path.dirname(folder)) !== "independent") {
    return yield* settingsOfWhole(run)
  }
  const whole = yield* settingsOfWhole(yield* open(path.join(folder, "..", "..")))
  // Only the default workload is divided by keys.
  return { ...whole, key: path.basename(folder), workload: whole.workload ?? defaultOfMaelstrom }
})

const settingsOfWhole = Effect.fnUntraced(function* ({
  folder,
  names,
  report
}: StoredRun): Effect.fn.Return<Settings, CannotRun, Command.Environment> {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const named = (report && ofReport(report)) ?? Option.getOrUndefined(yield* JepsenLog.settings(folder))
  if (named !== undefined) {
    return named
  }
  // `latest` is a link.
  const real = yield* fileSystem.realPath(folder).pipe(Effect.orElseSucceed(() => folder))
  const name = path.basename(path.dirname(real))
  const isUnreadable = report === undefined && (yield* isOursOrInvalid(path.join(folder, resultsName)))
  return {
    ...noSettings,
    workload: workloadNames.find((known) => known === name),
    areNodesUnknown: true,
    // Results and messages were made with certain flags, so judging them with the defaults needs a warning.
    ...(names.some((file) => /^(results\.(json|edn)|net-journal|messages\.jsonl.*)$/.test(file)) && {
      assumed: "default"
    }),
    ...(isUnreadable && { lacking: "has a damaged results.json, which named its workload and its flags" })
  }
})

/** Whether a file names one of our formats, or is not JSON. */
const isOursOrInvalid = Effect.fnUntraced(function* (file: string) {
  const json = Option.map(yield* TextFile.readOptional(file), (text) => Result.try((): unknown => JSON.parse(text)))
  return Option.exists(json, (json) => Result.isFailure(json) || Option.isSome(StoredFormat.of(json.success)))
})

/** The settings in a report. If it has no options, the official settings of its challenge, or undefined. */
const ofReport = ({ challenge, options, strict, workload }: TestReport.TestReport): Settings | undefined => {
  if (options !== undefined) {
    const flags = { ...Struct.pick(options, historyOptions), concurrency: String(options.concurrency) }
    return { workload, nodeNames: Option.fromUndefinedOr(options.nodeNames), flags, strict }
  }
  const official = challenge === null ? undefined : findChallenge(challenge)
  const assumed = `those of challenge ${challenge}`
  return official && { ...noSettings, workload, flags: official.flags, strict, assumed, areNodesUnknown: true }
}
