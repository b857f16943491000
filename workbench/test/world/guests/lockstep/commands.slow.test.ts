import { execFileSync } from "node:child_process"
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { delimiter, dirname, join } from "node:path"
import { assert, describe, layer } from "@effect/vitest"
import { Effect } from "effect"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { parsed } from "../../../support/cli/Printed.ts"
import * as Process from "../../../support/cli/Process.ts"
import {
  fixture,
  has,
  hasLockStep,
  interpreter,
  makeFolder,
  processesWith,
  until
} from "../../../support/world/guests/lockstep/probes.ts"

const { folder, write } = makeFolder()

const lossy = ["3c", "--bin", fixture("broadcast.py"), "--node-count", "3", "--time-limit", "3"]
const cut = ["--interventions", "0 cut n0 n1, 2 heal"]

const path = { PATH: `${dirname(interpreter)}${delimiter}${process.env["PATH"]}` }

/** Runs a command with a store of its own. */
const inStore = (name: string, env: Record<string, string> = {}) => {
  const out = join(folder, name)
  const glomers = (command: string, ...args: ReadonlyArray<string>) =>
    Process.run([command, "--out", out, ...args], { ...path, ...env })
  return { glomers, latest: join(out, "latest") }
}

/** Searches a range of seeds, and returns the report of the first failing run, which is shrunk. */
const shrink = Effect.fnUntraced(function* (name: string, ...args: ReadonlyArray<string>) {
  const { code, stderr, stdout } = yield* inStore(name).glomers(
    "shrink",
    ...args,
    "--simulated",
    "--seeds",
    "1..20",
    "--json"
  )
  assert.strictEqual(code, 1, stderr)
  assert.strictEqual(stderr, "")
  return parsed(stdout).at(-1)
})

describe.skipIf(!hasLockStep)("with a program in lock step", () => {
  layer(Bundle.layer, { excludeTestServices: true })((it) => {
    it.effect("a lost broadcast in Python is found, shrunk, replayed and pinpointed", () =>
      Effect.gen(function* () {
        const { smallest, stored } = yield* shrink("lost", ...lossy, "--nemesis-interval", "1")
        assert.isAtMost(smallest.operations, 3)
        const replayed = yield* inStore("lost").glomers("replay", `${stored}/smallest`)
        assert.deepInclude(replayed, { code: 1, stderr: "" })
        const pinpointed = yield* Process.run(["pinpoint", `${stored}/smallest`, "--at-most", "3"], path)
        assert.strictEqual(pinpointed.code, 0, pinpointed.stderr)
      })
    )

    it.effect.skipIf(!has("rustc"))("a lost update between two threads in Rust is found and shrunk", () =>
      Effect.gen(function* () {
        const bin = join(folder, "counter")
        execFileSync("rustc", ["--edition", "2021", "-o", bin, fixture("counter.rs")])
        const flags = ["--node-count", "1", "--concurrency", "4", "--rate", "1000", "--time-limit", "0.1"]
        const { smallest } = yield* shrink("race", "-w", "g-counter", "--bin", bin, ...flags)
        assert.isAtMost(smallest.operations, 3)
        assert.strictEqual(smallest.faults, 0)
      })
    )

    it.effect("a failing run that does not repeat shows the first difference, and is not shrunk", () =>
      Effect.gen(function* () {
        const { glomers, latest } = inStore("differs")
        const { code, stderr } = yield* glomers("test", ...lossy, ...cut, "--simulated", "--", join(folder, "starts"))
        assert.strictEqual(code, 1)
        assert.match(stderr, /^glomers: seed \d+ did not repeat, so the run is not shrunk\./)
        assert.match(stderr, /first run: .* sends to .*"msg_id":1\}\n +second run: .* sends to .*"msg_id":4\}\n$/)
        assert.isFalse(existsSync(join(latest, "smallest")))
        assert.notProperty(JSON.parse(readFileSync(join(latest, "results.json"), "utf8")), "smallest")

        const replayed = yield* glomers("replay", latest)
        assert.match(replayed.stderr, /^glomers: the stored run did not repeat\./)
        assert.match(replayed.stderr, /stored run: .*"msg_id":1\}\n +this run: .*"msg_id":7\}\n$/)
      })
    )

    it.effect("the replay of an interrupted run is compared only with the messages that were stored", () =>
      Effect.gen(function* () {
        const { glomers, latest } = inStore("interrupted")
        yield* glomers("test", "3a", "--bin", fixture("broadcast.py"), "--time-limit", "1", "--simulated")
        const [results, messages] = [join(latest, "results.json"), join(latest, "messages.jsonl")]
        const report = JSON.parse(readFileSync(results, "utf8"))
        writeFileSync(results, JSON.stringify({ ...report, valid: false, results: { "valid?": "unknown" } }))
        const replay = inStore("replayed").glomers("replay", latest)
        const beginning = readFileSync(messages, "utf8").split("\n").slice(0, 4).join("\n")

        writeFileSync(messages, beginning.replace("init_ok", "other"))
        assert.include((yield* replay).stderr, "the stored run did not repeat")
        writeFileSync(messages, beginning)
        assert.deepInclude(yield* replay, { code: 0, stderr: "" })
        rmSync(messages)
        assert.deepInclude(yield* replay, { code: 0, stderr: "" })
      })
    )

    it.effect("a machine that cannot fix addresses runs only programs that repeat", () =>
      Effect.gen(function* () {
        const cache = join(folder, "cache")
        mkdirSync(cache)
        const { glomers } = inStore("container", { XDG_CACHE_HOME: cache })
        const test = (feature: string) =>
          glomers("test", "2", "--time-limit", "0.1", "--bin", fixture("probe.py"), "--simulated", "--", feature)
        assert.strictEqual((yield* test("addresses")).code, 0)

        // A launcher whose request to fix addresses is denied, as under Docker's default profile.
        const denied = write("denied.c", "int personality(unsigned long persona) { return persona ? -1 : 0; }")
        const source = join(import.meta.dirname, "../../../../world/guests/lockstep/native/launcher.c")
        execFileSync("cc", ["-o", globSync(`${cache}/*/*/launcher`)[0]!, source, denied])
        assert.strictEqual((yield* test("plain")).code, 0)
        const { code, stderr } = yield* test("addresses")
        assert.strictEqual(code, 2)
        assert.match(stderr, /does not repeat here, .* seccomp=unconfined, .*\n {2}The first difference:\n/)
      })
    )

    it.effect.each([
      ["--nemesis", "disk"],
      ["--interventions", "1 fail-disk n0"]
    ])("faults of disks are refused: %s", (flags) =>
      Effect.gen(function* () {
        const { code, stderr } = yield* inStore("disk").glomers("test", ...lossy, "--simulated", ...flags)
        assert.strictEqual(code, 2)
        assert.match(stderr, /uses the real disk even in simulated time, .*: leave out the faults of disks/)
      })
    )

    it.effect("valid runs of threads end with the command that runs processes, instead of a bound on bugs", () =>
      Effect.gen(function* () {
        const args = [
          "2",
          "--node-count",
          "1",
          "--rate",
          "20",
          "--time-limit",
          "0.3",
          "--bin",
          fixture("probe.py"),
          "--simulated"
        ]
        const test = (...more: ReadonlyArray<string>) => inStore("threads").glomers("test", ...args, ...more)
        const line = /\nLock step never interrupts a thread while it computes, .* too: (.* -- threads)$/
        assert.match((yield* test("--", "threads")).stdout, line)
        assert.match((yield* test("--seeds", "1..2", "--", "plain")).stdout, /\nWith 99 % confidence[^\n]*$/)

        const { stdout } = yield* test("--seeds", "1..2", "--nemesis", "clock,loss", "--", "threads")
        assert.notInclude(stdout, "confidence")
        const words = line.exec(stdout)![1]!.replace(" -- ", " --json -- ").split(" ").slice(2)
        assert.deepNestedInclude(parsed((yield* Process.run(words, path)).stdout)[0], { "nodes.kind": "process" })
      })
    )

    it.effect("valid seeds give no bound on bugs beside a seed that has crashed", () =>
      Effect.gen(function* () {
        const bin = write(
          "once.sh",
          `#!/bin/sh\nmkdir ${folder}/crashed && exit 3\nexec ${fixture("probe.py")} plain\n`
        )
        const args = ["2", "--node-count", "1", "--time-limit", "0.1", "--bin", bin, "--simulated", "--seeds", "1..2"]
        const { stdout } = yield* inStore("crashes").glomers("test", ...args)
        assert.include(stdout, "in all: 1 of 2 valid")
        assert.notInclude(stdout, "confidence")
      })
    )

    it.effect("a blocked node ends a search at its first seeds", () =>
      Effect.gen(function* () {
        const args = ["2", "--bin", fixture("probe.py"), "--simulated", "--seeds", "1..1000", "--", "block"]
        const { code, stderr } = yield* inStore("blocked").glomers("test", ...args)
        assert.strictEqual(code, 2)
        assert.match(stderr, /^glomers: .* n\d is blocked in a call that is not simulated/)
        assert.match(stderr, /\nThe run and its logs are in .*\nNo further seed is tried/)
      })
    )

    it.effect.each(["SIGINT", "SIGKILL"] as const)("no process is left after %s", (signal) =>
      Effect.gen(function* () {
        // The node's child ignores the library and has left its process group.
        const mark = join(folder, `left-${signal}`)
        const child = `echo > ${mark}; while :; do :; done`
        writeFileSync(`${mark}.sh`, `#!/bin/sh\nenv -i setsid --wait sh -c '${child}'\n`, { mode: 0o755 })
        const glomers = yield* Process.start(["test", "1", "--bin", `${mark}.sh`, "--simulated", "--out", folder])
        yield* until(() => existsSync(mark))
        yield* glomers.signal(signal)
        yield* glomers.ending
        yield* until(() => processesWith(mark).length === 0)
      })
    )

    it.effect("a failing run of processes ends with the command that simulates it", () =>
      Effect.gen(function* () {
        const bin = write("same.py", readFileSync(fixture("probe.py"), "utf8").replace(", next(count), trace]", "]"))
        const args = ["2", "--time-limit", "1", "--bin", bin, "--", "plain"]
        const { code, stdout } = yield* inStore("processes").glomers("test", ...args)
        assert.strictEqual(code, 1)
        const command = /\nIn simulated time, failures repeat and are shrunk: (.* --simulated .* -- plain)$/.exec(
          stdout
        )
        assert.isNotNull(command, stdout)
        const simulated = yield* Process.run(command[1]!.replace(" -- ", " --no-shrink --json -- ").split(" ").slice(2))
        assert.deepNestedInclude(parsed(simulated.stdout)[0], { valid: false, "nodes.kind": "guest" })
      })
    )
  })
})
