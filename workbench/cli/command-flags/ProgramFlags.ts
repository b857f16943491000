/** `--bin` and `--simulated`: the program that nodes run, and whether it runs in simulated time. */
import { Console, Effect, Option } from "effect"
import { type Command, Flag } from "effect/cli"
import type { Nodes, ProgramNodes } from "../../plan/TestPlan.ts"
import { CannotRun, cannotRun } from "../../plan/CannotRun.ts"
import { argumentsWithoutProgram } from "../../plan/test-flags/Operands.ts"
import * as CommonFlags from "./CommonFlags.ts"

const bin = CommonFlags.path("bin", "a program")

export const programFlags = {
  bin: bin.pipe(
    Flag.withDescription(
      "Your program (default: a built-in node). WebAssembly runs in simulated time, anything else as one process per node"
    ),
    Flag.optional
  ),
  simulated: CommonFlags.toggle("simulated", "Run a script, or a program for Linux, in simulated time")
}

/** The flags for a command that accepts several programs. */
export const severalProgramFlags = {
  ...programFlags,
  bin: bin.pipe(Flag.withDescription("Your program, to add to the comparison; may be repeated"), Flag.atLeast(0))
}

export type ProgramFlags = Command.Command.Config.Infer<typeof programFlags>

/** The nodes described by the flags; undefined without `--bin`. */
export const nodes = Effect.fnUntraced(function* ({ bin, simulated }: ProgramFlags, args: ReadonlyArray<string>) {
  if (Option.isSome(bin)) {
    return yield* nodesOf(bin.value, args, simulated)
  }
  if (args.length > 0) {
    return yield* cannotRun(argumentsWithoutProgram)
  }
  return simulated ? yield* cannotRun("--simulated requires --bin") : undefined
})

/**
 * Nodes that run a program: in simulated time if it is WebAssembly or `isSimulated`, otherwise as processes. Fails with
 * `CannotRun` if the program cannot run in simulated time.
 */
export const nodesOf = Effect.fnUntraced(function* (
  bin: string,
  args: ReadonlyArray<string>,
  isSimulated: boolean
): Effect.fn.Return<ProgramNodes, CannotRun> {
  const ProgramFile = yield* loadProgramFile
  if (!isSimulated && ProgramFile.kindOf(bin) !== "webassembly") {
    return { kind: "process", bin, args }
  }
  yield* Effect.mapError(ProgramFile.check(bin), CannotRun.because)
  return { kind: "guest", bin, args, digest: ProgramFile.digest(bin) }
})

/** Suggests `--simulated` for a program that could run in simulated time unchanged. */
export const suggestSimulation = Effect.fnUntraced(function* ({ bin, simulated }: ProgramFlags) {
  if (Option.isSome(bin) && !simulated) {
    const { isForNode } = yield* loadProgramFile
    yield* isForNode(bin.value)
      ? Console.error(`glomers: ${bin.value} runs as processes, in real time; --simulated runs it in simulated time`)
      : Effect.void
  }
})

/** Whether a program can run unchanged in simulated time, as processes in lock step. */
export const fitsLockStep = (bin: string): Effect.Effect<boolean> =>
  Effect.map(loadProgramFile, (ProgramFile) => ProgramFile.fitsLockStep(bin))

/** The flags that produce these nodes, without the arguments of the program. */
export const flagsOf = ({ bin, kind }: ProgramNodes): ReadonlyArray<string> =>
  kind === "guest" && !bin.endsWith(".wasm") ? ["--bin", bin, "--simulated"] : ["--bin", bin]

/** The end of a command line that runs these nodes: the flags and the arguments of their program, if they have one. */
export const wordsOf = (nodes: Nodes): ReadonlyArray<string> =>
  "bin" in nodes ? [...flagsOf(nodes), ...(nodes.args.length === 0 ? [] : ["--", ...nodes.args])] : []

// Loaded on demand, as most tests run no program.
const loadProgramFile = Effect.promise(() => import("../../world/guests/ProgramFile.ts"))
