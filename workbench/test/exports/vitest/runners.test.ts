import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option } from "effect"
import { Account, forgetful, layer } from "../../../../examples/account.ts"
import { lostMessage } from "../../../../examples/effect.ts"
import * as Application from "../../../exports/effect-cluster/Application.ts"
import { parseOrThrow } from "../../../world/faults/Intervention.ts"

const options = { runners: 2, timeLimit: "10 minutes", shardingConfig: { shardsPerGroup: 12 } } as const

const hanging = () => Effect.addFinalizer(() => Effect.never)

/** The numbers that a test draws from `Math.random`, in its fiber and in promises. */
const drawing = (seed: string, rounds: number) =>
  Application.run(Layer.empty, options, { seed }, () =>
    Effect.replicateEffect(
      Effect.all([Effect.sync(() => Math.random()), Effect.promise(() => Promise.resolve().then(() => Math.random()))]),
      rounds
    )
  ).pipe(Effect.flatMap(({ exit }) => exit))

describe("it.runners", () => {
  it.live("repeats a run and its logs byte for byte", () =>
    Effect.gen(function* () {
      const [one, again, other] = yield* Effect.forEach(["7", "7", "8"], (seed) =>
        Effect.map(Application.run(layer, options, { seed }, lostMessage.program), ({ record }) =>
          JSON.stringify(record)
        )
      )
      assert.include(one, "Account.Deposit")
      assert.isTrue(one === again)
      assert.isFalse(one === other)
    })
  )

  it.live("replays the same messages up to the moment at which the seed changes", () =>
    Effect.gen(function* () {
      const fromNanos = 12e9
      const [before, after] = yield* Effect.forEach([undefined, { fromNanos, seed: "1" }], (future) =>
        Effect.map(Application.run(layer, options, { seed: "7" }, lostMessage.program, future), ({ record }) =>
          record.journal.map((entry) => ({ ...entry, message: JSON.stringify(entry.message) }))
        )
      )
      const shared = before!.findIndex(({ timeNanos }) => timeNanos >= fromNanos)
      assert.isAbove(shared, 100)
      assert.deepStrictEqual(after!.slice(0, shared), before!.slice(0, shared))
      assert.notDeepEqual(after, before)
    })
  )

  it.live("keeps in-memory state as long as nothing fails", () =>
    Effect.gen(function* () {
      const balances = Effect.gen(function* () {
        const account = (yield* Account.client)("ada")
        return yield* Effect.forEach(["1", "2", "3", "4", "5"], (id) =>
          Effect.delay(account.Deposit({ id, amount: 1 }), "20 seconds")
        )
      })
      const { exit } = yield* Application.run(forgetful, options, { seed: "1" }, () => balances)
      assert.deepStrictEqual(exit, Exit.succeed([1, 2, 3, 4, 5]))
    })
  )

  it.live("queries the database for ids that are too large for a number", () =>
    Effect.gen(function* () {
      const { exit } = yield* Application.run(layer, options, { seed: "1" }, ({ database }) =>
        Effect.gen(function* () {
          yield* (yield* Account.client)("ada").Deposit({ id: "1", amount: 7 })
          return database.query(
            "SELECT typeof(m.id) AS type, m.id, amount FROM cluster_messages m, deposits WHERE kind = ?",
            0
          )
        })
      )
      const [row] = Exit.getSuccess(exit).pipe(Option.getOrThrow)
      assert.deepInclude(row, { type: "integer", amount: 7 })
      assert.typeOf(row!["id"], "bigint")
    })
  )

  it.live("restarts a runner that exits, but not an application that cannot start", () =>
    Effect.gen(function* () {
      let starts = 0
      const ending = Layer.effectDiscard(
        Effect.suspend(() => (++starts === 4 ? Effect.die(new Error("no more")) : Effect.void))
      )
      const restarted = yield* Application.run(ending, options, { seed: "1" }, ({ runners: [one] }) =>
        Effect.andThen(one.restart, Effect.sleep("5 seconds"))
      )
      assert.strictEqual(String(restarted.exit), String(Exit.void))
      assert.strictEqual(starts, 5)
      const broken = Layer.effectDiscard(Effect.die(new Error("no more")))
      const { exit } = yield* Application.run(broken, options, { seed: "1" }, () => Effect.void)
      assert.include(String(exit), "no more")
    })
  )

  /** Makes a deposit when the scope closes, and notes the balance. */
  const depositingAtEnd = Effect.fnUntraced(function* (balances: Array<number>) {
    const account = (yield* Account.client)("ada")
    const deposit = Effect.orDie(account.Deposit({ id: "last", amount: 7 }))
    yield* Effect.addFinalizer(() => Effect.map(deposit, (balance) => balances.push(balance)))
  })

  it.live.each([Exit.void, Exit.fail("an assertion")])("lets a finalizer call an entity after a %s", (end) =>
    Effect.gen(function* () {
      const balances: Array<number> = []
      const program = () => Effect.andThen(depositingAtEnd(balances), end)
      const { exit } = yield* Application.run(layer, options, { seed: "1" }, program)
      assert.deepStrictEqual([String(exit), balances], [String(end), [7]])
    })
  )

  it.live(
    "ends the faults of a chaos that the end of the test interrupts, so that a finalizer reaches its entity",
    () =>
      Effect.gen(function* () {
        const balances: Array<number> = []
        const faults = parseOrThrow("1 crash n0, 1 crash n1")
        const { exit } = yield* Application.run(layer, options, { seed: "1", faults }, ({ chaos }) =>
          Effect.gen(function* () {
            yield* depositingAtEnd(balances)
            yield* Effect.forkScoped(chaos({ seconds: 60 }))
            yield* Effect.sleep("5 seconds")
          })
        )
        assert.deepStrictEqual([String(exit), balances], [String(Exit.void), [7]])
      })
  )

  it.live("fails a test whose finalizer outlasts the time limit", () =>
    Effect.gen(function* () {
      const { exit } = yield* Application.run(layer, { ...options, timeLimit: "5 seconds" }, { seed: "1" }, hanging)
      assert.include(String(exit), "has a finalizer that has not ended after 5s")
    })
  )

  it.live("gives concurrent tests the random numbers of their own seeds, and leaves Math.random to all others", () =>
    Effect.gen(function* () {
      const original = Math.random
      // The test that began first also ends first.
      const both = [drawing("1", 5), drawing("2", 50)]
      const alone = yield* Effect.all(both)
      const bystander = Effect.forever(
        Effect.delay(
          Effect.sync(() => Math.random()),
          0
        )
      )
      const together = yield* Effect.raceFirst(Effect.all(both, { concurrency: 2 }), bystander)
      assert.strictEqual(Math.random, original)
      assert.deepStrictEqual(together, alone)
    })
  )
})
