import { assert } from "@effect/vitest"
import { Effect, FileSystem, Option } from "effect"
import { Bundle, describeProgram } from "../../../support/cli/Bundle.ts"
import { run, start } from "../../../support/cli/Process.ts"
import { parsed, temporaryDirectory } from "../../../support/cli/Printed.ts"
import {
  commandLine,
  fakes,
  maelstrom,
  script,
  withoutProgress
} from "../../../support/cli/commands/maelstrom/standIn.ts"

describeProgram("glomers maelstrom", (it) => {
  it.effect("ignores the limits if the load is not the official load", () =>
    Effect.gen(function* () {
      const flags = ["--node-count", "2", "--rate", "10"]
      const { code, stdout } = yield* maelstrom(["3d", "--json", ...flags], { FAKE_MAELSTROM_LATENCIES: "300,700" })
      assert.strictEqual(code, 0)
      assert.deepInclude(parsed(stdout)[0], { limits: [], valid: true })
    })
  )

  it.effect("passes unknown flags to Maelstrom, after the official flags", () =>
    Effect.gen(function* () {
      const given = ["3d", "--node-count", "2", "--strategy", "tree", "--log-stderr", "--json", "--rate", "7"]
      const { code, out } = yield* maelstrom(given)
      assert.strictEqual(code, 0)
      const flags = "--node-count 25 --time-limit 20 --rate 100 --latency 100 --node-count 2 --log-stderr --rate 7"
      const line = yield* commandLine(out)
      assert.isTrue(line?.endsWith(` ${flags} -- node 3d --strategy tree`), line)
    })
  )

  it.effect("forwards Maelstrom's stderr on request", () =>
    Effect.gen(function* () {
      const { code, stderr, stdout } = yield* maelstrom(["1", "--verbose", "--json"])
      assert.strictEqual(code, 0)
      assert.strictEqual(parsed(stdout).length, 1)
      assert.match(stderr, /^INFO .*jepsen\.core Command line:\nlein run test -w echo /)
      assert.include(stderr, "\nEverything looks good! ヽ(‘ー`)ノ\n")
    })
  )

  it.effect.each([
    {
      name: "crashes",
      env: { FAKE_MAELSTROM: "crash" },
      program: undefined,
      stderr:
        /^glomers: challenge 1: [^\n]*exit code 255\nIts last output:\n {2}clojure\.lang\.ExceptionInfo: Out of cheese\n$/
    },
    {
      name: "leaves results that cannot be read",
      env: { FAKE_MAELSTROM: "garbage" },
      program: undefined,
      stderr: /^glomers: challenge 1: [^\n]*no readable results in [^\n]*\/store\/echo\/[^\n]*\n$/
    },
    {
      name: "is something else",
      env: {},
      program: "exit 1",
      stderr: /^glomers: challenge 1: Maelstrom left no results, and ended with exit code 1\n$/
    }
  ])("exits with 2 and says what happened if Maelstrom $name", ({ env, program, stderr: expected }) =>
    Effect.gen(function* () {
      const MAELSTROM = program === undefined ? fakes : yield* script(program)
      const { code, stderr, stdout } = yield* maelstrom(["1"], { ...env, MAELSTROM })
      assert.deepStrictEqual([stdout, code], ["", 2])
      assert.match(stderr, expected)
    })
  )

  it.effect("does not use the results of an earlier run if a run leaves no results", () =>
    Effect.gen(function* () {
      const out = yield* temporaryDirectory
      const first = yield* run(["maelstrom", "1", "--out", out], { MAELSTROM: fakes })
      const second = yield* run(["maelstrom", "1", "--out", out], { MAELSTROM: yield* script("exit 0") })
      assert.deepStrictEqual([first.code, second.code], [0, 2])
      assert.include(second.stderr, "left no results")
    })
  )

  it.effect.each([
    { folder: "echo/other", validity: "true", exitCode: 1 },
    { folder: "echo/other", validity: "true", exitCode: 2 },
    { folder: "echo/other", validity: "false", exitCode: 0 },
    { folder: "unique-ids/other", validity: "true", exitCode: 0 }
  ])(
    "does not use the results of a run that has ended at the same time: $folder is $validity after exit code $exitCode",
    ({ exitCode, folder, validity }) =>
      Effect.gen(function* () {
        const MAELSTROM = yield* script(`
          mkdir -p store/${folder} && echo '{:valid? ${validity}}' > store/${folder}/results.edn
          ln -s ${folder} store/latest
          exit ${exitCode}`)
        const { code, stderr, stdout } = yield* maelstrom(["1"], { MAELSTROM })
        assert.deepStrictEqual([stdout, code], ["", 2])
        assert.match(stderr, new RegExp(`exit code ${exitCode}, but .*/store/${folder} belong to another run`))
      })
  )

  it.effect("does not wait for a process that Maelstrom has left behind", () =>
    Effect.gen(function* () {
      const MAELSTROM = yield* script(`setsid sleep 100 &\nexec '${fakes}/maelstrom' "$@"`)
      const ended = yield* Effect.timeoutOption(maelstrom(["1"], { MAELSTROM }), "90 seconds")
      assert.strictEqual(Option.getOrThrow(ended).code, 0)
    })
  )

  it.effect("forwards output that is longer than one read, and a last line without its end", () =>
    Effect.gen(function* () {
      const MAELSTROM = yield* script("seq -f 'ヽ(‘ー`)ノ %g' 50000\nsleep 1\nprintf last >&2\nexit 3")
      const { stderr } = yield* maelstrom(["1", "--verbose"], { MAELSTROM })
      const lines = Array.from({ length: 50_000 }, (_, index) => `ヽ(‘ー\`)ノ ${index + 1}`)
      assert.strictEqual(stderr.split("\nglomers: ")[0], [...lines, "last"].join("\n"))
    })
  )

  it.effect("shows Maelstrom's error for an unknown flag", () =>
    Effect.gen(function* () {
      const { code, stderr } = yield* maelstrom(["1", "--wat"])
      assert.strictEqual(code, 2)
      assert.include(stderr, '\n  Unknown option: "--wat"\n')
    })
  )

  it.effect("prints the completed runs before it aborts", () =>
    Effect.gen(function* () {
      const MAELSTROM = yield* script(`[ "$3" = echo ] || exit 254\nexec '${fakes}/maelstrom' "$@"`)
      const { code, stderr, stdout } = yield* maelstrom(["all"], { MAELSTROM })
      assert.strictEqual(code, 2)
      assert.match(stdout, /^1 +echo +valid /m)
      assert.match(stderr, /^glomers: challenge 2: [^\n]*exit code 254\n$/)
    })
  )

  it.effect.each([
    { where: "first on the PATH", env: { MAELSTROM: "", PATH: `${fakes}:${process.env["PATH"]}` } },
    { where: "named by $MAELSTROM", env: { MAELSTROM: `${fakes}/fake-maelstrom.mjs` } }
  ])("finds a Maelstrom that is $where", ({ env }) =>
    Effect.map(maelstrom(["1"], env), ({ code, stderr }) => assert.deepStrictEqual([code, stderr], [0, ""]))
  )

  it.effect("asks for a build if there is no program for Maelstrom to start", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const { executable } = yield* Bundle
      const folder = `${yield* temporaryDirectory}/dist`
      yield* fileSystem.copy(executable.slice(0, executable.lastIndexOf("/")), folder)
      yield* fileSystem.chmod(`${folder}/glomers.mjs`, 0o644)
      const { code, stderr } = yield* maelstrom(["1"]).pipe(
        Effect.provideService(Bundle, { executable: `${folder}/glomers.mjs` })
      )
      assert.strictEqual(code, 2)
      assert.match(stderr, /^glomers: [^\n]*\/dist\/glomers\.mjs[^\n]*npm run build[^\n]*\n$/)
    })
  )

  it.effect("prints its progress on stderr, and exits with 130 and stops Maelstrom when it is interrupted", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const out = yield* temporaryDirectory
      const MAELSTROM = yield* script(`echo $$ > '${out}/pid'\nexec '${fakes}/maelstrom' "$@"`)
      const command = yield* start(["maelstrom", "1", "--out", out], { env: { MAELSTROM, FAKE_MAELSTROM: "hang" } })
      yield* command.errorOutput(/^challenge 1: ([\d.]+) s, Maelstrom is running, 0 operations$/m)
      const id = Number(yield* fileSystem.readFileString(`${out}/pid`))
      assert.isTrue(process.kill(id, 0))
      yield* command.signal("SIGINT")
      const { code, stderr } = yield* command.ending
      assert.deepStrictEqual([code, withoutProgress(stderr), yield* command.output], [130, "", ""])
      assert.throws(() => process.kill(id, 0), "ESRCH")
    })
  )
})
