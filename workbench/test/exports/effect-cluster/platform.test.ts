import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, type Scope } from "effect"
import { ClusterSchema, Entity } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { SqlClient } from "effect/sql"
import { Account, layer } from "../../../../examples/account.ts"
import * as Application from "../../../exports/effect-cluster/Application.ts"

const options = { runners: 1, shardingConfig: { shardsPerGroup: 4 } } as const

const run = <A, E>(
  program: (dataCentre: Application.DataCentre<1>) => Effect.Effect<A, E, Application.Platform | Scope.Scope>
) => Effect.flatMap(Application.run(layer, options, { seed: "1" }, program), ({ exit }) => exit)

const Worker = Entity.make("Worker", [Rpc.make("Work").annotate(ClusterSchema.Persisted, true)])

/** Whether long partitions make an entity start `work` while another runner is still doing it. */
const runsTwice = Effect.fnUntraced(function* (work: Effect.Effect<void>, seed: string) {
  const running = new Set<string>()
  let isTwice = false
  const workers = Worker.toLayer({
    Work: ({ address: { entityId } }) =>
      Effect.acquireUseRelease(
        Effect.sync(() => {
          isTwice ||= running.has(entityId)
          running.add(entityId)
        }),
        () => work,
        () => Effect.sync(() => running.delete(entityId))
      )
  })
  const { exit } = yield* Application.run(workers, { ...options, runners: 2 }, { seed }, ({ chaos, inputs }) =>
    Effect.gen(function* () {
      const worker = yield* Worker.client
      yield* Effect.forEach(inputs(6), (n) => worker(`w${n}`).Work(undefined, { discard: true }))
      yield* Effect.sleep("1 second")
      yield* chaos({ seconds: 400, kinds: ["partition-long"] })
    })
  )
  yield* exit
  return isTwice
})

describe("the platform of it.runners", () => {
  it.live("gives SQL the simulated time, with or without 'now'", () =>
    run(({ database }) =>
      Effect.sync(() => {
        const [row] = database.query(`SELECT
          date() AS date, datetime() = datetime('now') AS datetime, julianday() = julianday('now') AS julianday,
          strftime('%Y %j') AS day, unixepoch() / 3600 AS hours, unixepoch('subsec') - unixepoch('now') < 1 AS subsec`)
        const expected = { date: "2026-01-01", datetime: 1, julianday: 1, day: "2026 001", hours: 490_896, subsec: 1 }
        assert.deepStrictEqual(row, expected)
      })
    )
  )

  it.live("reports errors and raw results as the SQLite client does", () =>
    run(
      Effect.fnUntraced(function* () {
        const sql = yield* SqlClient.SqlClient
        yield* sql`CREATE TABLE codes (code TEXT UNIQUE NOT NULL)`
        assert.deepEqual(
          { ...((yield* sql`INSERT INTO codes VALUES ('a')`.raw) as object) },
          { changes: 1, lastInsertRowid: 1 }
        )
        const errors = yield* Effect.forEach(["a", null], (code) =>
          Effect.flip(sql`INSERT INTO codes VALUES (${code})`)
        )
        assert.deepStrictEqual(
          errors.map(({ reason }) => reason._tag),
          ["UniqueViolation", "ConstraintError"]
        )
      })
    )
  )

  it.live.each([300, 8000])("commits concurrent transactions that wait %i ms between statements", (millis) =>
    run(
      Effect.fnUntraced(function* ({ database }) {
        const sql = yield* SqlClient.SqlClient
        yield* sql`INSERT INTO deposits VALUES ('1', 'ada', 10)`
        const transfer = Effect.gen(function* () {
          const [row] = yield* sql<{ amount: number }>`SELECT amount FROM deposits`
          yield* Effect.sleep(millis)
          yield* sql`UPDATE deposits SET amount = ${row!.amount - 1}`
        }).pipe(sql.withTransaction)
        yield* Effect.all([transfer, transfer, Effect.delay(transfer, 100)], { concurrency: 3 })
        assert.deepStrictEqual(database.query("SELECT amount FROM deposits"), [{ amount: 7 }])
      })
    )
  )

  it.live("closes the connections of a runner that ends", () =>
    run(
      Effect.fnUntraced(function* ({ journal, runners: [runner] }) {
        yield* (yield* Account.client)("ada").Deposit({ id: "1", amount: 1 })
        const { connection } = journal.find(({ message }) => message.body.type === "accept" && message.dest === "web")!
          .message.body
        yield* runner.stop
        yield* Effect.sleep("30 seconds")
        const sent = journal.filter(({ message }) => message.src === "n0" && message.body["connection"] === connection)
        assert.strictEqual(sent.at(-1)!.message.body.type, "close")
      })
    )
  )

  it.live.each([false, "client"] as const)("loses messages in a deploy unless they are uninterruptible: %s", (value) =>
    Effect.gen(function* () {
      const two = { runners: 2, shardingConfig: { shardsPerGroup: 12 } } as const
      const stored = yield* Effect.forEach(["1", "2", "3"], (seed) =>
        Application.run(layer, two, { seed }, ({ database, inputs, runners: [runner] }) =>
          Effect.gen(function* () {
            const client = yield* Account.annotateRpcs(ClusterSchema.Uninterruptible, value).client
            const deposit = (n: number) => Effect.exit(client(`a${n}`).Deposit({ id: `${n}`, amount: 1 }))
            yield* Effect.forkScoped(runner.stop)
            yield* Effect.forEach(inputs(10), deposit, { concurrency: "unbounded" })
            yield* Effect.sleep("1 minute")
            return database.query("SELECT id FROM deposits").length
          })
        ).pipe(Effect.flatMap(({ exit }) => exit))
      )
      assert.strictEqual(Math.min(...stored) === 10, value === "client", `stored: ${stored}`)
    })
  )

  it.live("has partitions that outlast the locks of shards", () =>
    Effect.gen(function* () {
      const short = { ...options, shardingConfig: { shardsPerGroup: 4, shardLockExpiration: "12 seconds" } } as const
      const { exit, repeated } = yield* Application.run(Layer.empty, short, { seed: "1" }, ({ chaos }) =>
        chaos({ seconds: 40, interval: "1 second", kinds: ["partition-long"] })
      )
      const times = repeated.faults.flatMap((fault) => ("seconds" in fault ? [fault.seconds] : []))
      assert.isTrue(Exit.isSuccess(exit))
      assert.isAbove(Math.max(...times.slice(1).map((seconds, index) => seconds - times[index]!)), 12)
    })
  )

  it.live("runs an entity on two runners during a long partition, but only if its handler is uninterruptible", () =>
    Effect.gen(function* () {
      const work = Effect.sleep("10 minutes")
      const overlapping = yield* Effect.findFirst(["1", "2", "3", "4", "5", "6", "7", "8", "9", "10"], (seed) =>
        runsTwice(Effect.uninterruptible(work), seed)
      )
      assert.isFalse(yield* runsTwice(work, yield* Effect.fromOption(overlapping)))
    })
  )
})
