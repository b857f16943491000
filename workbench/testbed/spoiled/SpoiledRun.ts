/** Takes a node with spoiled messages through all that the workbench does with a run, and looks for internal errors. */
import { Cause, Effect, FileSystem } from "effect"
import { judgeStored } from "../../cli/inspecting/judgeStored.ts"
import * as TestRun from "../../cli/testing/TestRun.ts"
import * as Defects from "../../data/Defects.ts"
import * as Conclusion from "../../pages/data/Conclusion.ts"
import * as PageData from "../../pages/data/PageData.ts"
import * as ProofText from "../../pages/data/ProofText.ts"
import * as ReportPage from "../../pages/data/ReportPage.ts"
import * as RunData from "../../pages/data/RunData.ts"
import * as FailureText from "../../plan/FailureText.ts"
import * as ReportTable from "../../plan/ReportTable.ts"
import * as RunOutcome from "../../plan/RunOutcome.ts"
import type { TestPlan } from "../../plan/TestPlan.ts"
import * as TestReport from "../../plan/TestReport.ts"
import * as Spans from "../../record/Spans.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import * as StoredRun from "../../stored-runs/StoredRun.ts"
import { workloadNames } from "../../workloads/Workloads.ts"
import { CpuTime } from "../../world/time/CpuTime.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Seeds from "../../world/time/Seeds.ts"

/**
 * Runs the test of a seed: it is judged, explained, shrunk, stored in `directory`, and checked again. Returns its
 * verdict, and a line for each internal error.
 */
export const run = Effect.fnUntraced(function* (seed: number, directory: string, mode: Mode = "spoiled") {
  const plan = planOf(seed, mode)
  const defects: Array<string> = []
  const { see } = Defects.observer
  Defects.observer.see = (line) => void defects.push(line)
  const { problems, verdict } = yield* examine(plan, directory).pipe(
    Effect.catchCause((cause) => Effect.succeed({ verdict: "none", problems: [Cause.pretty(cause)] })),
    Effect.ensuring(Effect.sync(() => (Defects.observer.see = see)))
  )
  return { verdict, problems: [...defects, ...problems].map((problem) => `${plan.workload}, seed ${seed}: ${problem}`) }
})

type Mode = "spoiled" | "unspoiled"

/** The seeds take the workloads in turn. */
const planOf = (seed: number, mode: Mode): TestPlan => {
  const random = Seeds.random(String(seed), "plan")
  const pick = <const A>(all: ReadonlyArray<A>): A => all[Draw.integerBelow(random, all.length)]!
  const workload = workloadNames[seed % workloadNames.length]!
  const args = [workload, pick(["leader", "store"]), mode]
  const nodeCount = pick([1, 2, 3])
  const strict = pick([true, false])
  const options = TestOptions.make({
    ...(strict && TestOptions.strictDefaults(nodeCount, false)),
    seed: String(seed),
    nodeCount,
    concurrency: 6,
    // A valid verdict needs a success of every kind of operation.
    rate: mode === "spoiled" ? 5 : 20,
    timeLimit: pick(["2 seconds", "8 seconds"]),
    kv: pick(["maelstrom", "stale"]),
    nemesis: mode === "spoiled" ? pick([[], [], ["partition"], ["crash"]]) : [],
    nemesisInterval: "2 seconds"
  })
  const bin = `${import.meta.dirname}/node.mjs`
  return { challenge: null, workload, nodes: { kind: "guest", bin, args, digest: "" }, options, limits: null, strict }
}

const examine = Effect.fnUntraced(function* (plan: TestPlan, directory: string) {
  const fileSystem = yield* FileSystem.FileSystem
  // Each reading of this clock takes some seconds, so shrinking tries the same few runs on every machine.
  let millis = 0
  const outcome = yield* RunOutcome.fromRun(
    TestRun.run(plan, { directory, keep: "all", shrink: true, reached: true })
  ).pipe(Effect.provideService(CpuTime, () => (millis += 2000)))
  const isJudged = RunOutcome.isJudged(outcome)
  const verdict = isJudged ? TestReport.verdict(outcome) : "node failed"
  const folder = isJudged ? outcome.stored : outcome.remains?.stored
  // A node that fails before the first operation leaves an empty history, which `check` refuses.
  const isEmpty = folder === undefined || Number((yield* fileSystem.stat(`${folder}/history.jsonl`)).size) === 0
  const stored = isEmpty ? undefined : yield* inspect(folder)
  const texts = [
    isJudged ? FailureText.details(outcome) : outcome.description,
    ReportTable.table([outcome]),
    RunOutcome.jsonLine(outcome),
    ...(stored?.texts ?? [])
  ]
  const problems = [
    ...texts.flatMap((text) => rawValueIn(text)),
    ...(isJudged && stored?.verdict !== verdict ? [`the run is ${verdict}, but check says ${stored?.verdict}`] : [])
  ]
  return { verdict, problems }
})

/** A value of JavaScript that JSON does not have, with the text around it. */
const rawValueIn = (text: string): ReadonlyArray<string> => {
  const at = text.search(/undefined|NaN|\[object /)
  return at < 0 ? [] : [text.slice(Math.max(0, at - 100), at + 100)]
}

/** The verdict of `check` about a stored run, and the texts of `check`, of the run's files and of its page. */
const inspect = Effect.fnUntraced(function* (folder: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const { history, messages, options, report } = yield* judgeStored(yield* StoredRun.open(folder))
  const record = { history, journal: (yield* messages) ?? [], originNanos: 0 }
  const summary = ReportPage.summary(report, { ...ReportPage.example({ ...report, options }, record), files: [] })
  const page = PageData.readPage(PageData.writePage(RunData.make(summary, { ...options, ...record })))
  const proofs = [...page.summary.anomalies, ...page.summary.warnings]
  return {
    verdict: TestReport.verdict(report),
    texts: [
      FailureText.details(report),
      TestReport.encode(report),
      yield* fileSystem.readFileString(`${folder}/history.txt`),
      JSON.stringify([page, Conclusion.make(page), Spans.make(record.journal).map(({ problem }) => problem)]),
      ...proofs.flatMap((proof) => [ProofText.sequenceDiagram(proof), ProofText.shivizLog(proof)])
    ]
  }
})
