/** Lets plans run programs and clusters: in simulated time, as processes, or on a NATS server. */
import { Effect, FileSystem, Option, type Path } from "effect"
import type { ChildProcessSpawner } from "effect/process"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import { Programs } from "../../plan/execute.ts"
import type { TestPlan } from "../../plan/TestPlan.ts"
import { Nats } from "../../nats/Nats.ts"
import { loadNodes } from "../../run/loadNodes.ts"
import * as ProcessTest from "../../run/ProcessTest.ts"
import * as SimulatedTest from "../../run/SimulatedTest.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { Workplace } from "../../world/hosts/Workplace.ts"

/** Without `logDirectory`, the stderr of processes is part of the record. */
type Logs = Pick<ProcessTest.Program, "logDirectory" | "logStderr">

interface Surroundings extends Logs {
  /** Whether each run has a new working directory and a new temporary folder. */
  readonly isolated?: boolean | undefined
}

const run = Effect.fnUntraced(function* <E>(plan: TestPlan, setting: SimulatedTest.Controls<E>, logs: Logs) {
  const { nodes, options } = plan
  const workload = workloads[plan.workload]
  if (nodes.kind === "guest") {
    const program = yield* loadNodes({ program: nodes.bin, args: nodes.args }, options)
    const record = yield* SimulatedTest.run(program, workload, options, setting)
    const missedRaces = typeof program === "function" ? program.missedRaces?.() : undefined
    return { ...record, ...(missedRaces && { missedRaces }), ...(missedRaces === "threads" && { hasThreads: true }) }
  }
  if (nodes.kind === "process") {
    const record = yield* ProcessTest.run({ bin: nodes.bin, args: nodes.args, ...logs }, workload, options, setting)
    return logs.logDirectory === undefined ? record : { ...record, logs: {}, storedLogs: record.logs }
  }
  const nats = yield* Effect.serviceOption(Nats)
  if (nodes.kind !== "cluster" || Option.isNone(nats)) {
    return yield* cannotRun("a test of a cluster needs a NATS server: see glomers test --transport")
  }
  const ClusterTest = yield* Effect.promise(() => import("../../nats/ClusterTest.ts"))
  return yield* ClusterTest.run(plan, nodes, setting).pipe(Effect.provideService(Nats, nats.value))
})

/** Gives the processes of an effect an empty working directory and an empty `TMPDIR`, which are removed afterwards. */
const isolate = Effect.fnUntraced(function* <A, E, R>(effect: Effect.Effect<A, E, R>) {
  const folder = Effect.mapError((yield* FileSystem.FileSystem).makeTempDirectoryScoped(), CannotRun.because)
  const workplace: Workplace = { cwd: yield* folder, env: { TMPDIR: yield* folder }, isIsolated: true }
  return yield* Effect.provideService(effect, Workplace, workplace)
}, Effect.scoped)

/** Provides `Programs` to an effect that executes plans. */
export const withPrograms: {
  (surroundings: Surroundings): <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R | Services>
} =
  ({ isolated = false, ...logs }) =>
  (effect) =>
    Effect.flatMap(Effect.context<Services>(), (context) =>
      Effect.provideService(effect, Programs, (plan, setting) => {
        const test = run(plan, setting, logs)
        const cwd = "bin" in plan.nodes ? plan.nodes.folder : undefined
        const placed = cwd === undefined ? test : Effect.provideService(test, Workplace, { cwd })
        return Effect.provideContext(isolated ? isolate(test) : placed, context)
      })
    )

type Services = ChildProcessSpawner.ChildProcessSpawner | FileSystem.FileSystem | Path.Path
