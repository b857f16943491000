import { assert, describe, it, vi } from "@effect/vitest"
import { Effect, Exit, Layer, Option } from "effect"
import { Account, forgetful, layer } from "../../../../examples/account.ts"
import { lostMessage } from "../../../../examples/effect.ts"
import * as runners from "../../../exports/vitest/runners.ts"
import * as Application from "../../../exports/effect-cluster/Application.ts"

const context = { task: { name: "counts", file: { filepath: `${process.cwd()}/test/account.test.ts` } } }
const options = { runners: 2, timeLimit: "10 minutes", shardingConfig: { shardsPerGroup: 12 } } as const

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

  it.live("requires a Node with SQLite, and names the versions that have it", () =>
    Effect.gen(function* () {
      const spy = vi.spyOn(process, "getBuiltinModule").mockReturnValue(undefined as never)
      const exit = yield* Effect.exit(runners.run(layer, options, () => Effect.void, "1", context))
      spy.mockRestore()
      assert.match(String(exit), /it\.runners needs the module node:sqlite, which Node 24 has/)
    })
  )
})
