import { Effect, Ref } from "effect"
import { assert, it } from "glomers/vitest"
import { withdrawAtomically as withdraw } from "./wallet.ts"

it.simulated(
  "never overdraws",
  Effect.gen(function* () {
    const wallet = yield* Ref.make(100)
    yield* Effect.all([withdraw(wallet, 70), withdraw(wallet, 70)], { concurrency: 2 })
    assert.strictEqual(yield* Ref.get(wallet), 30)
  }),
  { seeds: 100 }
)
