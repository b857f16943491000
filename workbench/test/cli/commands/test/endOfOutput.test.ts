import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { split } from "../../../../plan/Scenario.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"
import { withoutThreads } from "../../../support/cli/withoutThreads.ts"
import { programNamed } from "../../../support/nodes/programs.ts"

const glomers = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
  const out = yield* temporaryDirectory
  const printed = yield* withoutThreads(out)(invoke([args[0]!, "--out", out, ...args.slice(1)]))
  return { ...printed, out, lines: printed.stdout.trimEnd().split("\n") }
})

/** The arguments of the command at the end of a line. */
const commandIn = (line: string) => split(line.slice(line.indexOf(" test ")))

const racy = [
  "2",
  "--bin",
  programNamed("waits-before-counting"),
  "--simulated",
  "--node-count",
  "1",
  "--rate",
  "200",
  "--time-limit",
  "1"
]

layer(NodeServices.layer, { excludeTestServices: true })("the output of glomers test", (it) => {
  it.effect("for all challenges has a legend and no remark, says that it is simulated, and ends with the count", () =>
    Effect.gen(function* () {
      const { lines, stdout } = yield* glomers("test", "all", "--time-limit", "1", "--rate", "50", "--recovery", "4")
      assert.match(lines[0]!, /^challenge +strategy +verdict/)
      for (const column of ["strategy", "msgs/op", "median, max ms", "available", "wall s", "seed"]) {
        assert.match(stdout, new RegExp(`^${column} +[a-z]+ [a-z]`, "m"))
      }
      assert.notMatch(stdout, /had no effect| --[a-z]/)
      assert.match(lines.at(-1)!, /^Simulated .*: 14 of 14 valid$/)
    })
  )

  it.effect("for one valid run of a program ends with the command that looks harder, which finds a race", () =>
    Effect.gen(function* () {
      const { code, lines } = yield* glomers("test", ...racy, "--", "--verbose")
      assert.strictEqual(code, 0)
      assert.match(lines.at(-1)!, /To look harder: .* test 2 .* --strict --seeds 1\.\.100 -- --verbose$/)
      const harder = yield* glomers(...commandIn(lines.at(-1)!.replace("1..100", "1..2")))
      assert.strictEqual(harder.code, 1)
      assert.match(harder.lines.at(-2)!, /^After a fix, first repeat the failed seed: .* --seed 1 -- --verbose$/)
      assert.match(harder.lines.at(-1)!, /so it takes 44 passing seeds in a row/)
      assert.strictEqual((yield* glomers(...commandIn(harder.lines.at(-2)!))).code, 1)
    })
  )

  it.effect.each([[[]], [["--simulated"]]])("shows a report of a race detector, which fails --strict: %j", ([host]) =>
    Effect.gen(function* () {
      const test = [
        "test",
        "1",
        "--bin",
        programNamed("reports-data-race"),
        "--time-limit",
        "0.2",
        "--no-shrink",
        ...host!
      ]
      const race = /data-race: .*\n +in n0, a read at main\.go:23 races with a write at main\.go:21/
      const lenient = yield* glomers(...test, "--seeds", "1..1")
      assert.deepStrictEqual([lenient.code, race.test(lenient.stdout)], [0, true])
      assert.notInclude(lenient.stdout, "confidence")
      const strict = yield* glomers(...test, "--strict")
      const checked = yield* invoke(["check", `${strict.out}/latest`])
      assert.deepStrictEqual([strict.code, checked.code], [1, 1])
      assert.match(strict.stdout, race)
      assert.match(checked.stdout, race)
      assert.match((yield* glomers(...test, "--rate", "50", "--", "crash")).stderr, race)
    })
  )

  const reportsRace = ["test", "1", "--bin", programNamed("reports-data-race"), "--time-limit", "0.2", "--rate", "50"]

  it.effect.each([[[]], [["--strict"]], [["--strict", "--seeds", "1..1"]]])(
    "names a reported race once, before other problems, and suggests no shrinking: %j",
    ([flags]) =>
      Effect.gen(function* () {
        const { code, stdout } = yield* glomers(...reportsRace, ...flags!, "--", "wrong")
        const names = stdout.match(/(?<=^ +)[a-z-]+(?=( \(\d+ times\))?: )/gm)!.filter((name) => name !== "note")
        assert.deepStrictEqual([code, names.lastIndexOf("data-race")], [1, 0])
        assert.isAbove(names.length, 1)
        assert.notInclude(stdout, " shrink ")
        assert.notMatch(stdout, /main\.go:21\.\s+The steps/)
      })
  )

  it.effect("exits with 2 if a race crashes a node, and shrinking that run counts no attempts", () =>
    Effect.gen(function* () {
      const { code, out } = yield* glomers(...reportsRace, "--strict", "--", "crash")
      const { stdout } = yield* glomers("shrink", `${out}/latest`)
      assert.strictEqual(code, 2)
      assert.include(stdout, "no verdict: n0 exited with code 2")
      assert.notMatch(stdout, /tests were run|of \d+ valid/)
    })
  )

  it.effect("suggests no search for a built-in node", () =>
    Effect.map(glomers("test", "1", "--time-limit", "1"), ({ stdout }) => assert.notInclude(stdout, "--seeds"))
  )

  it.effect("names the folder of an invalid run once, in a command that can be repeated", () =>
    Effect.gen(function* () {
      const { code, out, stdout } = yield* glomers("test", ...racy, "--strict")
      assert.deepStrictEqual([code, stdout.match(/Z-seed-0/g)?.length], [1, 1])
      assert.notInclude(stdout, "--seeds")
      const [, smallest] = / replay (\S+)/.exec(stdout)!
      const replay = withoutThreads(out)(invoke(["replay", smallest!, "--out", out]))
      assert.deepStrictEqual([(yield* replay).code, (yield* replay).code], [1, 1])
    })
  )

  it.effect("shows in the table that a valid run has warnings", () =>
    Effect.gen(function* () {
      const bin = `${yield* temporaryDirectory}/throws.mjs`
      const text = `import { serve } from "${programNamed("single-node")}"\nlet n = 0\nserve("echo", () => { if (++n === 9) throw 1 })`
      yield* (yield* FileSystem.FileSystem).writeFileString(bin, text)
      const { code, stdout } = yield* glomers("test", "1", "--bin", bin, "--simulated", "--time-limit", "3")
      assert.strictEqual(code, 0)
      assert.match(stdout, /^1 +- +valid, 1 warning /m)
    })
  )
})

layer(NodeServices.layer, { excludeTestServices: true })("a mistake in the command line", (it) => {
  const operations = '[{"time":0,"client":99,"f":"broadcast","value":1}]'
  it.effect.each([
    { args: ["grade", "3z", programNamed("waits-before-counting"), "--simulated"], names: "there is no challenge 3z" },
    {
      args: ["grade", "all", programNamed("waits-before-counting"), "--simulated"],
      names: "glomers grade needs one challenge, got all"
    },
    {
      args: ["grade", "2", programNamed("waits-before-counting"), "--simulated", "--clock-skew", "5"],
      names: "requires --nemesis clock"
    },
    { args: ["compare", "3b", "--operations", operations], names: "client 99" }
  ])("ends the command with exit code 2, and blames no program: $names", ({ args, names }) =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* glomers(...args)
      assert.deepStrictEqual([code, stdout], [2, ""])
      assert.include(stderr, names)
    })
  )
})
