import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { Bundle, describeProgram } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"
import { failing, program } from "../../../support/cli/commands/test/echoProgram.ts"

const seedsOf = (stdout: string) => parsed(stdout).map(({ seed, valid }) => [seed, valid])

describeProgram("glomers test", (it) => {
  it.effect("prints one line of JSON per run with Maelstrom's keys, and exits with 0 if the run is valid", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const { code, stderr, stdout } = yield* run(["test", "1", "--time-limit", "2", "--json", "--out", out])
      assert.strictEqual(stderr, "")
      assert.strictEqual(code, 0)
      const [report, ...rest] = parsed(stdout)
      assert.deepStrictEqual(rest, [])
      assert.deepInclude(report, { challenge: "1", workload: "echo", strategy: "echo", seed: 0, valid: true })
      assert.isAtLeast(report.wallMillis, 1)
      assert.deepStrictEqual([report.limits, report.anomalies, report.warnings], [[], [], []])
      assert.strictEqual(report.results.availability["ok-fraction"], 1)
      assert.strictEqual(report.results.net.servers["msgs-per-op"], 0)
      assert.strictEqual(report.results.net.clients["send-count"], report.results.stats.count * 2 + 2)
    })
  )

  it.effect("stores a run, and gives the stored run the same verdict", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const tested = yield* invoke(["test", "3a", "--time-limit", "2", "--json", "--out", out, "--seed", "5"])
      const history = `${out}/broadcast/latest/history.jsonl`
      const checked = yield* invoke(["check", "-w", "broadcast", "--node-count", "1", "--json", history])
      assert.deepStrictEqual([tested.code, checked.code], [0, 0])
      const [{ results, stored }] = parsed(tested.stdout)
      const [{ results: again }] = parsed(checked.stdout)
      assert.strictEqual(yield* fs.realPath(`${out}/latest`), yield* fs.realPath(stored))
      assert.deepStrictEqual({ ...again, net: results.net }, results)
    })
  )

  it.effect("runs the requested number of tests with consecutive seeds, and stops at the first invalid run", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = ["--time-limit", "2", "--json", "--out", out, "--test-count", "3"]
      const valid = yield* invoke(["test", "1", ...flags, "--seed", "4"])
      assert.deepStrictEqual(
        [valid.code, seedsOf(valid.stdout)],
        [
          0,
          [
            [4, true],
            [5, true],
            [6, true]
          ]
        ]
      )
      const never = ["6c", "--strategy", "no-replication", "--consistency-models", "serializable"]
      const invalid = yield* invoke(["test", ...never, ...flags])
      assert.deepStrictEqual([invalid.code, seedsOf(invalid.stdout)], [1, [[0, false]]])
      const table = yield* invoke([
        "test",
        ...never,
        "--no-json",
        "--time-limit",
        "2",
        "--out",
        out,
        "--test-count",
        "3"
      ])
      assert.include(table.stdout, "1 of 3 tests were run, the last of which is not valid.")
    })
  )

  it.effect("uses the given node names in messages, logs and findings", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const flags = ["--nodes", "alpha,beta", "--node", "gamma", "--time-limit", "1", "--out", out, "--json"]
      const named = yield* invoke(["test", "2", "--bin", "/bin/false", ...flags])
      assert.match(named.stderr, /(alpha|beta|gamma) exited with code 1/)
      const { code, stdout } = yield* invoke(["test", "2", "--interventions", "0.5 crash beta", ...flags])
      assert.strictEqual(code, 1)
      const [{ options, stored }] = parsed(stdout)
      assert.deepInclude(options, { nodeCount: 3, nodeNames: ["alpha", "beta", "gamma"], concurrency: 3 })
      assert.sameMembers(yield* fs.readDirectory(`${stored}/node-logs`), ["alpha.log", "beta.log", "gamma.log"])
    })
  )

  it.effect("accepts Jepsen's flags that have no effect here, and says so in one line", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags =
        "--no-ssh --username me --password=x --ssh-private-key k --strict-host-key-checking --leave-db-running --logging-json"
      const { code, stderr } = yield* invoke(["test", ...flags.split(" "), "1", "--time-limit", "1", "--out", out])
      assert.strictEqual(code, 0)
      assert.match(stderr, /^glomers: ignoring flags that have no effect here: [^\n]+\n$/)
      for (const [flag] of flags.matchAll(/--[a-z-]+/g)) {
        assert.include(stderr, flag)
      }
    })
  )

  it.effect("exits with 1 and shows why if the run is invalid", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const flags = "--abort-rate 1 --availability total --time-limit 1 --no-shrink".split(" ")
      const { code, stderr, stdout } = yield* invoke(["test", "6a", ...flags, "--out", out])
      assert.strictEqual(code, 1)
      assert.strictEqual(stderr, "")
      assert.include(stdout, "unavailable")
      assert.match(stdout, /^6a +local +invalid .* 0$/m)
    })
  )

  it.effect("says of a run that its faults had no effect, in each of its forms", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const idle = ["test", "6b", "--time-limit", "1", "--nemesis-targets", "minority-third", "--out", out]
      const [text, json, seeds] = yield* Effect.all([
        invoke(idle),
        invoke([...idle, "--json"]),
        run([...idle, "--seeds", "1..1"])
      ])
      assert.deepStrictEqual([text.code, json.code, seeds.code], [0, 0, 0])
      assert.match(text.stdout, /^ {2}faults: partition had no effect/m)
      assert.match(seeds.stdout, /^challenge 6b, .*, partition had no effect$/m)
      const [{ idleFaults, stored }] = parsed(json.stdout)
      assert.deepStrictEqual(idleFaults, ["partition"])
      assert.deepStrictEqual(JSON.parse(yield* fs.readFileString(`${stored}/results.json`)).idleFaults, ["partition"])
      const cutting = ["test", "6b", "--time-limit", "1", "--strict", "--json", "--out", out]
      assert.deepStrictEqual(parsed((yield* invoke(cutting)).stdout)[0].idleFaults, [])
    })
  )

  it.effect("says once of several valid runs that their faults had no effect, and how to look at the last", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const idle = ["test", "6b", "--time-limit", "1", "--nemesis-targets", "minority-third", "--out", out]
      const { stdout } = yield* invoke([...idle, "--test-count", "2"])
      const [table, note, place, count] = stdout.trim().split("\n\n")
      assert.match(table!, /^challenge  strategy .*\n.*\n6b .* 0 *\n6b .* 1 *$/)
      assert.match(note!, /^In 6b partition had no effect/)
      assert.match(place!, new RegExp(`^The results are in ${out}\\.\nTo look .*: .* open ${out}/latest$`))
      assert.strictEqual(count, "Simulated by glomers, without Maelstrom: 2 of 2 valid")
    })
  )

  it.effect("runs seeds on threads, stores failed runs, and says how to repeat each", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const passed = yield* run(["test", "1", "--seeds", "1..3", "--time-limit", "1", "--out", `${out}/passed`])
      assert.deepStrictEqual([passed.code, passed.stderr], [0, ""])
      assert.match(passed.stdout, /^in all: 3 of 3 valid/m)
      assert.isFalse(yield* fs.exists(`${out}/passed`))

      const flags = ["--abort-rate", "1", "--availability", "total", "--time-limit", "1", "--out", out]
      const failed = yield* run(["test", "6a", "--seeds", "4..5", ...flags])
      assert.deepStrictEqual([failed.code, failed.stderr], [1, ""])
      assert.match(failed.stdout, /^in all: 0 of 2 valid, 2 not valid/m)
      for (const seed of [4, 5]) {
        assert.include(failed.stdout, ["test 6a", ...flags, "--seed", seed].join(" "))
      }
      const names = yield* fs.readDirectory(`${out}/txn-rw-register`)
      assert.strictEqual(names.filter((name) => /-seed-[45]$/.test(name)).length, 2)
    })
  )

  it.effect("tests a user's program", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const { executable } = yield* Bundle
      const out = yield* temporaryDirectory
      const args = ["--time-limit", "1", "--rate", "20", "--node-count", "2", "--json", "--out", out]
      const { code, stderr, stdout } = yield* invoke([
        "test",
        "--bin",
        process.execPath,
        "-w",
        "echo",
        ...args,
        "--",
        executable,
        "node",
        "1"
      ])
      assert.deepStrictEqual([code, stderr], [0, ""])
      const [report] = parsed(stdout)
      assert.deepInclude(report, { challenge: null, strategy: null, workload: "echo", valid: true })
      assert.sameMembers(yield* fs.readDirectory(`${report.stored}/node-logs`), ["n0.log", "n1.log"])
    })
  )

  it.effect("names the mistake of a program, shows its last log lines, and exits with 2", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const bin = `${out}/bad`
      yield* fs.writeFileString(bin, "#!/bin/sh\necho out of milk >&2\nexit 3\n", { mode: 0o755 })
      const { code, stderr, stdout } = yield* invoke(["test", "1", "--bin", bin, "--out", out, "--json"])
      assert.strictEqual(code, 2)
      assert.deepInclude(JSON.parse(stdout), { valid: null, log: ["out of milk"] })
      assert.match(
        stderr,
        /^glomers: challenge 1, seed 0: n0 exited with code 3.*\nIts last lines on stderr:\n {2}out of milk\n$/
      )
    })
  )

  it.effect("continues with the other challenges of all if a node fails in one", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const bin = yield* program(`${out}/bad`, failing)
      const { code, stderr, stdout } = yield* invoke(["test", "all", "--bin", bin, "--out", out])
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: no run came to a verdict: n0 exited with code 3.*\n$/)
      for (const [challenge, seed] of Object.entries({ "1": 0, "3b": 0, "6c": 5 })) {
        assert.match(
          stdout,
          new RegExp(`^challenge ${challenge}, seed ${seed}, no verdict: n\\d+ exited with code 3`, "m")
        )
        assert.match(stdout, new RegExp(`^${challenge} +- +no verdict +- .* ${seed}$`, "m"))
      }
    })
  )

  it.effect("reports a missing program, and leaves no files behind", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const { code, stderr, stdout } = yield* invoke(["test", "1", "--bin", "/nowhere/at-all", "--out", out])
      assert.deepStrictEqual([code, stdout], [2, ""])
      assert.match(stderr, /^glomers: [^\n]*\/nowhere\/at-all[^\n]*\n$/)
      assert.deepStrictEqual(yield* fs.readDirectory(`${out}/echo`), [])
    })
  )

  it.effect(
    "exits at once with 130 when it is interrupted",
    () =>
      Effect.gen(function* () {
        const out = yield* temporaryDirectory
        const command = yield* start(["test", "1", "--seeds", "1..1000000000", "--out", out])
        // The first line is not a message.
        yield* Effect.exit(command.message)
        yield* command.signal("SIGINT")
        const { code } = yield* command.ending
        assert.strictEqual(code, 130)
      }),
    20_000
  )
})
