import { assert, it } from "@effect/vitest"
import { Cause, Effect, Ref } from "effect"
import { readFileSync } from "node:fs"
import { withdraw } from "../../../../examples/wallet.ts"
import { run } from "../../../exports/vitest/simulated.ts"

const context = { task: { name: "never overdraws", file: { filepath: `${process.cwd()}/examples/wallet.test.ts` } } }
const seeds = Array.from({ length: 100 }, (_, index) => String(index + 1))

const overdraws = Effect.gen(function* () {
  const wallet = yield* Ref.make(100)
  yield* Effect.all([withdraw(wallet, 70), withdraw(wallet, 70)], { concurrency: 2 })
  assert.strictEqual(yield* Ref.get(wallet), 30)
})

// The seed and the number of switches depend on the version of Effect.
it.effect("workbench/docs/races-between-fibers.md quotes the failure of the wallet's test", () =>
  Effect.gen(function* () {
    const cause = yield* Effect.forEach(seeds, (seed) => run(overdraws, seed, context)).pipe(
      Effect.sandbox,
      Effect.flip
    )
    const { message } = Cause.squash(cause) as Error
    assert.include(readFileSync("workbench/docs/races-between-fibers.md", "utf8"), message, message)
  })
)
