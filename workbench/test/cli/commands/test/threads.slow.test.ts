import { assert } from "@effect/vitest"
import { Effect, FileSystem, Schedule } from "effect"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"
import { failing, program } from "../../../support/cli/commands/test/echoProgram.ts"

describeProgram("glomers test --seeds", (it) => {
  it.effect("gives a seed the same results alone as among others", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = ["test", "3a", "--time-limit", "2", "--json", "--out", out]
      const alone = yield* invoke([...flags, "--seed", "2"])
      const among = yield* run([...flags, "--seeds", "1..3"])
      const ofSeed = parsed(among.stdout).find(({ seed }) => seed === 2)
      assert.deepStrictEqual(ofSeed?.results, parsed(alone.stdout)[0].results)
    })
  )

  it.effect("lets nodes abort transactions, with and without threads, and aborted writes stay invisible", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = ["--abort-rate", "0.2", "--time-limit", "2", "--rate", "200", "--json", "--out", out]
      const alone = yield* invoke(["test", "6c", ...flags, "--availability", "0.5", "--seed", "1"])
      const among = yield* run([
        "test",
        "6c",
        ...flags,
        "--availability",
        "0.5",
        "--seeds",
        "1..2",
        "--search",
        "random"
      ])
      const total = yield* invoke(["test", "6c", ...flags, "--availability", "total"])
      assert.deepStrictEqual([alone.code, among.code, total.code], [0, 0, 1])
      const [{ results }] = parsed(alone.stdout)
      assert.isBelow(results.availability["ok-fraction"], 0.95)
      assert.isAbove(results.availability["ok-fraction"], 0.7)
      assert.deepStrictEqual(parsed(among.stdout).find(({ seed }) => seed === 1)?.results, results)
    })
  )

  it.effect("fails the seed in which a node does not start, says why, and continues with the other seeds", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const once = (name: string, ...flags: ReadonlyArray<string>) =>
        Effect.gen(function* () {
          const bin = yield* program(`${out}/${name}`, `mkdir "$0-failed" 2>/dev/null && ${failing}`)
          return yield* run(["test", "1", "--bin", bin, "--time-limit", "1", "--out", out, "--seeds", "1..4", ...flags])
        })
      const { code, stderr, stdout } = yield* once("once")
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: 1 of 4 runs came to no verdict: n0 exited with code 3/)
      assert.match(
        stdout,
        /^challenge 1, seed (\d), no verdict: n0 exited with code 3.*\n {2}Its last lines on stderr:\n {4}out of milk\n {2}again: .* --seed \1/m
      )
      assert.match(stdout, /^1: 3 of 4 valid/m)
      assert.match(stdout, /^in all: 3 of 4 valid, 0 not valid, 1 without a verdict, /m)

      const json = yield* once("json", "--json")
      const lines = parsed(json.stdout)
      assert.deepStrictEqual([json.code, lines.length], [2, 4])
      const [failed, ...rest] = lines.filter(({ valid }) => valid === null)
      assert.deepStrictEqual(rest, [])
      assert.deepInclude(failed, { challenge: "1", workload: "echo", strategy: null, log: ["out of milk"] })
      assert.match(failed.error, /^n0 exited with code 3/)
    })
  )

  it.effect("gives up on a program that fails the same way with every seed, and exits with 2", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const bin = yield* program(`${out}/bad`, failing)
      const { code, stderr, stdout } = yield* run(["test", "1", "--bin", bin, "--out", out, "--seeds", "1..400"])
      assert.strictEqual(code, 2)
      const rows = stdout.match(/no verdict: n0 exited with code 3/g)?.length ?? 0
      assert.isAtLeast(rows, 5)
      assert.isBelow(rows, 400)
      assert.match(
        stderr,
        new RegExp(
          `^glomers: 1: none of the first ${rows} runs came to a verdict, so ${400 - rows} seeds remained untried\n` +
            "glomers: no run came to a verdict: n0 exited with code 3.*\n$"
        )
      )
    })
  )

  it.effect("begins no further seed after a node that never waits, and names the usual cause", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      yield* (yield* FileSystem.FileSystem).writeFileString(`${out}/spins.mjs`, "for (;;) {}")
      const bin = ["--bin", `${out}/spins.mjs`, "--simulated", "--out", out, "--json"]
      const { code, stderr, stdout } = yield* run(["test", "1", ...bin, "--seeds", "1..400"])
      const { error, valid } = JSON.parse(stdout)
      assert.deepStrictEqual([code, valid], [2, null])
      assert.include(stderr, `: ${error}\n`)
      assert.match(
        stderr,
        /^glomers: .* the usual cause is a loop that polls.*\nNo further seed is tried\. Again: .*\n$/
      )
    })
  )

  it.effect("ends the processes that its threads have started when it is interrupted", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const bin = `${out}/slow`
      // Writes a file when it starts, and another when it is asked to stop.
      yield* fs.writeFileString(
        bin,
        `#!/bin/sh\ntrap 'touch "${out}/stopped-$$"; exit 0' TERM\ntouch "${out}/started-$$"\nwhile :; do sleep 0.1; done\n`,
        { mode: 0o755 }
      )
      const command = yield* start(["test", "1", "--bin", bin, "--out", `${out}/store`, "--seeds", "1..9"])
      const traces = (of: string) =>
        Effect.map(fs.readDirectory(out), (names) => names.flatMap((name) => name.split(`${of}-`)[1] ?? []))
      const started = yield* traces("started").pipe(
        Effect.repeat({ until: (pids) => pids.length > 0, schedule: Schedule.spaced(20) })
      )
      yield* command.signal("SIGINT")
      assert.strictEqual((yield* command.ending).code, 130)
      assert.includeMembers([...(yield* traces("stopped"))], [...started])
    })
  )
})
