/** Runs a stored run again, from its `results.json` alone, and prints the result. */
import { Array, Console, Effect, FileSystem, Path } from "effect"
import * as StoredRun from "../../stored-runs/StoredRun.ts"
import * as NatsFlags from "../flags/NatsFlags.ts"
import * as ProgramFlags from "../flags/ProgramFlags.ts"
import { CannotRun, cannotRun, orMissing } from "../../plan/CannotRun.ts"
import * as Version from "../../plan/Version.ts"
import { prepareFolder } from "../output/Output.ts"
import type { Nodes } from "../../plan/TestPlan.ts"
import * as TestReport from "../../plan/TestReport.ts"
import { runAndPrint } from "./runTests.ts"
import type { Input } from "../flags/CommonFlags.ts"
import type { parameters } from "../commands/replay/command.ts"

/** Fails with `Invalid` if the new run is not valid. */
export const replayRun = Effect.fn("replayRun")(function* (
  { json, out, run, login }: Input<typeof parameters>,
  { shrink }: { readonly shrink: boolean } = { shrink: false }
) {
  const stored = yield* read(run)
  const { changes, nodes } = yield* sinceThen(stored)
  yield* Effect.forEach(changes, (change) => Console.error(`${change}: the run may differ.`))
  const plan = { ...stored.plan, nodes }
  if (shrink && plan.nodes.kind === "cluster") {
    return yield* cannotRun("tests of a cluster are not shrunk: see glomers replay")
  }
  yield* prepareFolder(out)
  const output = { directory: out, keep: "all", shrink } as const
  // Runs of processes are not repeatable, so it may take several runs until one fails again.
  const times = shrink && plan.nodes.kind === "process" ? 10 : 1
  const again = runAndPrint(Array.replicate(plan, times), output, { json, untilInvalid: true })
  return yield* plan.nodes.kind === "cluster"
    ? Effect.provide(again, NatsFlags.layer(yield* NatsFlags.read(plan.nodes.server), login))
    : again
})

/** Reads the report of a stored run, and the plan that repeats it. */
export const read = Effect.fn("replayRun.read")(function* (run: string) {
  const fileSystem = yield* FileSystem.FileSystem
  const info = yield* fileSystem.stat(run).pipe(Effect.mapError(orMissing(`${run}: there is no such file or folder`)))
  const file = info.type === "Directory" ? (yield* Path.Path).join(run, "results.json") : run
  const missing = `${file}: there is no such file; expected the folder of one run, such as store/latest`
  const text = yield* fileSystem.readFileString(file).pipe(Effect.mapError(orMissing(missing)))
  const report = yield* Effect.catchTag(StoredRun.parse(file, text), "SchemaError", ({ message }) =>
    Effect.fail(CannotRun.because({ message: `${file} is not a results.json of glomers: ${message}` }))
  )
  const plan = TestReport.planOf(report)
  if (plan === undefined) {
    const { challenge, seed } = report
    return yield* cannotRun(
      challenge === null || seed === null
        ? `${file} does not say what was run: glomers test did not write it`
        : `${file} is from a release that did not store flags: run the test again with glomers test ${challenge}`
    )
  }
  return { file, plan, report }
})

/** The current nodes of a stored run, and notes on the changes that may alter the run. */
export const sinceThen = Effect.fn("replayRun.sinceThen")(function* (stored: Effect.Success<ReturnType<typeof read>>) {
  const { file, plan, report } = stored
  const then = plan.nodes
  const nodes: Nodes = then.kind === "guest" ? yield* ProgramFlags.nodesOf(then.bin, then.args, true) : then
  const [release, current] = [Version.name(report), Version.name(Version.build)]
  return {
    nodes,
    changes: [
      ...(release === current ? [] : [`${file} was written by glomers ${release}, and this is ${current}`]),
      ...(then.kind === "guest" && nodes.kind === "guest" && nodes.digest !== then.digest
        ? [`${then.bin} has changed since ${file} was written`]
        : [])
    ]
  }
})
