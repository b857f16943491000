import { execFile } from "node:child_process"
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { Bundle, describeProgram } from "../../support/cli/Bundle.ts"
import { parsed, temporaryDirectory } from "../../support/cli/Printed.ts"
import { start } from "../../support/cli/Process.ts"

/** Runs a line of bash in which `glomers` is the program. Returns the last line of stdout, and stderr. */
const bash = Effect.fnUntraced(function* (line: string) {
  const { executable } = yield* Bundle
  const script = `glomers() { "${process.execPath}" "${executable}" "$@"; }\n${line}`
  return yield* Effect.callback<{ readonly stdout: string; readonly stderr: string }>((resume) => {
    execFile("bash", ["-c", script], (_, stdout, stderr) => resume(Effect.succeed({ stdout, stderr })))
  })
})

describeProgram("stdout", (it) => {
  it.effect("may be closed by its reader, which ends the command quietly, as SIGPIPE would", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const test = `glomers test 1 --time-limit 1 --seeds 1..100000 --out '${out}'`
      const { stderr, stdout } = yield* bash(`${test} | head -n 1; echo "\${PIPESTATUS[0]}"`)
      assert.match(stdout, /^challenge 1, echo, seed \d+, valid, [^\n]*\n141\n$/)
      assert.strictEqual(stderr, "")
    })
  )

  it.effect.skipIf(process.platform !== "linux")("may be a full device, which is reported once, with exit code 2", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      for (const args of ["list", "--help", `test 1 --time-limit 1 --json --out '${out}'`]) {
        const { stderr, stdout } = yield* bash(`glomers ${args} > /dev/full; echo $?`)
        assert.strictEqual(stdout, "2\n")
        assert.match(stderr, /^glomers: [^\n]*stdout[^\n]*no space left on device[^\n]*\n$/)
      }
    })
  )

  it.effect("receives all output before the program exits, however slowly it is read", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      // The test is invalid, so the program ends with an exit code other than 0.
      const test = `glomers test 6a --abort-rate 1 --availability 0.9 --no-shrink --time-limit 30 --rate 100 --json --out '${out}'`
      const { stdout } = yield* bash(`${test} | { sleep 2; cat; }`)
      assert.isAbove(stdout.length, 200_000)
      assert.strictEqual(parsed(stdout).length, 1)
    })
  )
})

describeProgram("a signal", (it) => {
  it.effect.each(["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const)(
    "%s ends a test and the processes of its nodes",
    (signal) =>
      Effect.gen(function* () {
        const out = yield* temporaryDirectory
        const node = `trap 'exit' TERM; echo $$ >&2; while :; do sleep 0.1; done`
        const flags = ["--bin", "sh", "--log-stderr", "--out", out, "--", "-c", node]
        const command = yield* start(["test", "1", ...flags])
        const id = Number(yield* command.errorOutput(/message="?n0: (\d+)/))
        assert.isTrue(process.kill(id, 0))
        yield* command.signal(signal)
        assert.strictEqual((yield* command.ending).code, 130)
        assert.throws(() => process.kill(id, 0), "ESRCH")
      })
  )
})
