import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { ChildProcess, ChildProcessSpawner } from "effect/process"
import { Bundle, describeProgram } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import { run, start } from "../../../support/cli/Process.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const guests = `${import.meta.dirname}/../../../fixtures/guests`
const echo = ["--bin", `${guests}/echo.wasm`]
const broadcast = ["--bin", programNamed("sends-once"), "--simulated"]

/** A short test in which the race of `sends-once.mjs` shows with many seeds, but not with all. */
const racing = [..."3b --node-count 3 --time-limit 3 --rate 10 --loss 0.05".split(" "), ...broadcast]

describeProgram("programs in simulated time", (it) => {
  it.effect.each([
    { name: "WebAssembly", args: ["test", "1", ...echo] },
    { name: "JavaScript", args: ["test", "3b", ...broadcast] }
  ])("are tested in $name, with the same bytes each time", ({ args }) =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const messages = Effect.gen(function* () {
        const { code, stderr, stdout } = yield* run([...args, "--time-limit", "10", "--json", "--out", out])
        assert.deepStrictEqual([code, stderr], [0, ""])
        const [{ nodes, stored }] = parsed(stdout)
        assert.strictEqual(nodes.kind, "guest")
        return yield* fileSystem.readFileString(`${stored}/messages.jsonl`)
      })
      const [first, second] = [yield* messages, yield* messages]
      assert.isAbove(first.length, 10_000)
      assert.strictEqual(first, second)
    })
  )

  it.effect("are tested in a process with flags that worker threads do not accept", () =>
    Effect.gen(function* () {
      const { executable } = yield* Bundle
      const out = yield* temporaryDirectory
      const args = ["--max-old-space-size=2000", executable, "test", "1", ...echo, "--time-limit", "1", "--out", out]
      const spawner = yield* ChildProcessSpawner.ChildProcessSpawner
      assert.strictEqual(yield* spawner.exitCode(ChildProcess.make(process.execPath, args)), 0)
    })
  )

  it.effect("have a race found by --seeds, shrunk, and replayed", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const found = yield* run(["test", ...racing, "--seeds", "1..12", "--json", "--out", out])
      assert.deepStrictEqual([found.code, found.stderr], [1, ""])
      const reports = parsed(found.stdout)
      assert.sameMembers(
        reports.map(({ seed }) => seed),
        Array.from({ length: 12 }, (_, index) => index + 1)
      )
      const failed = reports.find(({ anomalies }) => anomalies.some(({ name }: { name: string }) => name === "lost"))
      assert.isTrue(reports.some(({ valid }) => valid === true))

      const shrunk = yield* run(["shrink", failed.stored, "--json", "--out", out])
      const [{ smallest, stored }] = parsed(shrunk.stdout)
      assert.deepInclude(smallest, { nodes: 2, operations: 1, faults: 1 })

      const replayed = yield* run(["replay", `${stored}/smallest`, "--json", "--out", out])
      assert.deepStrictEqual([replayed.code, replayed.stderr], [1, ""])
      const [again] = parsed(replayed.stdout)
      const messagesOf = (folder: string) => fileSystem.readFileString(`${folder}/messages.jsonl`)
      assert.strictEqual(yield* messagesOf(again.stored), yield* messagesOf(`${stored}/smallest`))
    })
  )

  it.effect("are replayed with a note if they were rebuilt", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const bin = `${out}/node.mjs`
      const source = yield* fileSystem.readFileString(programNamed("sends-once"))
      yield* fileSystem.writeFileString(bin, source)
      const args = ["test", "3a", "--bin", bin, "--simulated", "--time-limit", "1", "--json", "--out", out]
      const [{ stored }] = parsed((yield* run(args)).stdout)
      yield* fileSystem.writeFileString(bin, `${source}// mended`)
      const { code, stderr } = yield* run(["replay", stored, "--json", "--out", out])
      assert.strictEqual(code, 0)
      assert.match(stderr, /^\S+ has changed since \S+ was written: the run may differ\.\n$/)
    })
  )

  it.effect("are explored in every order of their messages", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const [lossy, calm] = yield* Effect.all([
        run(["explore", "3b", "--bin", programNamed("sends-once"), "--drops", "1", "--out", out]),
        run(["explore", "1", ...echo, "--out", out])
      ])
      assert.strictEqual(lossy.code, 1)
      assert.match(lossy.stdout, /Something is wrong after: /)
      assert.deepStrictEqual([calm.code, calm.stderr], [0, ""])
      assert.include(calm.stdout, "No order failed.")
    })
  )

  it.effect("are explored with their arguments, and with the messages that they send from timers", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const program = ["--bin", programNamed("sends-once"), "--simulated", "--out", out]
      const flags = ["--operations", "1", "--drops", "1"]
      const { code, stdout } = yield* run(["explore", "3b", ...flags, ...program, "--", "--delay", "50"])
      assert.strictEqual(code, 1)
      assert.match(stdout, /^2 nodes, 1 operation, --waits 0: 1 order .*; these are all in the first 2ms,/m)
      assert.match(stdout, /^Something is wrong after: lose n\d n\d 1$/m)
    })
  )

  it.effect("are explored with operations so far apart that their timers fire in between", () =>
    Effect.gen(function* () {
      const flags = ["--waits", "0", "--bin", programNamed("sends-once"), "--out", yield* temporaryDirectory]
      const { code, stdout } = yield* run(["explore", "3b", ...flags, "--", "--delay", "200"])
      assert.strictEqual(code, 0)
      assert.match(stdout, /^2 nodes, 3 operations 300 ms apart, --waits 0: \d+ orders? in /m)
      assert.match(stdout, /^2 nodes, 3 operations 1000 ms apart, .*; these are all\nNo order failed/m)
    })
  )

  it.effect("are counted in a sweep, which repeats its first failure", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const { code, stdout } = yield* run(["sweep", ...racing, "--seeds", "1..20", "--no-shrink", "--out", out])
      assert.strictEqual(code, 1)
      assert.match(stdout, /Again: .* test 3b .*--bin \S+sends-once\.mjs --simulated --seed \d+/)
      const valid = yield* run(["sweep", "1", ...echo, "--seeds", "1..5", "--json", "--out", out])
      assert.deepInclude(parsed(valid.stdout)[0].tally, { runs: 5, valid: 5 })
    })
  )

  it.effect("are compared with our own strategies and with each other", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const other = `${yield* temporaryDirectory}/other.mjs`
      yield* fileSystem.copyFile(programNamed("sends-once"), other)
      const { code, stdout } = yield* run([
        "compare",
        "3a",
        ...broadcast,
        "--bin",
        other,
        "--time-limit",
        "1",
        "--json"
      ])
      assert.strictEqual(code, 0)
      assert.includeMembers(
        parsed(stdout).map(({ strategy }) => strategy),
        [programNamed("sends-once"), other, "single-node"]
      )
    })
  )

  it.effect("can be used with glomers play, in which time passes only on command", () =>
    Effect.gen(function* () {
      const playing = yield* start(["play", "-w", "echo", ...echo])
      yield* playing.write('n0 echo "hi"; wait 3600; messages\nn1 echo 7; quit\n')
      const stdout = yield* playing.output
      const { code } = yield* playing.ending
      assert.strictEqual(code, 0)
      assert.match(stdout, /n0: \{.*"echo":"hi".*\}\nnone\nn1: \{.*"echo":7.*\}$/)
    }).pipe(Effect.scoped)
  )

  it.effect("run in glomers play as JavaScript too, and show their logs but not the logged messages", () =>
    Effect.gen(function* () {
      const playing = yield* start(["play", "-w", "broadcast", ...broadcast, "--", "--log"])
      yield* playing.write("n0 broadcast 7; n1 read; quit\n")
      const stdout = yield* playing.output
      const { code, stderr } = yield* playing.ending
      assert.strictEqual(code, 0)
      assert.match(stdout, /n1: \{"type":"read_ok".*"messages":\[7\]\}$/)
      assert.match(stderr, /"n1: got 7"/)
      assert.notInclude(stderr, "Received")
    }).pipe(Effect.scoped)
  )

  it.effect("show all their output in glomers play, however much they print", () =>
    Effect.gen(function* () {
      const playing = yield* start(["play", "-w", "broadcast", ...broadcast])
      yield* playing.write(`${"n0 read\n".repeat(3000)}quit\n`)
      const stdout = yield* playing.output
      assert.strictEqual(stdout.match(/read_ok/g)?.length, 3000)
    }).pipe(Effect.scoped)
  )

  it.effect("receive a request of glomers play whole, although one of its strings has a semicolon", () =>
    Effect.gen(function* () {
      const playing = yield* start(["play", "-w", "broadcast", ...broadcast])
      yield* playing.write('n0 {"type":"broadcast","message":"a;b"}; n0 read; quit\n')
      assert.include(yield* playing.output, '"messages":["a;b"]')
    }).pipe(Effect.scoped)
  )

  it.effect("fail under their own name in glomers play if they never wait", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const bin = `${yield* temporaryDirectory}/loop.mjs`
      yield* fileSystem.writeFileString(bin, "if (process.cwd().endsWith('n1')) for (;;) {}")
      const { code, stderr } = yield* run(["play", "-w", "echo", "--bin", bin, "--simulated"])
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: n1 has computed for 10s without .*\n$/)
    })
  )

  it.effect("fail under their own name if they never wait", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const bin = `${out}/loop.mjs`
      yield* fileSystem.writeFileString(bin, "if (process.cwd().endsWith('beta')) for (;;) {}")
      const nodes = ["--nodes", "alpha,beta"]
      const { code, stderr } = yield* run(["test", "2", ...nodes, "--bin", bin, "--simulated", "--out", out])
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: challenge 2, seed 5: beta has computed for 10s without .*\n$/)
    })
  )

  it.effect("fail under their own name if they allocate without waiting", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const bin = `${out}/large.mjs`
      const allocate = "const all = []; for (;;) all.push(new Uint8Array(1e8).fill(1))"
      yield* fileSystem.writeFileString(bin, `if (process.cwd().endsWith('n1')) { ${allocate} }`)
      const { code, stderr } = yield* run(["test", "2", "--bin", bin, "--simulated", "--out", out])
      assert.strictEqual(code, 2)
      assert.match(
        stderr,
        /^glomers: challenge 2, seed 5: n1 was computing when all nodes .* 2048 MiB of memory, .*\n$/
      )
    })
  )

  it.effect.each([
    { args: ["test", "1", "--simulated"], says: /--simulated requires --bin/ },
    { args: ["test", "1", "--simulated", "--bin", "README.md"], says: /README\.md cannot run in simulated time/ },
    { args: ["test", "1", "--bin", "nowhere.wasm", "--simulated"], says: /nowhere\.wasm: there is no such file/ },
    {
      args: ["sweep", "1", "--bin", "/bin/true", "--seeds", "1..2"],
      says: /for processes, use glomers test --seeds/
    },
    {
      args: ["sweep", "1", ...echo, "--seeds", "1..2", "--transport", "nats://127.0.0.1:1"],
      says: /--bin cannot be combined with --transport/
    }
  ])("are refused in one line: $args", ({ args, says }) =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* invoke(args)
      assert.deepStrictEqual([code, stdout], [2, ""])
      assert.match(stderr, /^glomers: [^\n]*\n$/)
      assert.match(stderr, says)
    })
  )
})
