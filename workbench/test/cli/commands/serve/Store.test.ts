import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Path } from "effect"
import { Store } from "../../../../cli/commands/serve/Store.ts"
import { temporaryDirectory } from "../../../support/cli/Printed.ts"

/** A store with a run, beside a file that it must not serve. */
const withStore = <A, E>(use: Effect.Effect<A, E, Store | FileSystem.FileSystem | Path.Path>) =>
  Effect.gen(function* () {
    const fileSystem = yield* FileSystem.FileSystem
    const path = yield* Path.Path
    const folder = yield* temporaryDirectory
    const store = path.join(folder, "store")
    yield* fileSystem.makeDirectory(path.join(store, "echo", "run"), { recursive: true })
    yield* fileSystem.makeDirectory(path.join(folder, "store-of-others"))
    yield* fileSystem.writeFileString(path.join(store, "echo", "run", "results.json"), "{}")
    yield* fileSystem.writeFileString(path.join(folder, "secret"), "")
    yield* fileSystem.symlink("echo/run", path.join(store, "latest"))
    yield* fileSystem.symlink("../secret", path.join(store, "secret"))
    yield* fileSystem.symlink("../store-of-others", path.join(store, "others"))
    yield* fileSystem.symlink("/", path.join(store, "echo", "root"))
    return yield* Effect.provide(use, Store.layer(store))
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))

describe("the store", () => {
  it.effect("finds its files, even through a link", () =>
    withStore(
      Effect.gen(function* () {
        const { locate, root } = yield* Store
        const file = yield* locate("echo/run/results.json")
        assert.strictEqual(file, `${root}/echo/run/results.json`)
        assert.strictEqual(yield* locate("latest/results.json"), file)
        assert.strictEqual(yield* locate("echo/../latest/./results.json"), file)
        assert.strictEqual(yield* locate(""), root)
      })
    )
  )

  it.effect.each([
    "../secret",
    "echo/../../secret",
    "/etc/passwd",
    "secret",
    "others",
    "echo/root/etc/passwd",
    "latest/results.json\0.html",
    "\0",
    "not there"
  ])("refuses a path outside the store: %j", (path) =>
    withStore(
      Effect.gen(function* () {
        const { locate } = yield* Store
        assert.strictEqual((yield* Effect.flip(locate(path))).status, 404)
      })
    )
  )
})
