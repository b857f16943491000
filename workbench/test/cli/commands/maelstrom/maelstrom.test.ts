import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert } from "@effect/vitest"
import { Effect, FileSystem, Option, Path } from "effect"
import * as Executable from "../../../../cli/commands/maelstrom/runMaelstrom.ts"
import { Bundle, describeProgram } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import { commandLine, fakes, maelstrom, script } from "../../../support/cli/commands/maelstrom/standIn.ts"

/** The Maelstrom that is installed here, if any is. */
const real = await Effect.runPromise(
  Effect.option(Executable.findMaelstrom("all")).pipe(Effect.provide(NodeServices.layer))
)

describeProgram("glomers maelstrom", (it) => {
  it.effect("runs a challenge with its official flags, and prints a table with the share of the rate", () =>
    Effect.gen(function* () {
      const { executable } = yield* Bundle
      const { code, out, stderr, stdout } = yield* maelstrom(["1"])
      assert.deepStrictEqual([stderr, code], ["", 0])
      assert.match(
        stdout,
        /^challenge +strategy +verdict +msgs\/op +median ms +max ms +available +wall s +operations +of the rate$/m
      )
      assert.match(stdout, /^1 +echo +valid +0 +- +- +1 +[\d.]+ +1 +2 %$/m)
      assert.include(stdout, "  note: Maelstrom reached only 2 % of its rate of 5 operations a second.")
      assert.match(stdout, /^msgs\/op .* between servers .*\nmedian ms and max ms are stable latencies/m)
      assert.match(stdout, new RegExp(`\nThe results are in ${out}/store/echo/\\S+\\.\n?$`))
      const flags = "--node-count 1 --time-limit 10"
      assert.strictEqual(
        yield* commandLine(out),
        `lein run test -w echo --bin ${executable} ${flags} -- node 1 --strategy echo`
      )
    })
  )

  it.effect("says that a verdict does not count if Maelstrom has stopped reading a node", () =>
    Effect.gen(function* () {
      const error = "java.lang.AssertionError: Assert failed: Invalid dest for message {:id 53}"
      const folder = yield* script(`echo '${error}'\nseq 100000\nexec '${fakes}/maelstrom' "$@"`)
      const { code, stdout } = yield* maelstrom(["1"], { MAELSTROM: folder })
      assert.include(stdout, 'note: This verdict does not count, because Maelstrom logged "Invalid dest for message".')
      assert.include(stdout, "note: Maelstrom reached only")
      assert.strictEqual(code, 0)
    })
  )

  it.effect("passes --durability to the nodes, and a new folder in a relative --data-dir for each run", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const path = yield* Path.Path
      const data = `${yield* temporaryDirectory}/data`
      const args = ["3a", "--durability", "synced", "--rate", "10", "--data-dir", path.relative(".", data)]
      const folders = new Set<string>()
      for (const _ of [1, 2]) {
        const { code, out, stderr } = yield* maelstrom(args)
        assert.deepStrictEqual([stderr, code], ["", 0])
        const [, folder = ""] =
          / --rate 10 -- node 3a --strategy \S+ --durability synced --data-dir (\S+)$/.exec(yield* commandLine(out)) ??
          []
        assert.strictEqual(path.dirname(folder), data)
        assert.isTrue(yield* fileSystem.exists(`${folder}/n0/values.log`))
        folders.add(folder)
      }
      assert.strictEqual(folders.size, 2)
    })
  )

  it.effect.each([
    { flags: "3a", isKept: true },
    { flags: "3a --durability memory", isKept: false },
    { flags: "3b --strategy flood", isKept: false }
  ])("stores the data of $flags in --data-dir, or says that it does not", ({ flags, isKept }) =>
    Effect.gen(function* () {
      const data = yield* temporaryDirectory
      const { code, stderr } = yield* maelstrom([...flags.split(" "), "--data-dir", data])
      assert.strictEqual(code, 0)
      const files = yield* (yield* FileSystem.FileSystem).readDirectory(data, { recursive: true })
      assert.strictEqual(files.join().includes("/n0/values.log"), isKept)
      assert.strictEqual(stderr.includes("stores nothing in --data-dir"), !isKept)
    })
  )

  it.effect("creates a --data-dir that only its owner can read", () =>
    Effect.gen(function* () {
      const data = `${yield* temporaryDirectory}/data`
      yield* maelstrom(["3a", "--data-dir", data])
      assert.strictEqual((yield* (yield* FileSystem.FileSystem).stat(data)).mode & 0o777, 0o700)
    })
  )

  it.effect("names a --data-dir that cannot be created, and does not start Maelstrom", () =>
    Effect.gen(function* () {
      const { code, out, stderr } = yield* maelstrom(["3a", "--data-dir", "package.json/data"])
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: cannot write to --data-dir package\.json\/data: [^\n]+\n$/)
      assert.deepStrictEqual(yield* (yield* FileSystem.FileSystem).readDirectory(out), [])
    })
  )

  it.effect("remarks on a --durability that the strategy does not implement", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* maelstrom(["1", "--durability", "replicated"])
      assert.deepStrictEqual([stderr, code], ["glomers: without effect on 1 echo: --durability\n", 0])
    })
  )

  it.effect.each([
    { flags: ["--rate", "0.12"], share: "83 %" },
    { flags: ["--rate", "0.5", "--time-limit", "1"], share: "100 %" },
    { flags: ["--rate", "0"], share: "-" }
  ])("compares the operations with the load of $flags, and has no remark on $share", ({ flags, share }) =>
    Effect.gen(function* () {
      const { stdout } = yield* maelstrom(["1", ...flags])
      assert.match(stdout, new RegExp(`^1 +echo +valid .* 1 +${share}$`, "m"))
      assert.notInclude(stdout, "note:")
    })
  )

  it.effect.skipIf(Option.isNone(real))("runs the real Maelstrom if it is installed", () =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* maelstrom(["1", "--time-limit", "2", "--json"], {
        MAELSTROM: Option.getOrElse(real, () => "")
      })
      assert.deepStrictEqual([stderr, code], ["", 0])
      const [{ results, valid }] = parsed(stdout)
      assert.isTrue(valid)
      assert.isAbove(results.stats["by-f"].echo["ok-count"], 0)
    })
  )

  it.effect("prints one line of JSON per run, with Maelstrom's results", () =>
    Effect.gen(function* () {
      const { code, out, stderr, stdout } = yield* maelstrom(["3b", "--json"])
      assert.deepStrictEqual([stderr, code], ["", 0])
      const [{ results, stored, ...report }, ...rest] = parsed(stdout)
      assert.deepStrictEqual(rest, [])
      assert.deepInclude(report, { challenge: "3b", workload: "broadcast", strategy: "replicated", seed: null })
      assert.deepInclude(report, { valid: true, limits: [], anomalies: [], warnings: [], strict: false })
      assert.match(report.remarks[0], /^Maelstrom reached only \d+ % of its rate of 10 operations a second/)
      assert.strictEqual(results.stats["by-f"].broadcast["ok-count"], 5)
      assert.isAbove(results.net.servers["msgs-per-op"], 0)
      assert.strictEqual(results.exceptions.exceptions[0].example.exception.via[0].at[3], 15)
      const fileSystem = yield* FileSystem.FileSystem
      assert.strictEqual(yield* fileSystem.realPath(stored), yield* fileSystem.realPath(`${out}/store/latest`))
    })
  )

  it.effect("compares measurements with the official limits, and exits with 1 if a limit is exceeded", () =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* maelstrom(["3d"], {
        FAKE_MAELSTROM_NODES: "1",
        FAKE_MAELSTROM_MSGS_PER_OP: "29.5",
        FAKE_MAELSTROM_LATENCIES: "300,700"
      })
      assert.deepStrictEqual([stderr, code], ["", 1])
      assert.include(stdout, "  limit: maximum latency (ms) is 700, expected below 600.")
      assert.match(stdout, /^3d +\S+ +over limit +29\.5 < 30 +300 < 400 +700 ≥ 600 +1 /m)
    })
  )

  it.effect.each([
    { FAKE_MAELSTROM: "invalid", verdict: "invalid", why: 'workload: errors [["Expected a message with :echo"' },
    { FAKE_MAELSTROM: "unknown", verdict: "unknown", why: "workload: error class java.lang.Double cannot be cast" }
  ])("exits with 1 and shows why if the verdict is $verdict", ({ FAKE_MAELSTROM, verdict, why }) =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* maelstrom(["1"], { FAKE_MAELSTROM })
      assert.deepStrictEqual([stderr, code], ["", 1])
      assert.include(stdout, why)
      assert.match(stdout, new RegExp(`^1 +echo +${verdict} `, "m"))
    })
  )

  it.effect("explains in one message how to install Maelstrom if it is missing", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const env = { MAELSTROM: "", PATH: "/nowhere" }
      const { code, stderr, stdout } = yield* invoke(["maelstrom", "4", "--out", out], env)
      assert.deepStrictEqual([stdout, code], ["", 2])
      assert.match(stderr, /^glomers: there is no Maelstrom here/)
      for (const way of [
        "nix run .#challenge-4",
        "maelstrom/releases",
        "JDK",
        "Graphviz",
        "gnuplot",
        "glomers test 4"
      ]) {
        assert.include(stderr, way)
      }
      const fileSystem = yield* FileSystem.FileSystem
      assert.deepStrictEqual(yield* fileSystem.readDirectory(out), [])
    })
  )

  it.effect("keeps the results parser out of the code that a node loads", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const path = yield* Path.Path
      const { executable } = yield* Bundle
      const read = (name: string) => fileSystem.readFileString(path.join(path.dirname(executable), name))
      const names = (yield* fileSystem.readDirectory(path.dirname(executable))).filter((name) => name.endsWith(".mjs"))
      const chunks = new Map(
        yield* Effect.forEach(names, (name) => Effect.map(read(name), (text) => [name, text] as const))
      )
      // Sets grow while they are walked.
      const loaded = new Set([path.basename(executable)])
      for (const name of loaded) {
        for (const [, imported] of chunks.get(name)!.matchAll(/(?:from|import)\s*["`']\.\/([^"`']+)/g)) {
          loaded.add(imported!)
        }
      }
      const holding = names.filter((name) => chunks.get(name)!.includes("no EDN before character"))
      assert.isNotEmpty(holding)
      assert.isAbove(loaded.size, 1)
      assert.deepStrictEqual(
        holding.filter((name) => loaded.has(name)),
        []
      )
    })
  )

  it.effect.each([
    { args: [], names: "all, everything, 1, 2" },
    { args: ["9z"], names: "9z" },
    { args: ["1", "2"], names: "1, 2" },
    { args: ["1", "--strategy", "magic"], names: "magic" },
    { args: ["all", "--strategy", "echo"], names: "--strategy" },
    { args: ["1", "-w", "broadcast"], names: "-w" },
    { args: ["1", "--workload=broadcast"], names: "--workload" },
    { args: ["1", "--bin", "x"], names: "--bin" },
    { args: ["3a", "--durability", "synced"], names: "requires --data-dir" },
    { args: ["3a", "--durability", "paper"], names: "paper" },
    { args: ["3a", "--data-dir", "data", "--test-count", "2"], names: "--test-count" },
    { args: ["--rate", "5", "1"], names: "--rate" }
  ])("refuses $args in one line on stderr that names what is wrong, with exit code 2", ({ args, names }) =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* invoke(["maelstrom", ...args], { MAELSTROM: fakes })
      assert.deepStrictEqual([stdout, code], ["", 2])
      assert.match(stderr, /^glomers[^\n]+\n$/)
      assert.include(stderr, names)
    })
  )
})
