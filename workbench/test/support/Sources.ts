/** Helpers for tests of installations: they run programs, and create a repository with the sources of this checkout. */
import { assert } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { ChildProcess, ChildProcessSpawner } from "effect/process"

/** Runs a program, which must exit with 0, and returns its output. */
export const run = (cwd: string, program: string, ...args: ReadonlyArray<string>) => runWith({}, cwd, program, ...args)

/** Like `run`, with additional variables in the environment. */
export const runWith = Effect.fnUntraced(function* (
  env: Record<string, string>,
  cwd: string,
  program: string,
  ...args: ReadonlyArray<string>
) {
  const { code, output } = yield* ending(env, cwd, program, ...args)
  assert.strictEqual(code, 0, `${program} ${args.join(" ")}\n${output}`)
  return output
})

/** Runs a program, and returns its exit code and its output. */
export const ending = Effect.fnUntraced(function* (
  env: Record<string, string>,
  cwd: string,
  program: string,
  ...args: ReadonlyArray<string>
) {
  const { spawn } = yield* ChildProcessSpawner.ChildProcessSpawner
  const child = yield* spawn(ChildProcess.make(program, args, { cwd, env, extendEnv: true }))
  const output = yield* Stream.mkString(Stream.decodeText(child.all))
  return { code: yield* child.exitCode, output }
}, Effect.scoped)

/** Commits the sources, with all changes so far, to a new repository. */
export const commitSources = Effect.fnUntraced(function* (repository: string) {
  const git = ["-c", "user.name=test", "-c", "user.email=test", "--git-dir", repository, "--work-tree", "."]
  yield* run(".", "git", ...git, "init", "--quiet")
  yield* run(".", "git", ...git, "add", "--all")
  yield* run(".", "git", ...git, "commit", "--quiet", "--message", "Test")
})
