/** What a template's own test must do if the handler of `init` in `handlers.ts` takes certain actions. */
import { assert } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { ChildProcess } from "effect/process"
import { languages } from "../../../../../cli/templates/Language.ts"
import { goEnvironment } from "../../../../../testbed/Toolchains.ts"

interface Case {
  readonly behaviour: string
  /** The value of the variable `INIT_ACTION`. Only the handler in JavaScript knows `gossip` and `linger`. */
  readonly action: "call" | "gossip" | "linger" | "print" | "throw"
  readonly verify: (
    ending: { readonly code: number; readonly output: string },
    language: keyof typeof languages
  ) => void
}

export const ownTestCases: ReadonlyArray<Case> = [
  {
    behaviour: "passes if a handler makes concurrent calls",
    action: "call",
    verify: ({ code, output }) => assert.strictEqual(code, 0, output)
  },
  {
    behaviour: "ends if a handler prints to stdout",
    action: "print",
    // The test in Go starts no process, and the runtime in TypeScript sends the console's output to stderr.
    verify: ({ code, output }, language) => assert.strictEqual(code === 0, ["go", "ts"].includes(language), output)
  },
  {
    behaviour: "shows a fatal error of the handler of init",
    action: "throw",
    verify: ({ output }) => assert.include(output, "throw was planted")
  }
]

/** Runs the test in a node's folder. Fails if the test hangs, or if a surviving node keeps the test's output open. */
export const runOwnTest = Effect.fnUntraced(
  function* (language: keyof typeof languages, cwd: string, action: Case["action"]) {
    const env = { ...goEnvironment, INIT_ACTION: action }
    // The shell waits for the end of the output, because the shell's failure would kill a surviving node.
    const script = `output=$(exec 2>&1; ${languages[language].test}); code=$?; echo "$output"; exit $code`
    const test = yield* ChildProcess.make("sh", ["-c", script], { cwd, env })
    const output = yield* Stream.mkString(Stream.decodeText(test.stdout))
    return { output, code: yield* test.exitCode }
  },
  Effect.scoped,
  Effect.timeout("3 minutes")
)
