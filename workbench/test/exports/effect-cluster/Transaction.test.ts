import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Schedule, Schema, type Scope } from "effect"
import { SqlClient, SqlError } from "effect/sql"
import * as Application from "../../../exports/effect-cluster/Application.ts"

const tables = [
  "CREATE TABLE IF NOT EXISTS rows (number INTEGER PRIMARY KEY, owner INTEGER, step INTEGER, UNIQUE (owner, step))",
  "CREATE TABLE IF NOT EXISTS lines (number INTEGER REFERENCES rows DEFERRABLE INITIALLY DEFERRED)"
]

const withTables = Effect.tap(SqlClient.SqlClient, (sql) => Effect.forEach(tables, (text) => sql.unsafe(text)))

const insert = (sql: SqlClient.SqlClient, owner: number, step: number) =>
  sql`INSERT INTO rows (owner, step) VALUES (${owner}, ${step}) RETURNING number`

const whileRetryable = (effect: Effect.Effect<unknown, SqlError.SqlError>) =>
  Effect.retry(effect, { while: ({ isRetryable }) => isRetryable, schedule: Schedule.spaced("1 second") })

/** Each step of a transaction first stores a row. These statements follow, and a failure of any of them is tolerated. */
const sequels = {
  nothing: () => Effect.void,
  shortWait: () => Effect.sleep("500 millis"),
  longWait: () => Effect.sleep("6 seconds"),
  read: (sql: SqlClient.SqlClient) => sql`SELECT count(*) FROM rows`,
  duplicate: insert,
  retried: (sql: SqlClient.SqlClient) => whileRetryable(sql`SELECT 1`),
  nestedRetried: (sql: SqlClient.SqlClient) => whileRetryable(sql.withTransaction(sql`SELECT 1`)),
  nested: (sql: SqlClient.SqlClient, owner: number, step: number) =>
    sql.withTransaction(Effect.andThen(insert(sql, owner, -1), insert(sql, owner, step))),
  // The next two prevent the commit: SQLite ends the transaction at once, or refuses its COMMIT.
  rollback: (sql: SqlClient.SqlClient, owner: number, step: number) =>
    sql`INSERT OR ROLLBACK INTO rows (owner, step) VALUES (${owner}, ${step})`,
  deferred: (sql: SqlClient.SqlClient) => sql`INSERT INTO lines VALUES (-1)`
}

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

const Transaction = Schema.Struct({
  process: between(0, 2),
  beginMillis: Schema.Literals([0, 300, 1000, 4000]),
  steps: Schema.NonEmptyArray(
    Schema.Literals(["nothing", "shortWait", "longWait", "read", "duplicate", "nested", "retried", "nestedRetried"])
  ).check(Schema.isMaxLength(4)),
  last: Schema.Literals(["nothing", "shortWait", "longWait", "duplicate", "nested", "rollback", "deferred"]),
  end: Schema.Literals(["commit", "optional statement", "own error", "timeout"])
})

const Pause = Schema.Struct({
  runner: Schema.Literals([0, 1]),
  beginMillis: Schema.Literals([10, 250, 1200, 4200]),
  seconds: Schema.Literals([3, 8])
})

const perform = (sql: SqlClient.SqlClient, owner: number, { end, last, steps }: typeof Transaction.Type) => {
  let hasReachedEnd = false
  const transaction = Effect.gen(function* () {
    for (const [step, name] of [...steps, last].entries()) {
      yield* insert(sql, owner, step)
      const sequel: Effect.Effect<unknown, unknown> = sequels[name](sql, owner, step)
      yield* Effect.ignore(sequel)
    }
    hasReachedEnd = true
    yield* end === "optional statement" ? Effect.ignore(sql`SELECT 1`) : Effect.void
    yield* end === "own error" ? Effect.fail(end) : end === "timeout" ? Effect.never : Effect.void
  }).pipe(sql.withTransaction)
  const limited = Effect.timeoutOrElse(transaction, { duration: "12 seconds", orElse: () => Effect.fail("timeout") })
  return Effect.map(Effect.exit(end === "timeout" ? limited : transaction), (exit) => ({ exit, hasReachedEnd }))
}

const reasonOf = (effect: Effect.Effect<unknown, SqlError.SqlError>) =>
  Effect.map(Effect.flip(effect), ({ reason }) => reason._tag)

const until = (isDone: () => boolean) => Effect.repeat(Effect.sleep(100), { until: isDone })

const options = { runners: 2, shardingConfig: { shardsPerGroup: 2 }, timeLimit: "4 minutes" } as const

/** Runs a program in the test's own member, without faults. */
const run = <A, E>(program: (sql: SqlClient.SqlClient) => Effect.Effect<A, E, Scope.Scope>) =>
  Application.run(Layer.empty, { ...options, runners: 1 }, { seed: "1" }, () =>
    Effect.flatMap(withTables, program)
  ).pipe(Effect.flatMap(({ exit }) => exit))

/** Like `run`, but after a second, a runner inserts a row of the owner 1. */
const withOtherWriter = Effect.fnUntraced(function* (program) {
  const clients: Array<SqlClient.SqlClient> = []
  const layer = Layer.effectDiscard(Effect.map(withTables, (sql) => clients.push(sql)))
  const finished = yield* Application.run(layer, options, { seed: "1" }, () =>
    Effect.gen(function* () {
      const sql = yield* SqlClient.SqlClient
      const other = clients.find((each) => each !== sql)!
      yield* Effect.forkScoped(Effect.delay(insert(other, 1, 0), "1 second"))
      return yield* program(sql)
    })
  )
  return yield* finished.exit
})

describe("a transaction in the database of it.runners", () => {
  it.live.prop(
    "stores all of its rows or none, as its result says, and leaves every runner able to query",
    [
      Schema.Array(Transaction).check(Schema.isBetweenLength(3, 6)),
      Schema.Array(Pause).check(Schema.isMaxLength(2)),
      between(1, 1000)
    ],
    ([transactions, pauses, seed]) =>
      Effect.gen(function* () {
        const results = new Map<number, Effect.Success<ReturnType<typeof perform>>>()
        let [processes, answering, hasBegun] = [0, 0, false]
        // Both runners and the test's own member build this layer.
        const work = Effect.gen(function* () {
          const [sql, process] = [yield* withTables, processes++]
          yield* until(() => hasBegun)
          yield* Effect.forEach(
            [...transactions.entries()].filter(([, each]) => each.process === process),
            ([owner, each]) =>
              Effect.map(Effect.delay(perform(sql, owner, each), each.beginMillis), (result) =>
                results.set(owner, result)
              ),
            { concurrency: "unbounded" }
          )
          yield* until(() => results.size === transactions.length)
          yield* sql.withTransaction(sql`SELECT * FROM rows`)
          answering += 1
        })
        // A transaction that hangs cannot be interrupted, so the end of the run must not wait for it.
        const layer = Layer.effectDiscard(Effect.forkDetach(work))
        const finished = yield* Application.run(layer, options, { seed: `${seed}` }, ({ database, runners }) =>
          Effect.gen(function* () {
            hasBegun = true
            for (const { beginMillis, runner, seconds } of pauses) {
              const { pause, resume } = runners[runner]
              const paused = Effect.andThen(pause, Effect.delay(resume, seconds * 1000))
              yield* Effect.forkScoped(Effect.delay(paused, beginMillis))
            }
            yield* until(() => answering === 3)
            return database.query("SELECT owner, step FROM rows ORDER BY step")
          })
        )
        const rows = yield* finished.exit

        for (const [owner, { end, last, steps }] of transactions.entries()) {
          const { exit, hasReachedEnd } = results.get(owner)!
          const stored = rows.filter((row) => row["owner"] === owner).map((row) => row["step"])
          assert.deepStrictEqual(stored, Exit.isSuccess(exit) ? [...[...steps, last].keys()] : [])
          assert.isFalse(Exit.hasDies(exit))
          const error = Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
          if (hasReachedEnd && (end === "own error" || end === "timeout")) {
            assert.strictEqual(error, end)
          } else if (hasReachedEnd && (last === "rollback" || last === "deferred")) {
            assert.isTrue(SqlError.isSqlError(error))
          } else if (error !== undefined && error !== "timeout") {
            assert.isTrue(SqlError.isSqlError(error) && error.isRetryable)
          }
        }
      }),
    { arbitrary: { runs: 40, maxShrinks: 10 } }
  )

  const beginnings = {
    "reads the time": (sql: SqlClient.SqlClient) =>
      Effect.andThen(insert(sql, 0, 0), sql`SELECT CURRENT_TIMESTAMP, unixepoch('subsec')`),
    "changes its result in place": (sql: SqlClient.SqlClient) =>
      Effect.map(insert(sql, 0, 0), (rows) => (rows as Array<unknown>).pop()),
    "keeps a row of a failed statement": (sql: SqlClient.SqlClient) =>
      Effect.flip(sql`INSERT OR FAIL INTO rows (owner, step) VALUES (0, 0), (0, 0)`)
  }

  it.live.each(Object.entries(beginnings))("commits after a long wait without other writers, if it %s", ([, begin]) =>
    run(
      Effect.fnUntraced(function* (sql) {
        const begun: Effect.Effect<unknown, unknown> = begin(sql)
        yield* sql.withTransaction(Effect.andThen(begun, Effect.sleep("8 seconds")))
        assert.lengthOf(yield* sql`SELECT * FROM rows`, 1)
      })
    )
  )

  it.live("reports a violated constraint only for the statement that violates it", () =>
    run(
      Effect.fnUntraced(function* (sql) {
        const reasons: Array<string> = []
        const ended = Effect.gen(function* () {
          yield* insert(sql, 0, 0)
          reasons.push(yield* reasonOf(sequels.rollback(sql, 0, 0)), yield* reasonOf(insert(sql, 0, 1)))
        })
        yield* Effect.flip(sql.withTransaction(ended))
        reasons.push(yield* reasonOf(sql.withTransaction(sequels.deferred(sql))))
        assert.deepStrictEqual(reasons, ["UniqueViolation", "UnknownError", "ConstraintError"])
        assert.isEmpty(yield* sql`SELECT * FROM rows`)
      })
    )
  )

  it.live.each(["retried", "nestedRetried"] as const)(
    "fails as a whole with a retryable error after a conflict, even if a part of it is %s",
    (name) =>
      Effect.gen(function* () {
        const error = yield* withOtherWriter((sql) =>
          Effect.flip(sql.withTransaction(Effect.all([insert(sql, 0, 0), sequels.longWait(), sequels[name](sql)])))
        )
        assert.isTrue(error.isRetryable)
      })
  )

  it.live("gives only the first statement after a conflict a retryable error", () =>
    Effect.gen(function* () {
      const errors = []
      yield* withOtherWriter((sql) => {
        const failing = Effect.map(Effect.flip(sql`SELECT 1`), (error) => errors.push(error))
        return Effect.flip(sql.withTransaction(Effect.all([insert(sql, 0, 0), sequels.longWait(), failing, failing])))
      })
      assert.deepStrictEqual(
        errors.map(({ isRetryable, reason }) => [reason._tag, isRetryable]),
        [
          ["LockTimeoutError", true],
          ["UnknownError", false]
        ]
      )
    })
  )

  it.live.each([
    { idle: "4900 millis", owners: [0, 1] },
    { idle: "5100 millis", owners: [1] }
  ])("keeps its lock for 5 s, so after $idle the rows have the owners $owners", ({ idle, owners }) =>
    Effect.gen(function* () {
      const rows = yield* withOtherWriter(
        Effect.fnUntraced(function* (sql) {
          yield* Effect.ignore(sql.withTransaction(Effect.andThen(insert(sql, 0, 0), Effect.sleep(idle))))
          yield* Effect.sleep("1 second")
          return yield* sql`SELECT owner FROM rows ORDER BY number`
        })
      )
      assert.deepStrictEqual(
        rows.map(({ owner }) => owner),
        owners
      )
    })
  )

  const [insertLine, insertRow] = ["INSERT INTO lines VALUES (1)", "INSERT OR ROLLBACK INTO rows (number) VALUES (1)"]

  it.live.each([
    { before: [insertLine], failing: "commit", after: ["rollback transaction;", insertRow] },
    { before: [insertLine], failing: "commit", after: [insertRow, "commit"] },
    { before: [insertRow], failing: insertRow, after: ["begin", insertRow, "commit"] }
  ])("that is written by hand goes on after a failed $failing with $after", ({ after, before, failing }) =>
    run(
      Effect.fnUntraced(function* (sql) {
        const connection = yield* sql.reserve
        const execute = (text: string) => connection.executeValues(text, [])
        yield* Effect.forEach(["begin", ...before], execute)
        yield* Effect.flip(execute(failing))
        yield* Effect.forEach(after, execute)
        assert.lengthOf(yield* sql`SELECT * FROM rows`, 1)
      })
    )
  )
})
