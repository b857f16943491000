/** The shell command that repeats a single run, even if it was one of many. */
import { Console, Duration, Effect, FileSystem, Path, Stdio, Struct } from "effect"
import { runner } from "../../plan/PackageManager.ts"
import { toArguments } from "../../plan/Scenario.ts"
import { scenarioOf } from "../../plan/ScenarioPlan.ts"
import { forCluster } from "../../plan/test-flags/TestFlags.ts"
import { isSimulated, subject, type TestPlan } from "../../plan/TestPlan.ts"
import { quoted } from "../../plan/Text.ts"
import { type MissedRaces, reasons } from "../../world/hosts/MissedRaces.ts"
import * as ProgramFlags from "../command-flags/ProgramFlags.ts"
import * as Arguments from "../../plan/test-flags/Arguments.ts"
import * as ProgressLine from "./ProgressLine.ts"

/** The command that runs `plan` again. Commands other than `glomers test` run a single plan, and stay as typed. */
export const command = Effect.fnUntraced(function* (plan: TestPlan) {
  const path = yield* Path.Path
  const typed = yield* Effect.flatMap(Stdio.Stdio, (stdio) => stdio.args)
  if (typed[0] !== "test") {
    return quoted([...program(path, process.cwd()), ...typed])
  }
  const args = [...(yield* argumentsOf(plan)), ...outOf(typed)]
  return quoted([...program(path, process.cwd()), ...commandLine(args, plan)])
})

/** The command that searches for a failure of a plan's nodes, with a strict judge and many seeds. */
export const search = Effect.fnUntraced(function* (plan: TestPlan) {
  const path = yield* Path.Path
  const typed = yield* Effect.flatMap(Stdio.Stdio, (stdio) => stdio.args)
  const args = (yield* argumentsOf(plan)).filter((word) => word !== "--strict")
  // Each run of processes takes its whole time limit.
  const seeds = isSimulated(plan.nodes) ? "1..100" : "1..10"
  const words = ["test", ...args, ...outOf(typed), "--strict", "--seeds", seeds, ...trailing(plan)]
  return quoted([...program(path, process.cwd()), ...words])
})

/** The line that suggests simulated time after a failure of processes; empty unless they can run in lock step. */
export const simulation = Effect.fnUntraced(function* (plan: TestPlan) {
  const { nodes } = plan
  // In the current folder, the arguments of a program from another folder would name other files.
  if (nodes.kind !== "process" || nodes.folder !== undefined || !(yield* ProgramFlags.fitsLockStep(nodes.bin))) {
    return ""
  }
  const path = yield* Path.Path
  const typed = yield* Effect.flatMap(Stdio.Stdio, (stdio) => stdio.args)
  const words = commandLine([...(yield* argumentsOf(plan)), "--simulated", ...outOf(typed)], plan)
  return `In simulated time, failures repeat and are shrunk: ${quoted([...program(path, process.cwd()), ...words])}`
})

/** The lines that say which races a run cannot have found, with the commands that find them. */
export const forRaces = Effect.fnUntraced(function* (plan: TestPlan, missed: MissedRaces) {
  if (missed === "threads" || !("bin" in plan.nodes)) {
    return `${reasons[missed]} Test processes too: ${yield* asProcesses(plan)}`
  }
  const path = yield* Path.Path
  const { dir, name } = path.parse(plan.nodes.bin)
  const built = path.join(dir, `${name}-race`)
  const beside = yield* Effect.orElseSucceed((yield* FileSystem.FileSystem).readDirectory(dir || "."), () => [])
  const build = beside.some((file) => file.endsWith(".go"))
    ? quoted(["go", "build", ...(dir === "" || dir === "." ? [] : ["-C", dir]), "-race", "-o", `${name}-race`, "."])
    : `${quoted(["go", "build", "-race", "-o", path.resolve(built), "."])} # in the folder of its package main`
  // The detector reports only handlers that overlap. That takes frequent requests, and the clients of --strict.
  const nodes = { ...plan.nodes, bin: path.dirname(built) === "." ? `./${built}` : built }
  const { rate, timeLimit } = overlappingLoad({
    ...plan.options,
    timeLimit: Duration.toSeconds(plan.options.timeLimit)
  })
  const options = { ...plan.options, rate, timeLimit: Duration.seconds(timeLimit) }
  const test = yield* asProcesses({ ...plan, nodes, options }, plan.strict ? [] : ["--strict"])
  return [`${reasons[missed]} To find data races:`, `  ${build}`, `  ${test}`].join("\n")
})

/**
 * The rate and the time limit in seconds at which even handlers of a few microseconds overlap. A correct program has to
 * bear that load, so a test whose rate is raised is short, and a large cluster, which sends more messages for each
 * request, gets a lower rate.
 */
export const overlappingLoad = (usual: Readonly<Record<"nodeCount" | "rate" | "timeLimit", number>>) => {
  const rate = Math.min(1000, Math.ceil(5000 / usual.nodeCount))
  return rate > usual.rate ? { rate, timeLimit: Math.min(usual.timeLimit, 5) } : usual
}

const asProcesses = Effect.fnUntraced(function* (plan: TestPlan, more: ReadonlyArray<string> = []) {
  const path = yield* Path.Path
  const typed = yield* Effect.flatMap(Stdio.Stdio, (stdio) => stdio.args)
  // Processes have real clocks and disks, and their messages have no priorities.
  const { changePoints: _priorities, interventions = [], ...rest } = plan.options
  const possible = interventions.filter(({ what }) => !/^(skew|correct|.*-disk)$/.test(what))
  const options = {
    ...rest,
    nemesis: rest.nemesis.filter((kind) => kind !== "clock" && kind !== "disk"),
    ...(possible.length > 0 && { interventions: possible })
  }
  const args = (yield* argumentsOf({ ...plan, options })).filter((word) => word !== "--simulated")
  return quoted([...program(path, process.cwd()), "test", ...args, ...more, ...outOf(typed), ...trailing(plan)])
})

const outOf = (typed: ReadonlyArray<string>): ReadonlyArray<string> =>
  (Arguments.values(typed).get("--out")?.slice(-1) ?? []).flatMap((folder) => ["--out", folder])

/** The arguments of `glomers test` that give a plan, without its seed and the arguments of its program. */
export const argumentsOf = Effect.fnUntraced(function* (plan: TestPlan) {
  const { nodes } = plan
  const { challenge, flags } = yield* scenarioOf(plan)
  const scenario = { challenge, flags: Struct.omit(flags, ["seed"]) }
  return nodes.kind === "cluster"
    ? [...toArguments(forCluster(scenario)), "--transport", nodes.server, "--cluster", nodes.cluster]
    : [...toArguments(scenario), ...("bin" in nodes ? ProgramFlags.flagsOf(nodes) : [])]
})

/** The whole command line for one seed. */
export const commandLine = (args: ReadonlyArray<string>, plan: TestPlan): ReadonlyArray<string> => [
  "test",
  ...args,
  "--seed",
  plan.options.seed,
  ...trailing(plan)
]

const trailing = ({ nodes }: TestPlan): ReadonlyArray<string> =>
  "args" in nodes && nodes.args.length > 0 ? ["--", ...nodes.args] : []

/** The words that start this program from `folder`, in the same way as it was started. */
export const program = (path: Path.Path, folder: string): ReadonlyArray<string> => {
  const entry = process.argv[1] ?? "glomers"
  const tool = runner()
  // pnpm and yarn start the file in the package, whereas npm starts a link to it.
  if (tool !== "npx" && (path.extname(entry) === "" || entry.split(path.sep).includes("node_modules"))) {
    return [tool, "glomers"]
  }
  return path.extname(entry) !== ""
    ? ["node", path.relative(folder, entry)]
    : [...(process.env["npm_command"] === "exec" ? ["npx"] : []), path.basename(entry)]
}

/** Runs `run`. After ten seconds, prints its seed and the command that repeats it, in case the process is killed. */
export const during = <A, E, R>(run: Effect.Effect<A, E, R>, plan: TestPlan, { json }: { readonly json: boolean }) => {
  const note = Effect.gen(function* () {
    // Shorter runs print the command with their result.
    yield* Effect.sleep("10 seconds")
    const text = `${subject(plan)}, seed ${plan.options.seed} is still running; to repeat it: ${yield* command(plan)}`
    yield* ProgressLine.clear
    yield* json ? Console.error(text) : Console.log(text)
    return yield* Effect.never
  })
  return Effect.raceFirst(run, note)
}
