import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, type Layer, Number, type Scope } from "effect"
import * as account from "../../../../examples/account.ts"
import * as bank from "../../../../examples/bank.ts"
import { isStrike } from "../../../world/faults/Intervention.ts"
import * as Application from "../../../exports/effect-cluster/Application.ts"

/** The seeds of each application. */
const seeds = globalThis.Number(process.env["SEEDS"] ?? 10)

/** A deploy is missing here, since Effect itself loses messages in one. */
const kinds = ["crash", "pause", "partition", "clock"] as const

const deposits = ({ chaos, inputs }: Application.DataCentre<3>) =>
  Effect.gen(function* () {
    const client = yield* account.Account.client
    const deposit = (n: number) => client(`a${n % 3}`).Deposit({ id: `${n}`, amount: 1 })
    yield* Effect.forkScoped(chaos({ seconds: 60, kinds }))
    yield* Effect.forEach(inputs(30), (n) => Effect.delay(deposit(n), n * 2000), { concurrency: "unbounded" })
    const last = (name: string) => client(name).Deposit({ id: `${name} last`, amount: 0 })
    assert.strictEqual(Number.sumAll(yield* Effect.forEach(["a0", "a1", "a2"], last)), 30)
  })

const transfer = (n: number) => bank.Transfer.execute({ id: `${n}`, from: "ada", to: `a${n % 3}`, amount: n })

const transfers = ({ chaos, database, inputs }: Application.DataCentre<3>) =>
  Effect.gen(function* () {
    yield* Effect.forkScoped(chaos({ seconds: 60, kinds }))
    yield* Effect.forEach(inputs(20), (n) => Effect.delay(transfer(n), n * 3000), { concurrency: "unbounded" })
    const booked = database.query("SELECT count(*) AS bookings, sum(amount) AS total FROM bookings")
    assert.deepStrictEqual(booked, [{ bookings: 40, total: 0 }])
  })

/** The seeds that fail, each of which had six faults or more. */
const blamed = Effect.fnUntraced(function* <A, E>(
  application: Layer.Layer<A, E, Application.Platform>,
  program: (
    dataCentre: Application.DataCentre<3>
  ) => Effect.Effect<unknown, unknown, A | Application.Platform | Scope.Scope>
) {
  const found: Array<string> = []
  const options = { runners: 3, shardingConfig: { shardsPerGroup: 12 } } as const
  for (let seed = 1; seed <= seeds; seed++) {
    const { exit, repeated } = yield* Application.run(application, options, { seed: `${seed}` }, program)
    assert.isAtLeast(repeated.faults.filter(isStrike).length, 6)
    if (Exit.isFailure(exit)) {
      found.push(`${seed}: ${Cause.pretty(exit.cause)}`)
    }
  }
  return found
})

describe("correct applications", { timeout: seeds * 30_000 }, () => {
  it.live("are not blamed: entities", () =>
    Effect.map(blamed(account.layer, deposits), (found) => assert.deepStrictEqual(found, []))
  )

  it.live("are not blamed: workflows", () =>
    Effect.map(blamed(bank.layer, transfers), (found) => assert.deepStrictEqual(found, []))
  )
})
