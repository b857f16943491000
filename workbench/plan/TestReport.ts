/**
 * The report of one run: what was run, the verdict, the figures and the evidence; or the failure of a node that left
 * the run without a verdict.
 */
import { Predicate, Runtime, Schema, SchemaGetter } from "effect"
import type { StoredFormat } from "../../src/services/storage/StoredFormat.ts"
import * as Finding from "../checkers/findings/Finding.ts"
import { versioned } from "../data/versioned.ts"
import { Evidence } from "../explain/Evidence.ts"
import { fromText } from "../data/ExactNumber.ts"
import { MissedRaces } from "../world/hosts/MissedRaces.ts"
import { lastLines, type NodeFailed } from "../world/hosts/NodeFailed.ts"
import {
  figures,
  LimitResult,
  type Limits,
  limitsOf,
  resultsOf,
  type RunResults,
  Size,
  withinLimits
} from "../run/Figures.ts"
import { TestOptions } from "../run/TestOptions.ts"
import { WorkloadName, workloadNames } from "../workloads/Workloads.ts"
import { Nodes, seedOf, strategyOf, subject, type TestPlan, WorkingFolder } from "./TestPlan.ts"
import { counted } from "./Text.ts"
import { Build, build } from "./Version.ts"
import { Results } from "../checkers/Composite.ts"
import type * as JepsenKeys from "../record/JepsenKeys.ts"
import type { AnyWorkload } from "../workloads/Workload.ts"

/**
 * The smallest run that was found to fail in the same way as another run.
 *
 * - `name`: the anomaly that both runs have.
 * - `tried`: how many runs the search tried.
 * - `isMinimal`: whether nothing more can be left out; false if the search ran out of time.
 * - `fails`: how often it failed when repeated; present if the same test does not always run the same way.
 * - `steps`: its operations and faults, in words and in order.
 * - `evidence`: its proof of the anomaly, with its steps; absent in some runs of format 2 or earlier.
 */
export const SmallestRun = Schema.Struct({
  name: Schema.String,
  ...Size.fields,
  tried: Schema.Int,
  isMinimal: Schema.Boolean,
  fails: Schema.optionalKey(Schema.Struct({ times: Schema.Int, of: Schema.Int })),
  steps: Schema.Array(Schema.String),
  evidence: Schema.optionalKey(Evidence)
})
export interface SmallestRun extends Schema.Schema.Type<typeof SmallestRun> {}

/** The folder of the smallest run, inside the folder of the original run. */
export const smallestFolder = "smallest"

/** The size of a run in words, as in "2 nodes, 1 operation and no faults". */
export const sizeInWords = ({ faults, nodes, operations }: Size): string =>
  `${counted(nodes, "node")}, ${counted(operations, "operation")} and ${counted(faults, "fault")}`

/** How often the smallest run fails, as in "it fails 9 of 10 times"; `undefined` if it always does. */
export const failureRate = ({ fails }: SmallestRun): string | undefined =>
  fails === undefined ? undefined : `it fails ${fails.times} of ${fails.of} times`

const schemaOf = <Name extends string>(workload: Name, results: JepsenKeys.Results<RunResults>) =>
  Schema.Struct({
    /** The challenge's id; null for a workload that was run without a challenge. */
    challenge: Schema.NullOr(Schema.String),
    workload: Schema.Literal(workload),
    /** The strategy of our own nodes; null for another program. */
    strategy: Schema.NullOr(Schema.String),
    /** The seed of the options. Null for a saved history, and for a seed of a library that is no whole number. */
    seed: Schema.NullOr(Schema.Int),
    valid: Schema.Boolean,
    /** How long the run took in real time, in milliseconds. */
    wallMillis: Schema.Number,
    results,
    limits: Schema.Array(LimitResult),
    strict: Schema.Boolean,
    /** Findings that make the run invalid only if `strict`. */
    warnings: Schema.Array(Evidence),
    /** Why the run is invalid. */
    anomalies: Schema.Array(Evidence),
    /** The messages behind a missed limit: a breakdown if there were too many, or else the route of a slow value. */
    traffic: Schema.optionalKey(Evidence),
    /** The smallest run that fails in the same way, stored in `smallestFolder`; absent if none was searched for. */
    smallest: Schema.optionalKey(SmallestRun),
    /** Faults and interventions that had no effect; absent for a saved history and for Maelstrom's runs. */
    idleFaults: Schema.optionalKey(Schema.Array(Schema.String)),
    /** Sentences about the run that do not change its verdict; absent if there are none. */
    remarks: Schema.optionalKey(Schema.Array(Schema.String)),
    /** States that nodes reached, for a guided search, see `search/Guide`; absent in other runs. */
    reached: Schema.optionalKey(Schema.Array(Schema.Int)),
    /** How long nodes were left alone before the final operations, in milliseconds; absent without final operations. */
    recoveryMillis: Schema.optionalKey(Schema.Number),
    /** The nodes and options of the run; absent for a saved history and for Maelstrom's runs. */
    nodes: Schema.optionalKey(Nodes),
    options: Schema.optionalKey(TestOptions),
    /** Only in the stored run of a program, from version 8 on. */
    workingFolder: Schema.optionalKey(WorkingFolder),
    /** The version of glomers that ran and judged the test. */
    ...Build.fields,
    /** The races that the host cannot find in this program. It is not stored. */
    missedRaces: Schema.optionalKey(MissedRaces),
    /** True if `missedRaces` is `threads`. */
    hasThreads: Schema.optionalKey(Schema.Boolean),
    /** The folder in which the run is stored. */
    stored: Schema.optionalKey(Schema.String)
  })

/**
 * A run and its verdict. Its encoded form is what `results.json` holds and what `--json` prints, one line for each run,
 * with the results under Maelstrom's keys. It holds everything needed to run the same test again, see {@link planOf}.
 */
export const TestReport = Schema.Union(workloadNames.map((name) => schemaOf(name, resultsOf(name))))
export type TestReport = typeof TestReport.Type

/** A report of any workload, also of a workload that a library defines. */
export type ReportOf<Name extends string> = Omit<TestReport, "workload"> & { readonly workload: Name }

/** What was tested. */
interface Subject<Name extends string> extends Pick<TestReport, "challenge" | "seed" | "strategy" | "strict"> {
  readonly workload: Name
}

/** The judge's result and its evidence, see `judgeWithEvidence`. */
interface Judgement extends Pick<TestReport, "anomalies" | "remarks" | "traffic" | "warnings"> {
  readonly result: Pick<TestReport, "limits" | "results" | "valid">
}

/** The report of a judged run, by this build. `wallMillis` is how long the run took. */
export const make = <Name extends string>(
  { challenge, seed, strategy, strict, workload }: Subject<Name>,
  { anomalies, remarks = [], result: { limits, results, valid }, traffic, warnings }: Judgement,
  wallMillis = 0
): ReportOf<Name> => ({
  challenge,
  workload,
  strategy,
  seed,
  valid,
  wallMillis,
  results,
  limits,
  strict,
  warnings,
  anomalies,
  ...(traffic !== undefined && { traffic }),
  ...(remarks.length > 0 && { remarks }),
  ...build
})

/** Whether the results were stored before the run was judged. The judge always counts the operations in `stats`. */
export const isUnjudged = ({ stats, validity }: Pick<RunResults, "stats" | "validity">): boolean =>
  validity === "unknown" && stats === undefined

/** A report that was judged without limits, judged with these limits. */
export const withLimits = (report: TestReport, limits: Partial<Limits>): TestReport => ({
  ...report,
  ...withinLimits(report.valid, limits, figures(report.workload, report.results))
})

/** The seed of a report, from the seed of its options. */
export const seedFrom = (text: string): number | null =>
  Number.isSafeInteger(Number(text)) && String(Number(text)) === text ? Number(text) : null

/** The format of `results.json`, and of the files beside it. No anomaly of version 6 or earlier `isOverlooked`. */
export const format: StoredFormat = { name: "run", version: 8, since: "0.14.0" }

/**
 * Reports without a format may have other names for warnings and anomalies, and lack build, nodes and options.
 * Reports of its `it.simulate` lack the build.
 */
const upgrade = (stored: unknown): unknown => {
  if (!Predicate.isObject(stored)) {
    return stored
  }
  const { evidence, findings, ...report } = { evidence: undefined, findings: undefined, ...stored }
  return { version: "0.1.0", ...(evidence !== undefined && { anomalies: evidence, warnings: findings }), ...report }
}

/**
 * The seed of a run is that of its options, and `seed` repeats it as a number. In some smallest runs of version 2, the
 * two differ.
 */
const withSeedOfOptions = (json: unknown): unknown =>
  Predicate.hasProperty(json, "options") && Predicate.hasProperty(json.options, "seed")
    ? { ...json, seed: seedFrom(String(json.options.seed)) }
    : json

const storedForm = <A, I extends object>(schema: Schema.Codec<A, I>): Schema.Codec<A, I> => {
  const derived = SchemaGetter.transform(withSeedOfOptions)
  const json = Schema.Unknown.pipe(
    Schema.decodeTo(schema as Schema.Codec<A, unknown>, { decode: derived, encode: derived })
  )
  return versioned(format, json as Schema.Codec<A, I>, upgrade)
}

const Stored = storedForm(TestReport)

/** The report as JSON data, except for numbers that only text can represent exactly, see `ExactNumber`. */
export const toJson = Schema.encodeSync(Stored)

/** Like {@link toJson}, for a report of any workload. */
export const toJsonOf = ({ name, results }: AnyWorkload, report: ReportOf<string>): object =>
  Schema.encodeSync(storedForm(schemaOf(name, Results(results))))(report)

/** The report as one line of JSON. */
export const Line = fromText(Stored)

export const encode = Schema.encodeSync(Line)

/** A line of JSON beside those of reports: what was run, if that is known, and `error` in place of the results. */
export const lineWithoutVerdict = (
  error: string,
  { challenge, log, seed, stored, strategy, workload }: Unjudged = {}
): string => JSON.stringify({ challenge, workload, strategy, seed, valid: null, error, log, stored })

interface Unjudged extends Partial<Pick<TestReport, "challenge" | "seed" | "strategy" | "workload">> {
  readonly log?: ReadonlyArray<string>
  readonly stored?: string | undefined
}

/** The plan from which the test can be run again; `undefined` if glomers did not run it. */
export const planOf = (report: TestReport): TestPlan | undefined => {
  const { challenge, limits, nodes, options, seed, strict, workload } = report
  return nodes === undefined || options === undefined || seed === null
    ? undefined
    : { challenge, workload, nodes, options, limits: limitsOf(limits) ?? null, strict }
}

/** Names the faults of a run that had no effect; `undefined` if there were none. */
export const idle = ({ idleFaults = [] }: TestReport): string | undefined =>
  idleFaults.length === 0 ? undefined : `${idleFaults.join(", ")} had no effect`

/** The problems that make a run invalid: its anomalies, and with `strict` its warnings too. */
export const problemsOf = <A>(found: {
  readonly anomalies: ReadonlyArray<A>
  readonly strict?: boolean | undefined
  readonly warnings: ReadonlyArray<A>
}): ReadonlyArray<A> => (found.strict === true ? [...found.anomalies, ...found.warnings] : found.anomalies)

/**
 * The first problem that the operations of an invalid run show. An untested property counts only if there is no other
 * problem. Smaller runs and replays are compared by it.
 */
export const mainProblem = ({ anomalies, results, strict, valid, warnings }: TestReport): Evidence | undefined => {
  // A run that tested nothing would only shrink to a run that tests even less.
  const proved = results.validity === "unknown" ? anomalies.filter(({ isOverlooked }) => isOverlooked) : anomalies
  const problems = problemsOf({ strict, warnings, anomalies: proved })
  return valid ? undefined : Finding.byWeight(problems)[0]
}

export type VerdictWord = "valid" | "over limit" | "unknown" | "invalid" | "no verdict"

interface Judged extends Pick<TestReport, "limits" | "results" | "valid"> {
  readonly strict?: boolean
  readonly anomalies?: ReadonlyArray<Pick<Evidence, "isOverlooked" | "name">>
  readonly warnings?: ReadonlyArray<{ readonly name: string }>
}

/**
 * The verdict in a word. It is also unknown if a strict judge only found something `undecided`, and invalid if this
 * judge found a bug where Maelstrom's checker has no verdict. A run that ended with {@link RunFailed} has no verdict.
 */
export const verdict = (report: Judged): VerdictWord => {
  const { anomalies = [], limits, results, strict = false, valid, warnings = [] } = report
  if (valid) {
    return "valid"
  }
  if (anomalies.some(({ name }) => name === "node-failed")) {
    return "no verdict"
  }
  if (anomalies.some(({ isOverlooked }) => isOverlooked)) {
    return "invalid"
  }
  if (results.validity === "unknown") {
    return strict && warnings.some(({ name }) => !untested.has(name)) ? "invalid" : "unknown"
  }
  if (results.validity && limits.some(({ ok }) => !ok)) {
    return "over limit"
  }
  const isUndecided = results.validity && warnings.length > 0 && warnings.every(({ name }) => name === "undecided")
  return isUndecided ? "unknown" : "invalid"
}

/** The warnings that report an untested property. */
export const untested: ReadonlySet<string> = new Set(["undecided", "no-operations", "unanswered-final-read"])

/**
 * A run without a verdict: the node `node` did not start, ended, or broke the protocol.
 *
 * `problem` completes a sentence that begins with the node's name; `log` holds the last lines that the node logged. The
 * error concerns a single run: other runs of the same program may still reach a verdict.
 */
export class RunFailed extends Schema.TaggedError<RunFailed>()("RunFailed", {
  challenge: Schema.NullOr(Schema.String),
  workload: WorkloadName,
  strategy: Schema.NullOr(Schema.String),
  seed: Schema.Int,
  node: Schema.String,
  problem: Schema.String,
  log: Schema.Array(Schema.String),
  /** Whether the node blocked its thread. Finding that out takes many seconds, so no further run is tried. */
  isBlocking: Schema.optionalKey(Schema.Boolean),
  /** The folder of the run up to the failure, the lines that show its last steps, and those about reported races. */
  remains: Schema.optionalKey(
    Schema.Struct({ stored: Schema.String, steps: Schema.Array(Schema.String), races: Schema.Array(Schema.String) })
  )
}) {
  /** The command line's exit code for a command that cannot run. */
  override readonly [Runtime.errorExitCode] = 2
  override readonly message = `${this.node} ${this.problem}`

  /** The failure of a planned run, derived from its node's failure. */
  static readonly because = (
    plan: TestPlan,
    { log, node, text: problem }: NodeFailed,
    isBlocking = false,
    remains?: RunFailed["remains"]
  ): RunFailed => {
    const { challenge, nodes, workload } = plan
    const run = { challenge, workload, strategy: strategyOf(nodes), seed: seedOf(plan) }
    return new RunFailed({ ...run, node, problem, log, ...(isBlocking && { isBlocking }), ...(remains && { remains }) })
  }

  /** The failure with what was run and the last lines of the log, for a command that has no other result to print. */
  get description(): string {
    const { remains } = this
    const run = remains === undefined ? [] : ["", ...remains.steps, `The run and its logs are in ${remains.stored}`]
    return [`${subject(this)}, seed ${this.seed}: ${this.message}`, ...this.logLines, ...run].join("\n")
  }

  /** The failure as a line of JSON. */
  get line(): string {
    return lineWithoutVerdict(this.message, { ...this, stored: this.remains?.stored })
  }

  /** The last lines that the node logged, under a heading, the reported races, and how to find the line of a crash. */
  get logLines(): ReadonlyArray<string> {
    const races = this.remains?.races ?? []
    const isRace = races.length === 0 && this.log.some((line) => line.includes("fatal error: concurrent map "))
    const isBadAccess = /^was ended by SIG(SEGV|BUS)\b/.test(this.problem)
    return [
      ...lastLines(this.log),
      ...races,
      ...(isRace ? [toRaceDetector] : []),
      ...(isBadAccess ? [toSanitizer] : [])
    ]
  }
}

const toRaceDetector = "This is a data race. To see both of its lines, build with go build -race, and repeat the test."
const toSanitizer =
  "To see the line of a program in C or C++, build it with -g -fsanitize=address, and repeat the test."
