import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { makeFolders } from "../../../src/services/storage/Files.ts"

layer(NodeServices.layer)("makeFolders", (it) => {
  it.effect("creates all missing folders, and can be repeated", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = `${yield* fileSystem.makeTempDirectoryScoped()}/a/b/c`
      yield* makeFolders(folder)
      yield* makeFolders(folder)
      assert.deepStrictEqual(yield* fileSystem.readDirectory(folder), [])
    })
  )

  it.effect.skipIf(process.platform !== "linux")(
    "fails if a folder cannot be created, even where Node's recursive mkdir would loop forever",
    () =>
      Effect.gen(function* () {
        const error = yield* Effect.flip(makeFolders("/proc/none/such"))
        assert.strictEqual(error.reason._tag, "NotFound")
      })
  )
})
