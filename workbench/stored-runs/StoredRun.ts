/** Finds the history of a stored run, ours or Maelstrom's, and the flags that the run used. */
import { Effect, FileSystem, Option, Order, Path, Record, Result, Schema, Struct } from "effect"
import type { Command } from "effect/cli"
import { find as findChallenge } from "../../src/challenges/registry.ts"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { textOf } from "../../src/services/Files.ts"
import * as StoredFormat from "../../src/services/StoredFormat.ts"
import type { History } from "../record/History.ts"
import * as JournalFile from "./JournalFile.ts"
import * as TestReport from "../plan/TestReport.ts"
import { defaultOfMaelstrom, workloadNames } from "../workloads/Workloads.ts"
import * as Flags from "../plan/flags/Flags.ts"
import * as NodeFlags from "../plan/flags/NodeFlags.ts"
import { checkFlags, nameOf, type UsualFlags } from "../plan/flags/TestFlags.ts"
import * as MaelstromJournal from "./MaelstromJournal.ts"
import * as Arguments from "../plan/flags/Arguments.ts"
import { CannotRun, cannotRun, orMissing } from "../plan/CannotRun.ts"

/** The settings that a run records. */
interface Settings {
  /** Any name, as Maelstrom has workloads that are not supported here. */
  readonly workload: string | undefined
  readonly nodeNames: Option.Option<ReadonlyArray<NodeId>>
  readonly flags: UsualFlags
  readonly strict: boolean
  /** A description of the assumed flags, if the run has results but does not name its flags. */
  readonly assumed?: string
  /** Why the run does not name its flags or its workload, as the end of a sentence about it. */
  readonly lacking?: string
}

const noSettings: Settings = { workload: undefined, nodeNames: Option.none(), flags: {}, strict: false }

/** The history and the settings of a run. */
export interface StoredRun extends Settings {
  /** The path of the history file. */
  readonly history: string
  /** The key, if the history covers a single key: Jepsen stores such histories in `independent/<key>` as well. */
  readonly key?: string
}

/**
 * Finds a run by its folder or a file in it. The settings of our runs come from `results.json`; those of Maelstrom's
 * from the command line in `jepsen.log`, or else from the name of the folder, which is the workload. Fails with
 * `CannotRun` if there is no history.
 */
export const find = Effect.fn("StoredRun.find")(function* (
  run: string
): Effect.fn.Return<StoredRun, CannotRun, Command.Environment> {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const info = yield* fileSystem.stat(run).pipe(Effect.mapError(orMissing(`${run}: there is no such file or folder`)))
  const isFolder = info.type === "Directory"
  if (!isFolder && !isPartOfRun(path.basename(run))) {
    return { history: run, ...noSettings }
  }
  const folder = isFolder ? run : path.dirname(run)
  const history = !isFolder && historyFile.test(path.basename(run)) ? run : yield* historyIn(folder, run)
  const parent = path.dirname(path.resolve(folder))
  if (path.basename(parent) !== "independent") {
    return { history, ...(yield* settings(folder)) }
  }
  const whole = yield* settings(path.dirname(parent))
  // Only the default workload is divided by keys.
  return { history, key: path.basename(path.resolve(folder)), ...whole, workload: whole.workload ?? defaultOfMaelstrom }
})

/** The messages of a run, if they are stored in its folder beside this history. */
export const messages = Effect.fn("StoredRun.messages")(function* (folder: string, history: History) {
  const path = yield* Path.Path
  return yield* JournalFile.load(path.join(folder, "messages.jsonl")).pipe(
    Effect.catch(() => MaelstromJournal.load(folder, history)),
    Effect.option
  )
})

const historyFile = /^history\.(jsonl|edn)(\.gz|\.zst)?$/

/** Whether a file of this name is in the folder of a run, which then provides the settings. */
const isPartOfRun = (name: string): boolean =>
  historyFile.test(name) ||
  /^(history\.txt|results\.(json|edn)|messages\.(jsonl(\.zst)?|svg)|jepsen\.log|test\.jepsen)$/.test(name)

/** The history in a folder. `run` is the path that was given: the folder itself, or a file in it. */
const historyIn = Effect.fnUntraced(function* (folder: string, run: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const names = yield* fileSystem.readDirectory(folder).pipe(Effect.mapError(CannotRun.because))
  // Prefers our format if both exist.
  const found = names.filter((name) => historyFile.test(name)).toSorted(Order.flip(Order.String))[0]
  if (found === undefined) {
    const hint = names.includes("latest") ? `; the last run is ${path.join(folder, "latest")}` : ""
    const expected = "expected a history.jsonl or history.edn"
    return yield* cannotRun(
      folder === run
        ? `${run} is not the folder of a run: ${expected} in it${hint}`
        : `${run} is not a history: ${expected} beside it`
    )
  }
  return path.join(folder, found)
})

/**
 * The report in the `results.json` of a folder. None if the file does not exist, or another program wrote it. Fails
 * with `CannotRun` if a newer release wrote it.
 */
export const report = Effect.fn("StoredRun.report")(function* (folder: string) {
  const file = (yield* Path.Path).join(folder, "results.json")
  const text = yield* textOf(file)
  return Option.isNone(text)
    ? Option.none()
    : yield* Effect.catchTag(Effect.asSome(parse(file, text.value)), "SchemaError", () => Effect.succeedNone)
})

/** Parses the report in a file. Fails with `CannotRun` if a newer release wrote it, or a test of `glomers/vitest`. */
export const parse = (
  file: string,
  text: string
): Effect.Effect<TestReport.TestReport, CannotRun | Schema.SchemaError> => {
  const problem = Option.match(decodeTest(text), {
    onNone: () => StoredFormat.refusalOfText(TestReport.format, text),
    onSome: ({ test }) => `it belongs to the test "${test}", which only Vitest can run and check`
  })
  return problem === undefined ? decode(text) : Effect.fail(cannotRun(`${file}: ${problem}`))
}

const decode = Schema.decodeEffect(TestReport.Line)
const decodeTest = Schema.decodeOption(Schema.fromJsonString(Schema.Struct({ test: Schema.String })))

/** Whether the `results.json` in a folder is ours or invalid JSON, and holds no report. */
const isDamaged = Effect.fnUntraced(function* (folder: string) {
  const text = yield* textOf(`${folder}/results.json`)
  const json = Option.map(text, (text) => Result.try((): unknown => JSON.parse(text)))
  return Option.exists(json, (json) => Result.isFailure(json) || Option.isSome(StoredFormat.of(json.success)))
})

const settings = Effect.fnUntraced(function* (
  folder: string
): Effect.fn.Return<Settings, CannotRun, Command.Environment> {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const named = Option.flatMapNullishOr(yield* report(folder), ofReport)
  if (Option.isSome(named)) {
    return named.value
  }
  const log = path.join(folder, "jepsen.log")
  const words = yield* commandLine(log)
  if (Option.isSome(words)) {
    return yield* fromFlags(log, words.value)
  }
  const names = yield* fileSystem.readDirectory(folder).pipe(Effect.orElseSucceed(() => []))
  // The results were made with certain flags, so judging them with the defaults needs a warning.
  const hasResults = names.some((name) => name === "results.json" || name === "results.edn")
  // `latest` is a link.
  const real = yield* fileSystem.realPath(folder).pipe(Effect.orElseSucceed(() => folder))
  const name = path.basename(path.dirname(real))
  return {
    ...noSettings,
    workload: workloadNames.find((known) => known === name),
    ...(hasResults && { assumed: "default" }),
    ...((yield* isDamaged(folder)) && { lacking: "has a damaged results.json, which named its workload and its flags" })
  }
})

/** The settings in a report. If it has no options, the official settings of its challenge, or undefined. */
const ofReport = ({ challenge, options, strict, workload }: TestReport.TestReport): Settings | undefined => {
  if (options !== undefined) {
    const flags = { ...Struct.pick(options, historyOptions), concurrency: String(options.concurrency) }
    return { workload, nodeNames: Option.fromUndefinedOr(options.nodeNames), flags, strict }
  }
  const official = challenge === null ? undefined : findChallenge(challenge)
  return (
    official && { ...noSettings, workload, flags: official.flags, strict, assumed: `those of challenge ${challenge}` }
  )
}

/** The parts of the command line in Maelstrom's `jepsen.log` that the list of runs shows. */
export const subject = Effect.fn("JepsenLog.subject")(function* (folder: string) {
  const path = yield* Path.Path
  const words = Option.getOrElse(yield* commandLine(path.join(folder, "jepsen.log")), () => [])
  const given = Arguments.values(words)
  const last = (name: string) => given.get(name)?.at(-1)
  // Set if the nodes were ours, see `glomers maelstrom`.
  const own = Arguments.plainNode(Arguments.operands(words, []).trailing)
  const nodeCount = last("--node-count")
  return {
    challenge: own?.challenge ?? null,
    strategy: own?.strategy ?? null,
    program: own === undefined ? (last("--bin") ?? null) : null,
    nodeCount: nodeCount === undefined ? null : Number(nodeCount),
    nemesis: last("--nemesis")?.split(",") ?? []
  }
})

const commandLine = Effect.fnUntraced(
  function* (file: string) {
    const fileSystem = yield* FileSystem.FileSystem
    const handle = yield* fileSystem.open(file, { flag: "r" })
    const beginning = new TextDecoder().decode(Option.getOrUndefined(yield* handle.readAlloc(lengthOfBeginning)))
    const [, line] = /Command line:\s*\n\s*lein run (?:test|test-all|demo) ([^\n]*)/.exec(beginning) ?? []
    return Option.map(Option.fromUndefinedOr(line), wordsOf)
  },
  Effect.scoped,
  Effect.orElseSucceed(() => Option.none<ReadonlyArray<string>>())
)

/** The command line is at the beginning of the file, before a possibly large number of operations. */
const lengthOfBeginning = 100_000

/** Splits a line at spaces. Jepsen puts words that contain spaces in double quotes. */
const wordsOf = (line: string): ReadonlyArray<string> =>
  [...line.matchAll(/"((?:[^"\\]|\\.)*)"|(\S+)/g)].map(
    ([, quoted, word]) => quoted?.replaceAll(/\\(.)/g, "$1") ?? word!
  )

/** The settings in Maelstrom's command line. Fails with `CannotRun` if a value is not supported. */
const fromFlags = Effect.fnUntraced(function* (file: string, words: ReadonlyArray<string>) {
  const given = Arguments.values(words)
  const all = (...names: ReadonlyArray<string>) => names.flatMap((name) => given.get(name) ?? [])
  // Maelstrom uses the last occurrence of a flag.
  const last = (...names: ReadonlyArray<string>) => all(...names).slice(-1)
  const parameters = { ...checkFlags, ...NodeFlags.nodeFlags }
  const texts = Record.mapEntries(parameters, (_, key) => [nameOf(key), last(`--${nameOf(key)}`)])
  return yield* Effect.gen(function* () {
    const named = { ...texts, node: all("--node", "-n"), "nodes-file": [] }
    const { strict, ...flags } = yield* Flags.parse(parameters, named)
    const names = yield* NodeFlags.names(flags)
    return {
      workload: last("--workload", "-w")[0] ?? defaultOfMaelstrom,
      nodeNames: Option.isNone(names) && Option.isNone(flags.nodeCount) ? Option.some(defaultNodes) : names,
      flags: Record.getSomes<string, unknown>(Struct.pick(flags, historyOptions)),
      strict
    } satisfies Settings
  }).pipe(Effect.mapError(({ message }) => CannotRun.because({ message: `the command line in ${file}: ${message}` })))
})

const defaultNodes = ["n1", "n2", "n3", "n4", "n5"].map((name) => NodeId.make(name))

/** The options on which the verdict about a history depends, besides the names of the nodes. */
export const historyOptions = ["nodeCount", "concurrency", "availability", "consistencyModels"] as const
