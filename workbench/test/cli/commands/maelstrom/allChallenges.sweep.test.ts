import { assert } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { challenges } from "../../../../../src/challenges/registry.ts"
import { describeProgram } from "../../../support/cli/Bundle.ts"
import { run } from "../../../support/cli/Process.ts"

const MAELSTROM = `${import.meta.dirname}/../../../maelstrom`

describeProgram("glomers maelstrom", (it) => {
  it.effect("runs all challenges, and the fake Maelstrom accepts each one", () =>
    Effect.gen(function* () {
      const out = yield* Effect.flatMap(FileSystem.FileSystem, (fileSystem) => fileSystem.makeTempDirectoryScoped())
      const args = ["maelstrom", "everything", "--node-count", "1", "--json", "--out", out]
      const { code, stderr, stdout } = yield* run(args, { MAELSTROM })
      const reports = stdout
        .split("\n")
        .filter(Boolean)
        .map((line) => JSON.parse(line))
      assert.deepStrictEqual(
        reports.map(({ challenge, valid }) => [challenge, valid]),
        challenges.map(({ id }) => [id, true])
      )
      assert.deepStrictEqual(
        [stderr, code],
        ["glomers: the limits of 3d and 3e are not checked with --node-count\n", 0]
      )
    })
  )
})
