/** Runs a test with many seeds, on this machine or on workers, and prints a summary. */
import { Clock, Console, Duration, Effect, Option, SubscriptionRef } from "effect"
import { prepareFolder, remark } from "../../output/Output.ts"
import * as ReportTable from "../../../plan/ReportTable.ts"
import { type TestPlan, withSeed } from "../../../plan/TestPlan.ts"
import * as Text from "../../../plan/Text.ts"
import { lock } from "../../../../src/services/storage/lock.ts"
import * as Version from "../../../plan/Version.ts"
import { ignored } from "../../../plan/test-flags/TestFlags.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import * as ProgressLine from "../../output/ProgressLine.ts"
import * as RepeatCommand from "../../output/RepeatCommand.ts"
import { CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import { requireAll } from "../../../plan/RunOutcome.ts"
import * as TestInput from "../../testing/TestInput.ts"
import * as SeedSet from "../../../plan/SeedSet.ts"
import * as SweepRecord from "../../../stored-runs/SweepRecord.ts"
import * as Tally from "../../../search/Tally.ts"
import * as FailureExamples from "./FailureExamples.ts"
import * as Workers from "../../threads/Workers.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"
import { countAll } from "./countAll.ts"

type SweepInput = Input<typeof parameters>

/** Fails with `Invalid` if any run is not valid, and with `CannotRun` if none came to a verdict. */
export const runSweep = Effect.fn("runSweep")(function* (input: SweepInput) {
  if (Option.contains(input.search, "guided")) {
    return yield* cannotRun("--search guided requires glomers test: it learns from earlier runs")
  }
  yield* remark(ignored(input))
  const request = yield* TestInput.request({ ...input, seeds: Option.some(input.seeds), seed: Option.none() })
  if (request.program?.kind === "process") {
    return yield* cannotRun("a sweep requires --simulated or WebAssembly; for processes, use glomers test --seeds")
  }
  if (request.program !== undefined && Option.isSome(input.transport)) {
    return yield* cannotRun("--bin cannot be combined with --transport: workers do not have your program")
  }
  const plans = yield* TestInput.plans(request)
  yield* prepareFolder(input.out)
  // The seeds of a sweep share one stored command line, so they have the same store.
  const sweeps = yield* Effect.forEach(plans, ({ variesKv: _variesKv, ...plan }) => begin(withSeed(plan, 0), input))
  if (input.resume && sweeps.every(({ folder }) => folder === undefined)) {
    return yield* cannotRun(
      `--resume finds no sweep of this command line and build in ${input.out}: leave it out to start a new one`
    )
  }
  const runAll = <R>(workersOf: WorkersOf<R>) => Effect.forEach(sweeps, (sweep) => run(sweep, input, workersOf))
  const records = yield* Option.match(input.transport, {
    onNone: () => runAll(({ plan }) => Workers.threads(plan, input.cores)),
    onSome: (server) => runAll(Workers.remote).pipe(NatsFlags.connected(server, input.login))
  })
  const tally = records.map((record) => record.tally).reduce(Tally.add, Tally.none)
  return yield* requireAll(tally)
}, Effect.scoped)

/** A sweep, with its folder if it is resumed. */
interface Sweep {
  readonly record: SweepRecord.SweepRecord
  readonly folder: string | undefined
}

/** The parts of a program that are not among the arguments of a sweep. */
const programIn = ({ nodes }: TestPlan) => (nodes.kind === "guest" ? [nodes.digest, nodes.args] : [])

/** The interrupted sweep, if it is resumed, or else a new sweep. No other process can continue it meanwhile. */
const begin = Effect.fnUntraced(function* (plan: TestPlan, { out, resume, seeds }: SweepInput) {
  const args = yield* RepeatCommand.argumentsOf(plan)
  const what = JSON.stringify([args, programIn(plan), seeds, Version.name(Version.build)])
  const isWanted = (record: SweepRecord.SweepRecord) =>
    JSON.stringify([record.arguments, programIn(record.plan), record.seeds, Version.name(record)]) === what
  let unreadable: string | undefined
  for (const folder of resume ? yield* SweepRecord.folders(out) : []) {
    const found = yield* SweepRecord.load(folder)
    if (Option.exists(found, isWanted)) {
      yield* SweepRecord.refuseLinks(folder)
      yield* lock(folder)
      // The process that had the lock before may have counted more.
      const record = Option.getOrThrow(yield* SweepRecord.load(folder))
      yield* SweepRecord.forgetUncounted(folder, record)
      return { folder, record } satisfies Sweep
    }
    const problem = Option.isNone(found) ? yield* SweepRecord.problem(folder) : undefined
    unreadable ??= problem && `the record in ${folder} ${problem}`
  }
  if (unreadable !== undefined) {
    return yield* cannotRun(unreadable)
  }
  const record: SweepRecord.SweepRecord = {
    // Unique among all sweeps, and therefore not derived from a seed.
    id: globalThis.crypto.randomUUID(),
    plan,
    arguments: args,
    seeds,
    ...Version.build,
    began: yield* Clock.currentTimeMillis,
    millis: 0,
    sizes: SeedSet.initialSizes(seeds),
    done: [],
    tally: Tally.none,
    shown: {}
  }
  return { folder: undefined, record } satisfies Sweep
}, Effect.mapError(CannotRun.because))

type WorkersOf<R> = (record: SweepRecord.SweepRecord) => Effect.Effect<Workers.Workers, CannotRun, R>

const run = Effect.fnUntraced(
  function* <R>({ folder: begun, record }: Sweep, { json, out, shrink }: SweepInput, workersOf: WorkersOf<R>) {
    if (begun !== undefined && SweepRecord.isComplete(record)) {
      return yield* Effect.as(print(begun, record, json), record)
    }
    const workers = yield* workersOf(record)
    const folder = begun ?? (yield* Effect.tap(SweepRecord.makeFolder(out, record), lock))
    yield* SweepRecord.save(folder, record)
    const examples = yield* FailureExamples.make(record, out, { shrink, isSilent: json })
    const count = (progress: SubscriptionRef.SubscriptionRef<SweepRecord.SweepRecord>) =>
      countAll(folder, record, workers, {
        shown: examples.shown,
        failed: examples.add,
        survived: examples.addSurvived,
        counted: (record) =>
          Tally.isHopeless(record.tally, enoughRuns)
            ? cannotRun(Tally.whyHopeless(record.tally))
            : SubscriptionRef.set(progress, record)
      })
    const title = ReportTable.titleOfPlan(record.plan, null)
    const counted = yield* ProgressLine.showing(title, { initial: record, describe: progress }, count, json).pipe(
      Effect.onInterrupt(() => Console.error("glomers: to continue, repeat the command with --resume"))
    )
    yield* examples.settled(counted)
    const whole = { ...counted, shown: examples.shown() }
    yield* SweepRecord.save(folder, whole)
    yield* workers.finished
    yield* print(folder, whole, json)
    return whole
  },
  Effect.scoped,
  Effect.mapError(CannotRun.because)
)

/** After this many runs without a verdict, more runs would show nothing new. Simulated runs cost little. */
const enoughRuns = 50

const print = (folder: string, record: SweepRecord.SweepRecord, json: boolean) =>
  Console.log(
    json
      ? SweepRecord.encode(record)
      : `${summary(record)}\n\nThe record is in ${folder}, and glomers serve draws it.\n`
  )

/** The progress line: seeds done, rate, time left and failures. */
const progress = ({ done, millis, seeds, tally }: SweepRecord.SweepRecord): string => {
  const [counted, all] = [SeedSet.size(done), SeedSet.size([seeds])]
  const perSecond = (counted * 1000) / Math.max(millis, 1)
  const left = Duration.seconds(Math.ceil((all - counted) / perSecond))
  return [
    `${number(counted)} of ${number(all)} seeds`,
    ...(counted === 0 ? [] : [`${rate(perSecond)}/s`, `${Duration.format(left)} left`]),
    `${number(tally.runs - tally.valid - tally.unknown)} failed`,
    ...ifAny(tally.unknown, "unknown")
  ].join(", ")
}

/** The summary: the number of valid runs, the findings, and the figures of runs with a verdict. */
const summary = ({ millis, plan, tally }: SweepRecord.SweepRecord): string => {
  const { figures, findings, runs, unjudged, unknown, valid } = tally
  const seconds = millis / 1000
  const counts = [
    `${number(valid)} of ${number(runs)} valid`,
    ...ifAny(unknown, "unknown"),
    ...ifAny(unjudged, "without a verdict"),
    `${seconds.toFixed(1)} s`,
    `${rate(runs / seconds)}/s`
  ]
  const found = Object.entries(findings).toSorted(([, left], [, right]) => right.runs - left.runs)
  const findingRows = found.map(([name, { faults, runs: times, seeds }]) => {
    const frequent = Object.entries(faults).toSorted(([, left], [, right]) => right - left)
    const inForce = frequent.map(([fault, times]) => `${fault} ${number(times)}`).join(", ")
    return [name, number(times), Text.percent(times, runs), inForce, seeds.slice(0, 3).join(", ")]
  })
  const figureRows = Object.entries(figures).map(([name, distribution]) => {
    const { maximum, median, minimum, p95, p99 } = Tally.quantiles(distribution)
    return [name, `${minimum}`, `${median}`, `${p95}`, `${p99}`, `${maximum}`]
  })
  return [
    `${ReportTable.titleOfPlan(plan, null)}: ${counts.join(", ")}`,
    ...tableOf(["found", "runs", "share", "faults in force", "seeds such as"], findingRows),
    ...(plan.options.changePoints === undefined ? [] : [Tally.withoutLatencies]),
    ...tableOf(["figure of a run", "least", "median", "95 %", "99 %", "most"], figureRows)
  ].join("\n\n")
}

const ifAny = (runs: number, text: string): ReadonlyArray<string> => (runs === 0 ? [] : [`${number(runs)} ${text}`])

const tableOf: (...table: Parameters<typeof Text.table>) => ReadonlyArray<string> = (header, rows) =>
  rows.length === 0 ? [] : [Text.table(header, rows)]

const number = (value: number): string => value.toLocaleString("en")

const rate = (perSecond: number): string => number(Number(perSecond.toPrecision(3)))
