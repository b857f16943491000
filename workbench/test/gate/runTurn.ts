/** One turn of the search: a run of Vitest with seeds of its own. */
import { spawn } from "node:child_process"
import { join } from "node:path"
import { stripVTControlCharacters } from "node:util"

export interface Turn {
  readonly cwd: string
  readonly args: ReadonlyArray<string>
  /** The environment variables that select the seeds. */
  readonly seeds: { readonly [variable: string]: string }
  /** Ends a turn that hangs. Vitest's own timeout cannot end a loop that never yields. */
  readonly timeLimit: AbortSignal
}

export interface Outcome {
  readonly output: string
  readonly passed: number
  readonly failed: number
  /** Each failure, with the command that repeats it. */
  readonly failures: ReadonlyArray<string>
}

export const runTurn = async (turn: Turn): Promise<Outcome> => {
  const { code, output } = await vitest(turn)
  const count = (outcome: string) => Number(new RegExp(`^ +Tests .*?(\\d+) ${outcome}`, "m").exec(output)?.[1] ?? 0)
  const reason = turn.timeLimit.aborted ? "The turn has reached its time limit." : "Vitest has failed, or run no test."
  const failures =
    code === 0 && count("passed") > 0
      ? []
      : (output.match(/^To repeat a failure: .*\n.*/gm) ?? [`To repeat a failure: ${commandOf(turn)}\n  ${reason}`])
  return { output, passed: count("passed"), failed: count("failed"), failures }
}

const commandOf = ({ args, seeds }: Turn): string =>
  [
    ...Object.entries(seeds).map(([variable, value]) => `${variable}=${value}`),
    "npx vitest run",
    ...args.map((arg) => (arg.includes(" ") ? `'${arg}'` : arg))
  ].join(" ")

const vitest = ({ args, cwd, seeds, timeLimit }: Turn) =>
  new Promise<{ readonly code: number | null; readonly output: string }>((resolve) => {
    const reporters = ["--reporter", "dot", "--reporter", join(import.meta.dirname, "reporter.ts")]
    const command = ["node_modules/vitest/vitest.mjs", "run", "--maxWorkers", "1", ...reporters, ...args]
    // With CI=true, the reporter would refuse the tests that `-t` skips. It must not write to a gate's files either.
    const env = { ...process.env, ...seeds, CI: "", GATE: "", GATE_FAILURES: undefined, GATE_FILE_TIMES: undefined }
    // Vitest gets a process group of its own, because a worker that hangs would outlive Vitest.
    const child = spawn(process.execPath, command, { cwd, env, detached: true, stdio: ["ignore", "pipe", "pipe"] })
    const texts = { stdout: "", stderr: "" }
    for (const stream of ["stdout", "stderr"] as const) {
      child[stream].setEncoding("utf8").on("data", (text: string) => (texts[stream] += text))
    }
    const kill = () => {
      try {
        process.kill(-child.pid!, "SIGKILL")
      } catch {
        // The group has ended already.
      }
    }
    timeLimit.addEventListener("abort", kill)
    process.on("exit", kill)
    child.on("close", (code) => {
      timeLimit.removeEventListener("abort", kill)
      process.off("exit", kill)
      resolve({
        code,
        output: stripVTControlCharacters(texts.stdout + texts.stderr).replaceAll(/^Skipped, .*\n/gm, "")
      })
    })
  })
