/**
 * The stored runs: their list, and the details of a run. Each run is read once after it has a verdict,
 * since it no longer changes.
 */
import { Cache, Duration, Effect, Exit, FileSystem, Option, Order, Path, Schema, Struct } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { challenges } from "../../../../src/challenges/registry.ts"
import { entryOf, toArguments } from "../../../plan/Scenario.ts"
import * as KeyFigures from "../../../pages/data/KeyFigures.ts"
import * as ReportPage from "../../../pages/data/ReportPage.ts"
import type { Choices, Details, ListedRun, Runs } from "../../../pages/data/ServerApi.ts"
import * as Nemesis from "../../../world/faults/Nemesis.ts"
import { Faults } from "../../../world/network/Fate.ts"
import { scenarioOf } from "../../../plan/ScenarioPlan.ts"
import * as ReportTable from "../../../plan/ReportTable.ts"
import { Nodes } from "../../../plan/TestPlan.ts"
import * as TestReport from "../../../plan/TestReport.ts"
import { workloadProblem } from "../../../plan/TestRequest.ts"
import * as Figures from "../../../run/Figures.ts"
import { workloadNames } from "../../../workloads/Workloads.ts"
import * as StoredRun from "../../../stored-runs/StoredRun.ts"
import * as TextFile from "../../../stored-runs/TextFile.ts"
import * as MaelstromResults from "../../../stored-runs/MaelstromResults.ts"
import * as ProgramFlags from "../../command-flags/ProgramFlags.ts"
import { queriedPath, Refusal, Store } from "./Store.ts"
import { pathInStore } from "../../output/Output.ts"
import * as JepsenLog from "../../../stored-runs/JepsenLog.ts"
import * as RunPage from "../../inspecting/RunPage.ts"

/** Lists the runs of the store, newest first. Unreadable folders are skipped. */
const makeList = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const { root } = yield* Store
  const runs = yield* Cache.makeWith((folder: string) => read(root, folder), {
    capacity: Number.POSITIVE_INFINITY,
    timeToLive: (exit) =>
      Exit.isSuccess(exit) && exit.value !== undefined && exit.value.verdict !== "no verdict" ? Duration.infinity : 0
  })

  const runsIn = Effect.fnUntraced(function* (
    folder: string,
    depth: number
  ): Effect.fn.Return<ReadonlyArray<ListedRun>> {
    const run = yield* Cache.get(runs, folder)
    if (run !== undefined) {
      return [run]
    }
    // Skips links: `latest` is one, and others may lead out of the store.
    const entries = yield* Effect.orElseSucceed(fileSystem.readDirectoryEntries(folder), () => [])
    const folders = depth === 0 ? [] : entries.filter(({ type }) => type === "Directory")
    const found = yield* Effect.forEach(folders, ({ name }) => runsIn(path.join(folder, name), depth - 1), {
      concurrency: 16
    })
    return found.flat()
  })

  const all = Effect.map(runsIn(root, depth), (runs) => runs.toSorted(newestFirst))
  // Reads ahead of the first request, as thousands of runs take a second or two.
  yield* Effect.forkScoped(all)
  return all
})

/** The maximum depth of runs in the store. Maelstrom's are two levels deep. */
const depth = 4

const newestFirst = Order.combine(
  Order.flip(Order.mapInput(Order.Number, ({ began }: ListedRun) => began ?? 0)),
  Order.mapInput(Order.String, ({ path }: ListedRun) => path)
)

/**
 * Reads a run's summary for the list from its `results.json`, or Maelstrom's `results.edn`. The run has no verdict if
 * there is neither; the result is `undefined` if the folder does not contain a run.
 *
 * Decodes only the parts of the report that are needed, and does not keep numbers exact: for thousands of runs that
 * would take seconds.
 */
export const read = Effect.fnUntraced(function* (
  root: string,
  folder: string
): Effect.fn.Return<ListedRun | undefined, never, FileSystem.FileSystem | Path.Path> {
  const fileSystem = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const workload = workloadNames.find((name) => name === path.basename(path.dirname(folder))) ?? null
  const unjudged: ListedRun = {
    path: pathInStore(root, folder),
    began: beganOf(path.basename(folder)),
    verdict: "no verdict",
    workload,
    challenge: null,
    strategy: null,
    program: null,
    seed: null,
    nodeCount: null,
    nemesis: [],
    found: [],
    figures: []
  }
  const own = Option.flatMap(
    yield* Effect.option(TextFile.read(`${folder}/results.json`)),
    Schema.decodeOption(Summary)
  )
  if (Option.isSome(own)) {
    const { anomalies = [], limits = [], nodes, options, results, valid, warnings = [], workload } = own.value
    const known = workloadNames.find((name) => name === workload)
    const measured = known && results && { workload: known, results: MaelstromResults.results(known, results), limits }
    const named: ListedRun = {
      ...unjudged,
      ...Struct.pick(own.value, ["workload", "challenge", "strategy", "seed"]),
      program: nodes !== undefined && "bin" in nodes ? nodes.bin : null,
      nodeCount: options?.nodeCount ?? null,
      nemesis: options === undefined ? [] : ReportPage.faultNames(options)
    }
    if (measured && TestReport.isUnjudged(measured.results)) {
      return named
    }
    const found = [...new Set([...anomalies, ...warnings].map(({ name }) => name))]
    return {
      ...named,
      found,
      verdict: measured ? TestReport.verdict({ ...own.value, ...measured }) : valid ? "valid" : "invalid",
      figures: measured ? figures({ ...measured, anomalies, warnings }, named) : []
    }
  }
  const names = yield* Effect.orElseSucceed(fileSystem.readDirectory(folder), () => [])
  if (!StoredRun.isRun(names)) {
    return undefined
  }
  const ofMaelstrom = { ...unjudged, ...(yield* JepsenLog.subject(folder)) }
  const written = yield* MaelstromResults.load(folder)
  if (Option.isNone(written) || workload === null) {
    return Option.isNone(written) ? ofMaelstrom : { ...ofMaelstrom, verdict: MaelstromResults.verdict(written.value) }
  }
  const results = MaelstromResults.results(workload, written.value)
  const { limits: official } = yield* JepsenLog.limits(folder, workload)
  const { limits, valid } = Figures.withinLimits(
    results.validity === true,
    official,
    Figures.figures(workload, results)
  )
  return {
    ...ofMaelstrom,
    verdict: TestReport.verdict({ limits, results, valid }),
    figures: figures({ workload, results, limits, anomalies: [], warnings: [] }, ofMaelstrom)
  }
})

/** The figures that the report of a run shows too. */
const figures = (report: Parameters<typeof ReportTable.figures>[0], { nodeCount }: ListedRun) =>
  KeyFigures.meaningful(ReportTable.figures(report), nodeCount).map(Struct.pick(["name", "text"]))

/** The names of anomalies. Reports that name no format may have them under other keys. */
const Found = Schema.optionalKey(
  Schema.Array(Schema.Struct({ name: Schema.String, isOverlooked: Schema.optionalKey(Schema.Literal(true)) }))
)

/** Programs that use the workbench as a library have workloads of their own, whose results are unknown here. */
const Summary = Schema.fromJsonString(
  Schema.Struct({
    workload: Schema.String,
    challenge: Schema.NullOr(Schema.String),
    strategy: Schema.NullOr(Schema.String),
    seed: Schema.NullOr(Schema.Int),
    valid: Schema.Boolean,
    strict: Schema.optionalKey(Schema.Boolean),
    results: Schema.optionalKey(MaelstromResults.Results),
    limits: Schema.optionalKey(Schema.Array(Figures.LimitResult)),
    nodes: Schema.optionalKey(Nodes),
    anomalies: Found,
    warnings: Found,
    options: Schema.optionalKey(
      Schema.Struct({
        nodeCount: Schema.Int,
        nemesis: Schema.Array(Schema.String),
        faults: Schema.optionalKey(Faults),
        interventions: Schema.optionalKey(Schema.Array(Schema.Unknown))
      })
    )
  })
)

/**
 * The time in the name of a run's folder, of ours (`20261217T182403.073Z-seed-0`) or of Jepsen's
 * (`20261217T182403.073+0100`); null for any other name.
 */
const beganOf = (name: string): number | null => {
  const time = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d+)(?:Z|([+-]\d\d)(\d\d))/.exec(name)
  if (time === null) {
    return null
  }
  const [, year, month, day, hour, minute, second, hours = "+00", minutes = "00"] = time
  const millis = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}${hours}:${minutes}`)
  return Number.isNaN(millis) ? null : millis
}

/** The data of a run that the pages show and compare. */
const details = Effect.fn("StoredRuns.details")(function* (root: string, folder: string) {
  const run = yield* read(root, folder)
  if (run === undefined) {
    return yield* Refusal.notFound("run there")
  }
  const report = Option.fromUndefinedOr(yield* reportIn(folder))
  const plan = Option.flatMapNullishOr(report, TestReport.planOf)
  return {
    ...run,
    title: Option.match(report, { onNone: () => run.workload ?? run.path, onSome: ReportTable.title }),
    host: Option.match(plan, { onNone: () => null, onSome: ({ nodes }) => hosts[nodes.kind] }),
    problems: Option.match(report, {
      onNone: () => [],
      onSome: ({ anomalies, warnings }) =>
        [...anomalies, ...warnings].map(({ message, name }) => ({ name, message: `${message}` }))
    }),
    // Pages cannot start a test of a cluster, and the strategy of an old run may be gone.
    arguments:
      Option.isSome(plan) && plan.value.nodes.kind !== "cluster" && workloadProblem(plan.value) === undefined
        ? yield* Effect.match(scenarioOf(plan.value), { onSuccess: toArguments, onFailure: () => null })
        : null,
    programWords: Option.match(plan, { onNone: () => [], onSome: ({ nodes }) => ProgramFlags.wordsOf(nodes) }),
    files: yield* RunPage.names(folder)
  } satisfies Details
})

const hosts = { layer: "simulation", guest: "simulation", process: "processes", cluster: "cluster" } as const

/** The report of a run; undefined for runs of Maelstrom, or of a newer release. */
export const reportIn = (folder: string) =>
  Effect.match(StoredRun.open(folder), { onSuccess: ({ report }) => report, onFailure: () => undefined })

/** `/api/runs`, `/api/run?path=` and `/api/choices`. */
export const api = HttpRouter.use(
  Effect.fnUntraced(function* (router) {
    const { locate, name, root } = yield* Store
    const list = yield* makeList

    const runs = Effect.map(list, (runs) => HttpServerResponse.jsonUnsafe({ store: name, runs } satisfies Runs))
    const run = Effect.gen(function* () {
      return HttpServerResponse.jsonUnsafe(yield* details(root, yield* locate(yield* queriedPath("Which run?"))))
    })
    yield* router.add("GET", "/api/runs", runs)
    yield* router.add("GET", "/api/run", run)
    yield* router.add("GET", "/api/choices", HttpServerResponse.jsonUnsafe(choices))
  })
)

const choices: Choices = { challenges: challenges.map(entryOf), faults: Nemesis.kinds }
