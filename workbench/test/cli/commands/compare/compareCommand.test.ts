import { assert } from "@effect/vitest"
import { Effect, FileSystem, Path } from "effect"
import { Bundle, describeProgram } from "../../../support/cli/Bundle.ts"
import { invoke } from "../../../support/cli/Invocation.ts"
import { run } from "../../../support/cli/Process.ts"

describeProgram("glomers compare", (it) => {
  it.effect("prints one line of JSON per strategy, and draws a chart", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const file = `${yield* fileSystem.makeTempDirectoryScoped()}/plane.svg`
      const setting = ["--time-limit", "1", "--nemesis-interval", "1", "--seed", "4"]
      const { code, stderr, stdout } = yield* run(["compare", "3c", ...setting, "--json", "--out", file])
      assert.strictEqual(stderr, "")
      assert.strictEqual(code, 0)
      const lines = stdout.trim().split("\n")
      const measurements = lines.map((line) => JSON.parse(line))
      assert.isAtLeast(measurements.length, 6)
      const picture = yield* fileSystem.readFileString(file)
      for (const { challenge, seed, strategy } of measurements) {
        assert.deepStrictEqual([challenge, seed], ["3c", 4])
        assert.include(picture, `>${strategy}<`)
      }
    })
  )

  it.effect("shows that a published design is invalid, and succeeds", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* run(["compare", "4", "--seed", "0"])
      assert.match(stdout, /shared-cas .* invalid/)
      assert.strictEqual(code, 0)
    })
  )

  it.effect("refuses an impossible comparison in one line, with exit code 2", () =>
    Effect.map(invoke(["compare", "9z"]), ({ code, stderr, stdout }) => {
      assert.strictEqual(stdout, "")
      assert.match(stderr, /^glomers[^\n]+9z[^\n]+\n$/)
      assert.strictEqual(code, 2)
    })
  )

  it.effect("refuses a folder as the chart's file before it runs anything", () =>
    Effect.gen(function* () {
      const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const { code, stderr, stdout } = yield* run(["compare", "3c", "--time-limit", "1", "--out", folder])
      assert.strictEqual(stdout, "")
      assert.include(stderr, `--out needs a file, such as ${folder}/chart.svg`)
      assert.strictEqual(code, 2)
    })
  )

  it.effect("keeps the chart library out of the code that a node loads", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const path = yield* Path.Path
      const folder = path.dirname((yield* Bundle).executable)
      const programs = (yield* fileSystem.readDirectory(folder)).filter((name) => name.endsWith(".mjs"))
      const holding = yield* Effect.filter(programs, (name) =>
        Effect.map(fileSystem.readFileString(path.join(folder, name)), (text) => text.includes("zrender"))
      )
      // The chunk that this chart shares with the drawings of single runs.
      assert.deepStrictEqual(holding, ["glomers-installSVGRenderer.mjs"])
    })
  )
})
