/** Runs and judges a scenario as `glomers test` does, with a visitor's program or with our own nodes. */
import { Duration, Effect, Result, Schema } from "effect"
import { find } from "../../../../src/challenges/registry.ts"
import { type Failed, type Judged, officialTests, type Program, type Test } from "./Answer.ts"
import { commandOf, fileOf } from "./commandOf.ts"
import * as EndlessLoop from "./EndlessLoop.ts"
import { errorsIn } from "./errorsIn.ts"
import { makeWitness, onCatch, Stopped, type WitnessedRecord, withPrinter } from "./Stopped.ts"
import { ownLimitOf, tasks } from "./tasks.ts"
import * as ReportPage from "../../data/ReportPage.ts"
import * as RunData from "../../data/RunData.ts"
import * as Finding from "../../../checkers/findings/Finding.ts"
import * as Spread from "../../../explain/Spread.ts"
import * as Conclusion from "../../data/Conclusion.ts"
import { type CannotRun, cannotRun } from "../../../plan/CannotRun.ts"
import { execute, Programs, reportOf, watched } from "../../../plan/execute.ts"
import { findSmallest, reportOfSmallest } from "../../../search/findSmallest.ts"
import { type Scenario, toArguments, toCommand } from "../../../plan/Scenario.ts"
import { planOf, scenarioOf } from "../../../plan/ScenarioPlan.ts"
import type { TestPlan } from "../../../plan/TestPlan.ts"
import * as TestReport from "../../../plan/TestReport.ts"
import { usualSeed } from "../../../plan/TestRequest.ts"
import { failureOf, tryFuture } from "../../../search/tryFuture.ts"
import * as TurningPoint from "../../../search/TurningPoint.ts"
import * as BrowserScript from "../../../world/guests/BrowserScript.ts"
import type * as Guest from "../../../world/guests/Guest.ts"
import * as Wasi from "../../../world/guests/Wasi.ts"
import type { NodeFailed } from "../../../world/hosts/NodeFailed.ts"
import * as SimulatedTest from "../../../run/SimulatedTest.ts"
import { notStarted, type Progress, type TestRecord } from "../../../run/TestProgram.ts"
import { workloads } from "../../../workloads/Workloads.ts"

/**
 * Stops programs that send several times as many messages as any limit allows. The first messages are free, so that an
 * endless exchange reaches the engine's own limit, and is judged and explained as on the command line.
 */
const calm = ({ messages, seconds }: Progress) =>
  messages <= 60_000 + 10_000 * seconds
    ? Effect.void
    : new Stopped({
        text:
          `Your nodes sent ${messages} messages in less than ${(Math.floor(seconds * 10) + 1) / 10} s. Does a node pass on ` +
          "a message that it has had already? Does every node pass on each message to all others? Are old values sent " +
          "again one by one, and not in one message?",
        log: []
      })

/** Stops runs that need too much memory in a page: reads return everything written so far, so they keep growing. */
const small = ({ messages, operations, seconds }: Progress) =>
  messages <= 400_000 && operations <= 21_000
    ? Effect.void
    : cannotRun(
        `after ${seconds.toFixed(1)} s of its time there were ${operations} operations and ${messages} messages, too ` +
          "many for a page: lower the rate, the time limit or the number of nodes, or run it on the command line"
      )

/** Whether a scenario differs from the official test only in its seed, its judge and the order of its messages. */
const isOfficial = ({ challenge, flags }: Scenario): boolean =>
  Object.entries(flags).every(([name, text]) =>
    name === "time-limit" ? Number(text) === find(challenge)?.flags.timeLimit : /^(seed|strict|search)$/.test(name)
  )

/** Compiles a file that a visitor has chosen, which may be anything. */
const compile = Effect.fnUntraced(function* (wasm: ArrayBuffer) {
  if (!Wasi.isSupported) {
    return yield* cannotRun("This browser cannot suspend WebAssembly. Chrome and Edge can.")
  }
  const module = yield* Effect.tryPromise({
    try: () => WebAssembly.compile(wasm),
    catch: () =>
      cannotRun(
        "This file is not WebAssembly. Go builds it with GOOS=wasip1 GOARCH=wasm go build -o node.wasm ., Rust with " +
          "cargo build --release --target wasm32-wasip1."
      )
  })
  const problem = Wasi.problemOf(module)
  return problem === undefined ? module : yield* cannotRun(`This program ${problem}.`)
})

/**
 * Plans a test, and lets `use` run it with its program. `isSearch`: the test is part of a search for failures. Fails
 * with `Stopped` if the program is at fault, and otherwise with `CannotRun`.
 */
const planned = Effect.fnUntraced(function* <A, Eff extends Effect.Effect<unknown, unknown>>(
  { program, scenario }: Test,
  use: (plan: TestPlan) => Generator<Eff, A, never>,
  isSearch = false
) {
  const guest =
    program &&
    (program.wasm ? Wasi.program(yield* compile(program.wasm)) : BrowserScript.program(program.files, { onCatch }))
  const plan = yield* planOf(scenario, program && nodesOf(program), isSearch)
  const witness = makeWitness()
  const tested = Effect.provideService(
    Effect.gen(() => use(plan)),
    Programs,
    (plan, setting) => witness.run(guest!, (each) => simulate(each, plan, setting))
  )
  const result = yield* Effect.result(tested)
  if (Result.isSuccess(result)) {
    return result.success
  }
  const error = witness.explain(result.failure as CannotRun | NodeFailed | Stopped)
  const isOfScript = error instanceof Stopped && program !== undefined && program.wasm === undefined
  return yield* Effect.fail(isOfScript ? yield* withPrinter(error, guest!, (each) => simulate(each, plan)) : error)
})

const nodesOf = (program: Program) => ({ kind: "guest", bin: fileOf(program), args: [], digest: "" }) as const

const simulate = <E = never>(program: Guest.Program, plan: TestPlan, setting?: SimulatedTest.Controls<E>) =>
  SimulatedTest.run(program, workloads[plan.workload], plan.options, setting)

/** Repeats a test that never ended, and reports the loop in which it is stuck until the worker is stopped. */
export const findLoop = Effect.fn("NodeRun.findLoop")(function* (
  { program, scenario }: Test,
  onLoop: (failure: Failed) => void
) {
  if (program !== undefined && program.wasm === undefined) {
    const plan = yield* planOf(scenario, nodesOf(program))
    const witness = makeWitness()
    const counting = EndlessLoop.program(program.files, (suspect) => onLoop(witness.neverEnded(suspect)), onCatch)
    yield* witness.run(counting, (each) => simulate(each, plan, { guard: calm }))
  }
})

/** Runs and judges a scenario. With the flag `shrink`, it returns the smallest run that fails in the same way. */
export const run = (scenario: Scenario, program?: Program, onProgress?: (progress: Progress | "judging") => void) =>
  planned({ scenario, program }, function* (plan) {
    let last = notStarted
    // A link may carry the official test that its program has failed.
    const isExempt = program !== undefined && isOfficial(scenario)
    const first = yield* execute(plan, {
      guard: Effect.fnUntraced(function* (now) {
        yield* program === undefined ? Effect.void : calm(now)
        yield* isExempt ? Effect.void : small(now)
        last = now
        onProgress?.(now)
      })
    })
    const onTried = (smallest: NonNullable<Progress["smallest"]>) =>
      Effect.sync(() => onProgress?.({ ...last, smallest }))
    const isShrunk = scenario.flags["shrink"] === "true"
    const found = isShrunk ? yield* findSmallest(plan, reportOf(plan, first), first, { onTried }) : undefined
    onProgress?.("judging")
    const shown = { ...plan, options: found?.options ?? plan.options }
    const record = found?.record ?? first
    // A run with chosen operations is short, and is read step by step.
    const seen = shown.options.operations === undefined ? record : yield* watched(shown, record)
    return judgedOf(found ? yield* scenarioOfSmallest(shown, scenario) : scenario, shown, seen)
  })

/** Finds and watches the smallest run that fails as a test does. Undefined if no operations show the failure. */
export const smallest = (test: Test) =>
  planned(test, function* (plan) {
    const first = yield* execute(plan)
    const whole = reportOf(plan, first)
    const found = yield* findSmallest(plan, whole, first)
    if (found === undefined) {
      return undefined
    }
    const shrunk = { ...plan, options: found.options, limits: null }
    const record = yield* watched(shrunk, found.record)
    // The smallest run may have further problems, which the verdict did not name. That verdict began with the root of
    // its problems, such as a malformed reply.
    const { report } = reportOfSmallest(plan, { ...found, record })
    const names = new Set([found.said.name, Finding.first(whole)?.name])
    const isNamed = ({ name }: { readonly name: string }) => names.has(name)
    const told = { ...report, anomalies: report.anomalies.filter(isNamed), warnings: report.warnings.filter(isNamed) }
    return judgedOf(yield* scenarioOfSmallest(shrunk, test.scenario), shrunk, record, told)
  })

/** The scenario of a smallest run. If its operations are too many for a command, the `whole` test stands for it. */
const scenarioOfSmallest = (plan: TestPlan, whole: Scenario) =>
  Effect.map(scenarioOf(plan), (own) => (toCommand(toArguments(own)).length <= maxCommandLength ? own : whole))

/** Every common shell takes a command of this many characters. */
const maxCommandLength = 8000

/** Judges a run, including the limit that the workshop adds to a challenge that has none. */
const judge = (plan: TestPlan, record: TestRecord): TestReport.TestReport => {
  const report = reportOf(plan, record)
  const limit = plan.nodes.kind === "guest" ? tasks[plan.challenge ?? ""]?.mostMessages : undefined
  if (limit === undefined) {
    return report
  }
  const remarks = [...(report.remarks ?? []), ownLimitOf(plan.challenge!)!]
  return TestReport.withLimits({ ...report, remarks }, { serverMessagesPerOperation: limit })
}

const judgedOf = (
  scenario: Scenario,
  plan: TestPlan,
  record: WitnessedRecord,
  report = judge(plan, record),
  pinpoint?: TurningPoint.TurningPoint
): Judged => {
  const setting = { ...record, ...plan.options }
  const again = commandOf(toArguments(scenario), plan.nodes.kind === "guest" ? plan.nodes.bin : undefined)
  const surroundings = { ...ReportPage.example(report, record), again, files: [], ...(pinpoint && { pinpoint }) }
  const data = RunData.make(ReportPage.summary(report, surroundings), setting)
  const logged = Object.values(record.logs).flat().join("\n")
  return {
    scenario,
    data,
    conclusion: Conclusion.make(data),
    knowledge: Spread.of({ ...setting, workload: workloads[plan.workload] }).map(
      ({ had }) => new Map(had.map(([node, since]) => [node, since / 1000]))
    ),
    log: Object.entries(record.logs).flatMap(([node, lines]) => lines.slice(0, 20).map((text) => `${node}: ${text}`)),
    errors: errorsIn(logged),
    caught: record.caught,
    mainMicros: Duration.toMillis(plan.options.timeLimit) * 1000
  }
}

/** Runs the official tests of a challenge, and returns the first run that fails. `onTest` precedes each test. */
export const confirm = Effect.fn("NodeRun.confirm")(function* (
  challenge: string,
  program: Program | undefined,
  onTest: (passed: number, scenario: Scenario) => void = () => {},
  tests = officialTests
) {
  for (const [passed, seed] of (yield* officialSeeds(challenge)).slice(0, tests).entries()) {
    const scenario: Scenario = { challenge, flags: { strict: "true", seed: String(seed) } }
    const test = function* (plan: TestPlan) {
      // As in a search, messages may have random priorities in place of latencies.
      const flags = { ...scenario.flags, ...(plan.options.changePoints !== undefined && { search: "pct" }) }
      onTest(passed, { challenge, flags })
      // Official tests are exempt from the limit of a run's size.
      const record = yield* execute(plan, { guard: calm })
      const report = judge(plan, record)
      return report.valid ? undefined : judgedOf({ challenge, flags }, plan, record, report)
    }
    // The usual seed runs as on the command line, and seed 0 as in a link. Only the others search.
    const failed = yield* planned({ scenario, program }, test, passed > 0 && seed > 0)
    if (failed !== undefined) {
      return failed
    }
  }
  return undefined
})

/** The seeds of the official tests: first the seed that `glomers test` takes, then the others from 0 upwards. */
export const officialSeeds = Effect.fn("NodeRun.officialSeeds")(function* (challenge: string) {
  const usual = usualSeed((yield* planOf({ challenge, flags: {} })).options)
  const all = Array.from({ length: officialTests }, (_, seed) => seed)
  return [...new Set([usual, ...all])].slice(0, officialTests)
})

/** Searches for the moment at which a run went wrong. If there is one, `run` has a strip that opens at that moment. */
export const pinpoint = (test: Test, onFound: (soFar: TurningPoint.TurningPoint) => void) =>
  planned(test, function* (plan) {
    const record = yield* execute(plan)
    const report = reportOf(plan, record)
    const problem = TestReport.mainProblem(report)
    const failure = problem && failureOf(plan, record.history, problem)
    if (failure === undefined) {
      return {}
    }
    const point = yield* TurningPoint.find(
      failure,
      { ...record, ...plan.options },
      (future) => Effect.map(tryFuture(plan, failure, future), ({ fails }) => fails),
      { concurrency: 1, onFound: (point) => Effect.sync(() => onFound(point)) }
    )
    const run =
      point.verdict === "stretch" && judgedOf(test.scenario, plan, yield* watched(plan, record), report, point)
    return { point, ...(run && { run }) }
  })

const decode = Schema.decodeEffect(TestReport.Line)

/** The scenario of a stored run from its `results.json`; fails with `CannotRun` if a browser cannot run it. */
export const ofStored = Effect.fn("NodeRun.ofStored")(function* (text: string) {
  const report = yield* Effect.mapError(decode(text), () => cannotRun("this is no results.json of a run"))
  const plan = TestReport.planOf(report)
  if (plan === undefined || plan.challenge === null || plan.nodes.kind !== "layer") {
    return yield* cannotRun("its nodes are programs, which a browser does not start")
  }
  if (plan.options.schedule !== undefined) {
    const text = "it has an order that was explored; the results.json in its folder smallest has latencies instead"
    return yield* cannotRun(text)
  }
  return yield* scenarioOf(plan)
})
