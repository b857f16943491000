import { assert, layer } from "@effect/vitest"
import { Effect } from "effect"
import manifest from "../../../package.json" with { type: "json" }
import { challenges } from "../../../src/challenges/registry.ts"
import { Bundle } from "../support/cli/Bundle.ts"
import { invoke } from "../support/cli/Invocation.ts"
import { run } from "../support/cli/Process.ts"

layer(Bundle.layer, { excludeTestServices: true })("the command line", (it) => {
  it.effect.each([
    { args: ["node", "9z"], names: "9z" },
    { args: ["node", "2", "--strategy", "magic"], names: "magic" },
    { args: ["node", "2", "--strategy=toString"], names: "toString" },
    { args: ["node"], names: "challenge" },
    { args: ["test", "broadcast"], names: "one of its challenges: 3a, 3b, 3c, 3d, 3e; or -w broadcast with --bin" },
    { args: ["init", "3b"], names: "--lang. The language of the node (choices: ts, js, python, " },
    {
      args: ["init", "--lang", "go"],
      names: "challenge. The challenge to solve, such as 3b"
    },
    { args: ["node", "1", "--wat"], names: "--wat" },
    { args: ["node", "4", "--abort-rate", "0.2"], names: "--abort-rate" },
    { args: ["node", "6c", "--abort-rate", "1.5"], names: "1.5" },
    { args: ["nod"], names: "there is no command nod, did you mean node?" },
    { args: ["frob"], names: "there is no command frob (see --help)" },
    { args: ["test", "3d", "--rat", "5", "--rat", "6"], names: "no flag --rat, did you mean --rate?" },
    { args: ["test", "3d", "-rate", "5"], names: "no flag -rate, did you mean --rate?" },
    { args: ["check", "x", "--wrkload", "echo"], names: "no flag --wrkload, did you mean --workload?" },
    { args: ["compare", "3", "--sede", "5"], names: "no flag --sede, did you mean --seed?" },
    { args: ["replay", "x", "--no-shrink"], names: "there is no flag --no-shrink" },
    { args: ["replay", "x", "--jsn"], names: "no flag --jsn, did you mean --json?" },
    { args: ["list", "--all"], names: "no flag --all (see --help)" },
    { args: ["test", "1", "--strategy", "echo", "--strategy", "magic"], names: "magic" },
    { args: ["test", "1", "--json", "1"], names: "expected one challenge, got: 1, 1" },
    { args: ["test"], names: "all, everything, 1, 2" },
    { args: ["test", "9z"], names: "9z" },
    { args: ["test", "1", "2"], names: "1, 2" },
    { args: ["test", "1", "--strategy", "magic"], names: "magic" },
    { args: ["test", "-w", "echo"], names: "--bin" },
    { args: ["test", "-w", "wishes", "--bin", "x"], names: "wishes" },
    { args: ["test", "--bin", "x"], names: "--workload" },
    { args: ["test", "1", "--bin", "x", "--strategy", "echo"], names: "--strategy" },
    { args: ["test", "1", "--", "x"], names: "--bin" },
    { args: ["test", "1", "--seed", "1", "--seeds", "1..2"], names: "--seeds" },
    { args: ["test", "1", "--seeds", "2..1"], names: "2..1" },
    { args: ["test", "1", "--search", "guided"], names: "--seeds" },
    { args: ["test", "1", "--search", "pct", "--reorder", "0.1"], names: "--reorder" },
    { args: ["test", "1", "--search", "pct", "--bin", "x"], names: "--bin" },
    { args: ["test", "1", "--seed", "9007199254740991", "--test-count", "2"], names: "--test-count" },
    {
      args: ["test", "1", "--concurrency", "2000n", "--node-count", "6"],
      names: "2000n is 12000 clients at 6 nodes"
    },
    { args: ["test", "1", "--strict", "--node-count", "3000"], names: "--strict gives 12000 clients at 3000 nodes" },
    { args: ["test", "1", "--test-count", "1e10"], names: "a whole number from 1 to 1000000000" },
    { args: ["test", "1", "--out", ""], names: "--out" },
    { args: ["test", "1", "--out", "/dev/null/x"], names: "/dev/null/x: not a directory (ENOTDIR)" },
    { args: ["test", "1", "--bin", ""], names: "--bin" },
    { args: ["test", "1", "--topology", "ring"], names: "total" },
    { args: ["test", "1", "--nemesis", "meteor"], names: "partition" },
    { args: ["test", "2", "--nemesis", "clock", "--bin", "x"], names: "--nemesis clock" },
    { args: ["test", "2", "--nemesis", "disk", "--bin", "x"], names: "--nemesis disk" },
    { args: ["test", "2", "--durability", "synced", "--bin", "x"], names: "--durability" },
    { args: ["test", "2", "--durability", "forever"], names: "replicated" },
    { args: ["test", "5a", "--abort-rate", "0.2"], names: "5a" },
    { args: ["test", "all", "--abort-rate", "0.2"], names: "all" },
    { args: ["test", "6c", "--abort-rate", "0.2", "--bin", "x"], names: "--abort-rate" }
  ])("refuses $args in one line on stderr that names what is wrong, with exit code 2", ({ args, names }) =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* invoke(args)
      const error = stderr.slice("glomers: ".length, -1)
      assert.strictEqual(stdout, args.includes("--json") ? `${JSON.stringify({ valid: null, error })}\n` : "")
      assert.match(stderr, /^glomers[^\n]+\n$/)
      assert.include(stderr, names)
      assert.strictEqual(code, 2)
    })
  )

  it.effect("refuses the same arguments as a child process as it does in-process", () =>
    Effect.gen(function* () {
      const args = ["test", "9z"]
      assert.deepStrictEqual(yield* run(args), yield* invoke(args))
    })
  )

  it.effect("refuses the thread command outside a worker thread", () =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* run(["thread"])
      assert.deepStrictEqual([stdout, code], ["", 2])
      assert.strictEqual(stderr, "glomers: thread is an internal command, used by test --seeds\n")
    })
  )

  it.effect.each([{ args: ["node", "1"] }, { args: ["node", "1", "--strategy=echo"] }, { args: ["list"] }])(
    "refuses an unknown log level: $args",
    ({ args }) =>
      Effect.gen(function* () {
        const ended = yield* run(args, { GLOMERS_LOG: "nonsense" })
        assert.deepStrictEqual(ended, {
          code: 2,
          stdout: "",
          stderr: "glomers: GLOMERS_LOG is not one of: trace, debug, info, warn, error, fatal, none\n"
        })
      })
  )

  it.effect.each([
    { args: ["--help"] },
    { args: ["node", "--help"] },
    { args: ["--completions", "bash"] },
    { args: ["--completions", "zsh"] }
  ])("prints what $args asks for, with exit code 0", ({ args }) =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* invoke(args)
      assert.include(stdout, "glomers")
      assert.strictEqual(stderr, "")
      assert.strictEqual(code, 0)
    })
  )

  it.effect("begins its help with a description of glomers and its commands, and ends it with the global flags", () =>
    Effect.map(invoke(["--help"]), ({ stdout }) => {
      const sections = stdout.trimEnd().split("\n\n")
      assert.match(sections[0]!, /Solutions to the Gossip Glomers challenges/)
      assert.match(sections[2]!, /^Start:/)
      assert.match(sections.at(-1)!, /^GLOBAL FLAGS/)
    })
  )

  it.effect("prints the package's version", () =>
    Effect.map(run(["--version"]), ({ code, stdout }) => {
      assert.include(stdout, manifest.version)
      assert.strictEqual(code, 0)
    })
  )

  it.effect("lists every challenge with its strategies and official flags, in 80 columns", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* run(["list"])
      assert.strictEqual(code, 0)
      const lines = stdout.split("\n")
      assert.deepStrictEqual(
        lines.filter((line) => /^[\w-]/.test(line)),
        challenges.map(({ id, title }) => `${id}  ${title}`)
      )
      assert.isAtMost(Math.max(...lines.map(({ length }) => length)), 80)
      assert.include(stdout, "direct, tree, acked-tree, primary-backup")
      assert.include(stdout, "-w echo --node-count 1 --time-limit 10")
    })
  )
})
