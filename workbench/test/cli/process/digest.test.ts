import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { digestOf } from "../../../../tools/build/digest.ts"

describe("the digest of the sources of a build", () => {
  it.effect("changes with the content or name of a source file, but not with a test or the manual", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const digests: Array<string> = []
      const digest = Effect.sync(() => void digests.push(digestOf(folder)))
      yield* fileSystem.makeDirectory(`${folder}/src`)
      yield* fileSystem.makeDirectory(`${folder}/workbench/test`, { recursive: true })
      yield* fileSystem.writeFileString(`${folder}/src/b.ts`, "1")
      yield* digest
      yield* fileSystem.writeFileString(`${folder}/src/b.ts`, "2")
      yield* digest
      yield* fileSystem.rename(`${folder}/src/b.ts`, `${folder}/src/c.ts`)
      yield* digest
      yield* fileSystem.writeFileString(`${folder}/workbench/d.ts`, "1")
      yield* digest
      assert.strictEqual(new Set(digests).size, 4)
      yield* fileSystem.writeFileString(`${folder}/workbench/test/d.test.ts`, "1")
      yield* fileSystem.makeDirectory(`${folder}/workbench/docs`)
      yield* fileSystem.writeFileString(`${folder}/workbench/docs/d.md`, "1")
      assert.strictEqual(digestOf(folder), digests[3])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )
})
