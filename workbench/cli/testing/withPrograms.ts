/** Lets plans run programs and clusters: in simulated time, as processes, or on a NATS server. */
import { Effect, FileSystem, Option, type Path } from "effect"
import { ChildProcess, ChildProcessSpawner } from "effect/process"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import { Programs } from "../../plan/execute.ts"
import type { TestPlan } from "../../plan/TestPlan.ts"
import { Nats } from "../../nats/Nats.ts"
import { loadNodes } from "../../run/loadNodes.ts"
import * as ProcessTest from "../../run/ProcessTest.ts"
import * as SimulatedTest from "../../run/SimulatedTest.ts"
import { workloads } from "../../workloads/Workloads.ts"

/** The surroundings of processes. Without `logDirectory`, their stderr is part of the record. */
interface Surroundings extends Pick<ProcessTest.Program, "logDirectory" | "logStderr"> {
  /** Whether each run has a new working directory. */
  readonly isolated?: boolean | undefined
}

const run = Effect.fnUntraced(function* <E>(
  plan: TestPlan,
  setting: SimulatedTest.Controls<E>,
  { isolated = false, ...logs }: Surroundings
) {
  const { nodes, options } = plan
  const workload = workloads[plan.workload]
  if (nodes.kind === "guest") {
    const program = yield* loadNodes({ program: nodes.bin, args: nodes.args }, options)
    const record = yield* SimulatedTest.run(program, workload, options, setting)
    const missedRaces = typeof program === "function" ? program.missedRaces?.() : undefined
    return { ...record, ...(missedRaces && { missedRaces }), ...(missedRaces === "threads" && { hasThreads: true }) }
  }
  if (nodes.kind === "process") {
    const test = ProcessTest.run({ bin: nodes.bin, args: nodes.args, ...logs }, workload, options, setting)
    const record = yield* isolated ? inNewDirectory(test) : test
    return logs.logDirectory === undefined ? record : { ...record, logs: {}, storedLogs: record.logs }
  }
  const nats = yield* Effect.serviceOption(Nats)
  if (nodes.kind !== "cluster" || Option.isNone(nats)) {
    return yield* cannotRun("a test of a cluster needs a NATS server: see glomers test --transport")
  }
  const ClusterTest = yield* Effect.promise(() => import("../../nats/ClusterTest.ts"))
  return yield* ClusterTest.run(plan, nodes, setting).pipe(Effect.provideService(Nats, nats.value))
})

/** Starts all processes of an effect in an empty working directory, which is removed afterwards. */
const inNewDirectory = Effect.fnUntraced(function* <A, E, R>(effect: Effect.Effect<A, E, R>) {
  const directory = yield* Effect.mapError((yield* FileSystem.FileSystem).makeTempDirectoryScoped(), CannotRun.because)
  const { spawn } = yield* ChildProcessSpawner.ChildProcessSpawner
  const spawner = ChildProcessSpawner.make((command) => spawn(ChildProcess.setCwd(command, directory)))
  return yield* Effect.provideService(effect, ChildProcessSpawner.ChildProcessSpawner, spawner)
}, Effect.scoped)

/** Provides `Programs` to an effect that executes plans. */
export const withPrograms: {
  (surroundings: Surroundings): <A, E, R>(effect: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R | Services>
} = (surroundings) => (effect) =>
  Effect.flatMap(Effect.context<Services>(), (context) =>
    Effect.provideService(effect, Programs, (plan, setting) =>
      Effect.provideContext(run(plan, setting, surroundings), context)
    )
  )

type Services = ChildProcessSpawner.ChildProcessSpawner | FileSystem.FileSystem | Path.Path
