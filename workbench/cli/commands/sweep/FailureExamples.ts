/**
 * Prints and stores examples of the failures that a sweep finds.
 *
 * Workers only count. While the sweep goes on, the first run of each finding is therefore repeated here, shrunk and
 * stored. A few more are printed with the command that repeats them.
 */
import { Console, Effect, FiberSet, Path, Semaphore } from "effect"
import * as Troubles from "../../../data/Troubles.ts"
import * as FailureText from "../../../plan/FailureText.ts"
import * as ReportTable from "../../../plan/ReportTable.ts"
import { withSeed } from "../../../plan/TestPlan.ts"
import { quoted } from "../../../plan/Text.ts"
import { type Output, pathInStore } from "../../output/Output.ts"
import * as ProgressLine from "../../output/ProgressLine.ts"
import * as RepeatCommand from "../../output/RepeatCommand.ts"
import type { SweepRecord } from "../../../stored-runs/SweepRecord.ts"
import type { Failing, Survived } from "../../../search/Tally.ts"
import * as ThreadPool from "../../threads/ThreadPool.ts"

/** The number of seeds printed for each finding. All seeds are stored in the folder of the sweep. */
const maxPrinted = 10

export const make = Effect.fn("FailureExamples.make")(function* (
  { arguments: args, plan, shown: known }: SweepRecord,
  store: string,
  { isSilent, shrink }: { readonly isSilent: boolean; readonly shrink: boolean }
) {
  const path = yield* Path.Path
  /** The stored run of each finding, as a path in the store; empty until it is stored. */
  const shown = new Map(Object.entries(known))
  const printed = new Map<string, number>()
  const fibers = yield* FiberSet.make()
  const turn = yield* Semaphore.make(1)
  // Started on demand, as most sweeps find no failure.
  const thread = yield* Effect.cached(ThreadPool.make(1))
  const output: Output = { directory: store, keep: "invalid", shrink }
  const print = (text: string) => (isSilent ? Effect.void : Effect.andThen(ProgressLine.clear, Console.log(text)))
  const commandOf = (seed: number) =>
    quoted([...RepeatCommand.program(path, process.cwd()), ...RepeatCommand.commandLine(args, withSeed(plan, seed))])
  const titleOf = (seed: number) => ReportTable.titleOfPlan(plan, seed)

  const runAgain = Effect.fnUntraced(function* (seed: number, findings: ReadonlyArray<string>) {
    const { run } = yield* thread
    const report = yield* run(withSeed(plan, seed), output)
    if (report.stored !== undefined) {
      for (const name of findings) {
        shown.set(name, pathInStore(store, report.stored))
      }
    }
    yield* print(`${FailureText.details(report)}\n  Again: ${commandOf(seed)}\n`)
  })

  const show = Effect.fnUntraced(function* ({ findings, seed, text }: Failing) {
    const fresh = findings.filter((name) => !shown.has(name))
    const isPrinted = findings.some((name) => (printed.get(name) ?? 0) < maxPrinted)
    for (const name of findings) {
      printed.set(name, (printed.get(name) ?? 0) + 1)
    }
    if (fresh.length > 0) {
      for (const name of fresh) {
        shown.set(name, "")
      }
      yield* turn.withPermit(runAgain(seed, fresh)).pipe(
        // No run is stored if a node failed. The message of the error describes the failure.
        Effect.catch((error) => print(`${titleOf(seed)}: ${error.message}\n  Again: ${commandOf(seed)}\n`)),
        FiberSet.run(fibers)
      )
    } else if (isPrinted) {
      const details = (text ?? findings.join(", ")).replaceAll("\n", "\n  ")
      yield* print(`${titleOf(seed)}:\n  ${details}\n  Again: ${commandOf(seed)}\n`)
    }
  })

  const isNew = Troubles.makeIsNew()

  return {
    /** Prints a trouble of a valid run, once for the whole sweep. */
    addSurvived: ({ remark, seed }: Survived) =>
      Effect.suspend(() =>
        isNew(remark) ? print(`${titleOf(seed)}: valid\n  note: ${remark}\n  Again: ${commandOf(seed)}\n`) : Effect.void
      ),
    add: (failing: ReadonlyArray<Failing>) => Effect.forEach(failing, show, { discard: true }),
    /** The stored runs, by finding. */
    shown: () => Object.fromEntries([...shown].filter(([, run]) => run !== "")),
    /** Waits until every finding has its run, including findings from before an interruption. */
    settled: Effect.fnUntraced(function* ({ tally }: SweepRecord) {
      for (const [name, { seeds }] of Object.entries(tally.findings)) {
        yield* shown.has(name) ? Effect.void : show({ seed: seeds[0]!, findings: [name] })
      }
      yield* FiberSet.awaitEmpty(fibers)
    })
  }
})
