/**
 * `glomers test --seeds`: runs a test with many seeds on all cores, and prints a line per run and a summary.
 *
 * Unlike `glomers sweep`, it makes a full report of every run, and can run processes.
 */
import { Array, Clock, Console, Effect, Iterable, Option } from "effect"
import { append, getOrInsert } from "../../data/MultiMap.ts"
import * as EvidenceText from "../../explain/EvidenceText.ts"
import * as FailureText from "../../plan/FailureText.ts"
import * as ReportTable from "../../plan/ReportTable.ts"
import { counted } from "../../plan/Text.ts"
import { type TestPlan, type TestPlans, withSeed } from "../../plan/TestPlan.ts"
import { idle, problemsOf, verdict } from "../../plan/TestReport.ts"
import * as Guide from "../../search/Guide.ts"
import { type Seeds, size } from "../../plan/SeedSet.ts"
import type { Output } from "../output/Output.ts"
import * as RepeatCommand from "../output/RepeatCommand.ts"
import { fromRun, isHopeless, isJudged, isValid, jsonLine, type Outcome, requireValid } from "../../plan/Outcome.ts"
import * as ThreadPool from "../threads/ThreadPool.ts"

/** Runs each plan with all seeds. Fails with `Invalid` if any run is not valid. */
export const runSeeds = Effect.fnUntraced(function* (
  plans: ReadonlyArray<TestPlan>,
  seeds: Seeds,
  output: Output,
  json: boolean
) {
  const beganMillis = yield* Clock.currentTimeMillis
  const done = new Map<string, Array<Outcome>>()
  const all = withSeeds(plans, seeds, (plan) => isHopeless(done.get(subjectOf(plan)) ?? []))
  const { run, size: cores } = yield* ThreadPool.makeFor(all.length)
  const runOne = Effect.fnUntraced(function* (plan: TestPlan) {
    const outcome = yield* fromRun(RepeatCommand.during(run(plan, output), plan, { json }))
    append(done, subjectOf(plan), outcome)
    yield* Console.log(json ? jsonLine(outcome) : describe(outcome, yield* RepeatCommand.command(plan)))
    return outcome
  })
  if (output.reached === true) {
    const guides = new Map<string, Guide.Guide>()
    for (const plans of Iterable.chunksOf(all, runsOfRound)) {
      const runs = plans.map((plan) => {
        const needsLatencies = plan.options.changePoints === undefined
        const guide = getOrInsert(guides, subjectOf(plan), () => Guide.make(String(plan.seed), needsLatencies))
        return { plan, guided: guide.next(plan.options) }
      })
      const outcomes = yield* Effect.forEach(runs, ({ guided, plan }) => runOne({ ...plan, options: guided.options }), {
        concurrency: cores
      })
      for (const [index, outcome] of outcomes.entries()) {
        runs[index]!.guided.learn(isJudged(outcome) ? (outcome.reached ?? []) : [])
      }
    }
  } else {
    const left = all[Symbol.iterator]()
    const work = Effect.gen(function* () {
      for (let next = left.next(); !next.done; next = left.next()) {
        yield* runOne(next.value)
      }
    })
    yield* Effect.all(Array.replicate(work, cores), { concurrency: cores, discard: true })
  }
  const outcomes = [...done.values()].flat()
  if (!json) {
    const seconds = ((yield* Clock.currentTimeMillis) - beganMillis) / 1000
    yield* Console.log(totals(outcomes, seconds))
  }
  for (const [subject, alike] of done) {
    const left = size([seeds]) - alike.length
    if (left > 0) {
      yield* Console.error(
        `glomers: ${subject}: ${alike.length} runs failed alike, so the other ${left} were not tried`
      )
    }
  }
  return yield* requireValid(outcomes)
}, Effect.scoped)

/**
 * How many runs of `--search guided` are independent of each other. Their faults depend on the states that earlier
 * rounds reached. Rounds have a fixed size, so the runs are the same on any number of cores.
 */
const runsOfRound = 16

const subjectOf = ({ challenge, workload }: Pick<TestPlan, "challenge" | "workload">): string => challenge ?? workload

/**
 * Each plan with each seed, generated on demand, as there may be billions. Skips the remaining seeds of a plan once
 * `isGivenUp` returns true for it.
 */
export const withSeeds = (
  plans: ReadonlyArray<TestPlan>,
  seeds: Seeds,
  isGivenUp: (plan: TestPlan) => boolean = () => false
): TestPlans => ({
  length: plans.length * size([seeds]),
  *[Symbol.iterator]() {
    for (const plan of plans) {
      for (let seed = seeds.first; seed <= seeds.last && !isGivenUp(plan); seed++) {
        yield withSeed(plan, seed)
      }
    }
  }
})

/**
 * Describes a run in one line. If it is not valid, the reasons, the folder of the results and the command that repeats
 * it follow.
 */
const describe = (outcome: Outcome, command: string): string => {
  const again = `  again:     ${command}`
  if (!isJudged(outcome)) {
    return [FailureText.failure(outcome), again].join("\n")
  }
  const figures = ReportTable.figures(outcome).map(({ name, text }) => `${name} ${text}`)
  const line = [
    ReportTable.title(outcome),
    verdict(outcome),
    ...figures,
    `${(outcome.wallMillis / 1000).toFixed(2)} s`,
    ...Option.toArray(Option.fromUndefinedOr(idle(outcome)))
  ].join(", ")
  if (outcome.valid) {
    return line
  }
  return [
    line,
    ...problemsOf(outcome).map((problem) => {
      const times = problem.count > 1 ? ` (${problem.count} times)` : ""
      return `  ${problem.name}${times}: ${EvidenceText.sentence(problem)}${EvidenceText.background(problem)}`
    }),
    ...(outcome.stored === undefined ? [] : [`  all of it: ${outcome.stored}`]),
    again
  ].join("\n")
}

/** The number of valid runs and the range of each figure, by challenge, and a last line for all runs. */
const totals = (outcomes: ReadonlyArray<Outcome>, seconds: number): string => {
  const groups = Map.groupBy(outcomes, subjectOf)
  const judged = outcomes.filter(isJudged)
  const failed = outcomes.length - judged.length
  const unknown = judged.filter((report) => verdict(report) === "unknown").length
  return [
    ...[...groups].map(([subject, alike]) => [`${subject}: ${countLine(alike)}`, ...ranges(alike)].join(", ")),
    [
      `in all: ${countLine(outcomes)}`,
      `${judged.length - validCount(outcomes) - unknown} not valid`,
      ...(unknown > 0 ? [`${unknown} unknown`] : []),
      ...(failed > 0 ? [`${failed} could not run`] : []),
      `${seconds.toFixed(1)} s`
    ].join(", "),
    ...[...Map.groupBy(judged, subjectOf)].map(
      ([subject, alike]) => `${groups.size > 1 ? `${subject}: ` : ""}${certainty(validCount(alike), alike.length)}`
    ),
    ...(judged.some(({ options }) => options?.changePoints !== undefined) ? [priorities] : [])
  ].join("\n")
}

/** The confidence from valid runs: `n` runs miss a bug that shows in a share `p` with probability `(1 - p) ** n`. */
export const certainty = (valid: number, runs: number): string => {
  const needed = Math.max(1, Math.ceil(Math.log(0.01) / Math.log(valid / runs)))
  return valid === runs
    ? `With 99 % confidence, any remaining bug shows in less than ${(100 * (1 - 0.01 ** (1 / valid))).toPrecision(2)} % of runs.`
    : `After a fix, ${counted(needed, "passing seed")} in a row will confirm it with 99 % confidence.`
}

/** Explains why runs under `--search pct` have no latencies in their figures. */
export const priorities =
  "These runs had no latencies, only a random order of messages. For latencies, use --search random."

const validCount = (outcomes: ReadonlyArray<Outcome>): number => outcomes.filter(isValid).length

const countLine = (outcomes: ReadonlyArray<Outcome>): string => `${validCount(outcomes)} of ${outcomes.length} valid`

const ranges = (outcomes: ReadonlyArray<Outcome>): ReadonlyArray<string> =>
  [...Map.groupBy(outcomes.filter(isJudged).flatMap(ReportTable.figures), ({ name }) => name)].map(([name, alike]) => {
    const values = alike.map(({ value }) => value)
    return `${name} ${ReportTable.number(Math.min(...values))} to ${ReportTable.number(Math.max(...values))}`
  })
