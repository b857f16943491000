import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { root } from "../../sourceFiles.ts"
import { ending } from "../../Sources.ts"

const tests = `
import { assert, it } from "@effect/vitest"
import { Effect, Ref } from "effect"
import { withdraw, withdrawAtomically } from "${root}/examples/wallet.ts"

const twice = Effect.fnUntraced(function* (take) {
  const wallet = yield* Ref.make(100)
  yield* Effect.all([take(wallet, 70), take(wallet, 70)], { concurrency: 2 })
  assert.strictEqual(yield* Ref.get(wallet), 30)
})

it.effect("effect", () => twice(withdraw))
it("promise", () => Effect.runPromise(twice(withdraw)))
it.effect("exempt", () => twice(withdraw), { repeats: 0 })
it.effect("atomic", () => twice(withdrawAtomically))
`

describe("the setup file glomers/fibers", () => {
  it.live("finds a race in existing tests, and names its lines and a seed that repeats it", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const config = { test: { setupFiles: [`${root}/workbench/exports/fibers.ts`] }, cacheDir: `${folder}/cache` }
      yield* fileSystem.symlink(`${root}/node_modules`, `${folder}/node_modules`)
      yield* fileSystem.writeFileString(`${folder}/vitest.config.mjs`, `export default ${JSON.stringify(config)}`)
      yield* fileSystem.writeFileString(`${folder}/wallet.test.ts`, tests)
      const vitest = (env: Record<string, string>, ...args: ReadonlyArray<string>) =>
        Effect.map(ending(env, folder, "node_modules/.bin/vitest", "run", ...args), ({ output }) => output)

      const all = yield* vitest({})
      assert.match(all, /Tests .*2 failed.*2 passed/)
      const found = /fails with 1\.\nA fiber yields in withdraw:\n +after .*wallet\.ts:6 .*\n +before .*wallet\.ts:8 /
      const [, seed] = /GLOMERS_SEED=(\d+) .* -t 'effect'/.exec(all)!
      assert.match(yield* vitest({ GLOMERS_SEED: seed! }, "-t", "effect"), found)
    }).pipe(Effect.provide(NodeServices.layer))
  )
})
