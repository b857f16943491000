/** The folder of the site, which is built once for all tests of a file. */
import { assert } from "@effect/vitest"
import { Context, Effect, FileSystem, Layer } from "effect"
import { ChildProcess } from "effect/process"
import { join } from "node:path"

const root = join(import.meta.dirname, "../../..")

export class Site extends Context.Service<Site, string>()("workbench/test/pages/Site") {
  static readonly layer = Layer.effect(
    Site,
    Effect.gen(function* () {
      const site = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const build = yield* ChildProcess.make("node", [join(root, "tools/build/site.ts"), site], { stdout: "ignore" })
      assert.strictEqual(yield* build.exitCode, 0)
      return site
    })
  )
}
