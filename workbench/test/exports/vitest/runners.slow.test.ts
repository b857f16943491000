import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Number } from "effect"
import { Account, forgetful, repeating } from "../../../../examples/account.ts"
import { lostMessage, twoSingletons } from "../../../../examples/effect.ts"
import type * as Application from "../../../exports/effect-cluster/Application.ts"
import { endless, failureOf, firstFailure, onlySmallest } from "../../support/exports/vitest/runnerFailures.ts"

/** Makes deposits while runners crash, and returns all balances together. */
const total = ({ chaos, inputs }: Application.DataCentre<2>) =>
  Effect.gen(function* () {
    const account = yield* Account.client
    const deposits = inputs(30)
    const deposit = (n: number) => account(`a${n % 3}`).Deposit({ id: `${n}`, amount: 1 })
    yield* Effect.forkScoped(chaos({ seconds: 30, kinds: ["crash"] }))
    yield* Effect.forEach(deposits, (n) => Effect.delay(deposit(n), n * 1000), { concurrency: "unbounded" })
    const last = (name: string) => account(name).Deposit({ id: `${name} last`, amount: 0 })
    assert.strictEqual(Number.sumAll(yield* Effect.forEach(["a0", "a1", "a2"], last)), deposits.length)
  })

/** Shown if this version of Effect has no such fault. */
const mended =
  "Effect has mended this: remove it from examples/effect.ts, and from workbench/docs/effect-cluster.md if it is there"

describe("it.runners", () => {
  it.live("finds the message that Effect loses in a deploy, with one call and one stop", () =>
    Effect.gen(function* () {
      const message = yield* firstFailure(lostMessage.layer, lostMessage.program)
      assert.match(message, /^Smallest case: [\d.]+ stop n\d; inputs \d+$/m, mended)
      assert.match(
        message,
        /^The run went wrong between \S+ s and \S+ s\. Replays .* failed in the same way .* \d+ of \d+ times/m
      )
      const [, repeated] = /^To run it again: GLOMERS_SEED='([^']+)' npx vitest run test\/account/m.exec(message)!
      const again = (yield* failureOf(lostMessage.layer, lostMessage.program, repeated!))!
      assert.strictEqual(again.replace(/All of it: .*/, ""), message.replace(/All of it: .*/, ""))
    }).pipe(Effect.provideService(Clock.Clock, endless))
  )

  it.live("finds the singleton that Effect runs twice after a pause", () =>
    Effect.map(firstFailure(twoSingletons.layer, twoSingletons.program), (message) =>
      assert.match(message, /^ticks of a singleton[^]*^Smallest case: [\d.]+ pause n\d/m, mended)
    ).pipe(onlySmallest)
  )

  it.live("finds state that is only in memory", () =>
    Effect.map(firstFailure(forgetful, total), (message) =>
      assert.match(message, /^expected \d+ to equal \d+[^]*^Smallest case: [\d.]+ crash n\d/m)
    ).pipe(onlySmallest)
  )

  it.live("finds a handler that is not idempotent", () =>
    Effect.map(firstFailure(repeating, total), (message) =>
      assert.match(message, /^expected \d+ to equal \d+[^]*^Smallest case: [\d.]+ crash n\d/m)
    ).pipe(onlySmallest)
  )
})
