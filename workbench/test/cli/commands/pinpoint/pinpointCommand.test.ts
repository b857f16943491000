import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const bin = programNamed("counts-alone")

describeProgram("glomers pinpoint", (it) => {
  it.effect("is suggested by a failed test, and always finds the same moment in the stored run", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const flags = ["--strategy", "flood", "--nemesis", "partition", "--nemesis-interval", "2", "--latency", "20"]
      const failed = yield* run([
        "test",
        "3b",
        ...flags,
        "--time-limit",
        "5",
        "--seed",
        "0",
        "--no-shrink",
        "--out",
        out
      ])
      const [, stored] = / {2}When it went wrong: .* pinpoint (\S+)\n/.exec(failed.stdout) ?? []
      const { code, stdout } = yield* run(["pinpoint", stored!])
      assert.strictEqual(code, 0)
      assert.match(
        stdout,
        /^The run went wrong between \S+ s and \S+ s\. Replays .* lost the same value \d+ of \d+ times; after it, \d+/m
      )
      assert.match(yield* fileSystem.readFileString(`${stored}/pinpoint.json`), /"verdict":"stretch"/)
      assert.deepStrictEqual(lines((yield* run(["pinpoint", stored!])).stdout), lines(stdout))

      const results = yield* fileSystem.readFileString(`${stored}/results.json`)
      yield* fileSystem.writeFileString(
        `${stored}/results.json`,
        results.replace(/"version": "[^"]*"/, '"version": "0.1.9"')
      )
      const old = yield* run(["pinpoint", stored!])
      assert.strictEqual(old.code, 2)
      assert.match(old.stderr, /was written by glomers 0\.1\.9.*: run the test again/)
    })
  )

  it.effect("prints the best interval so far if it is interrupted", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = "--strategy flood --nemesis partition --time-limit 60 --seed 0 --no-shrink --json".split(" ")
      const { stored } = JSON.parse((yield* run(["test", "3b", ...flags, "--out", out])).stdout)
      const search = yield* start(["pinpoint", stored])
      assert.match(yield* search.line, /: \d+ replays so far, at most \d+ s left$/)
      yield* search.signal("SIGINT")
      const rest = yield* search.output
      assert.match(rest, /^The run went wrong between .* The search was cut off before it could narrow this down\.$/m)
      const { code, stderr } = yield* search.ending
      assert.strictEqual(code, 130)
      assert.include(stderr, "interrupted, so far:")
    })
  )

  it.effect("refuses a run whose program has changed since", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const program = `${out}/node.mjs`
      yield* fileSystem.copyFile(bin, program)
      const flags = ["--bin", program, "--simulated", "--time-limit", "1", "--rate", "20", "--no-shrink", "--out", out]
      const { stored } = JSON.parse((yield* run(["test", "2", ...flags, "--json"])).stdout)
      yield* fileSystem.writeFileString(program, "// Mended\n", { flag: "a" })
      const { code, stderr } = yield* run(["pinpoint", stored])
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: \S+node\.mjs has changed since \S+ was written: run the test again\n$/)
    })
  )

  it.effect("prints null as JSON for a valid run, and why", () =>
    Effect.gen(function* () {
      const flags = ["--time-limit", "1", "--rate", "20", "--out", yield* temporaryDirectory, "--json"]
      const { stored } = JSON.parse((yield* invoke(["test", "1", ...flags])).stdout)
      const { code, stderr, stdout } = yield* invoke(["pinpoint", stored, "--json"])
      assert.strictEqual(code, 0)
      assert.strictEqual(stdout, "null\n")
      assert.match(stderr, /has no anomaly .*, so there is nothing to find/)
    })
  )

  it.effect("says that a run of Maelstrom has no seed", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      for (const file of ["jepsen.log", "results.edn"]) {
        const folder = yield* temporaryDirectory
        yield* fileSystem.writeFileString(`${folder}/${file}`, "")
        const { code, stderr } = yield* invoke(["pinpoint", folder])
        assert.strictEqual(code, 2)
        assert.match(stderr, /is a run of Maelstrom, which has no seed to repeat it/)
      }
    })
  )

  it.effect("says that processes never repeat a run", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const failed = yield* invoke([
        "test",
        "2",
        "--bin",
        bin,
        "--time-limit",
        "1",
        "--rate",
        "20",
        "--out",
        out,
        "--json"
      ])
      const { code, stderr } = yield* invoke(["pinpoint", JSON.parse(failed.stdout).stored])
      assert.strictEqual(code, 2)
      assert.match(stderr, /is a run of processes, which cannot be repeated exactly/)
    })
  )
})

/** The answer without the progress of the search. */
const lines = (text: string) => text.split("\n").filter((line) => !line.includes("replays so far"))
