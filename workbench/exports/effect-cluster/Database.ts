/**
 * A simulated database server: SQLite in memory, with the time of the simulation.
 *
 * So Effect's own `SqlMessageStorage` and `SqlRunnerStorage` run as in production, and so do the queries of the
 * application. One transaction runs at a time, and others wait for it.
 */
import { Context, Effect, Layer, Option, Record, Result, Stream } from "effect"
import * as Reactivity from "effect/reactivity/Reactivity"
import { SqlClient, type SqlConnection, SqlError, Statement } from "effect/sql"
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite"
import { getOrInsert } from "../../data/MultiMap.ts"
import { epochMillis, type VirtualTime } from "../../world/time/VirtualTime.ts"
import type { Connection, Port } from "./Connections.ts"
import * as Transaction from "./Transaction.ts"

/** Queries the database, bypassing the network. Only unsafe integers, such as message ids, are returned as `bigint`. */
export const query =
  (sqlite: DatabaseSync) =>
  (sql: string, ...params: ReadonlyArray<SQLInputValue>): ReadonlyArray<Record<string, unknown>> => {
    const statement = sqlite.prepare(sql)
    statement.setReadBigInts(true)
    return statement.all(...params).map((row) => Record.map(row, plain))
  }

const plain = (value: unknown): unknown =>
  typeof value === "bigint" && Number.isSafeInteger(Number(value)) ? Number(value) : value

export const hostName = "database"

/** A client's connection to the database. */
interface Session {
  readonly transaction: Transaction.Transaction
  /** Whether the session has used a table that does not belong to Effect's cluster. */
  isApplication: boolean
}

interface Query extends Transaction.Statement {
  readonly session: Session
  /** Resumes the client with the result. */
  readonly finish: (result: Result.Result<unknown, unknown>) => void
}

export const serve = (port: Port, time: VirtualTime): DatabaseSync => {
  const sqlite = new DatabaseSync(":memory:")
  /** The time that the running statement sees. A replayed statement sees the time of its first execution. */
  let statementNanos: number | undefined
  replaceTime(sqlite, () => new Date(epochMillis + (statementNanos ?? time.nowNanos()) / 1e6).toISOString())
  const prepared = new Map<string, StatementSync>()
  const engine: Transaction.Engine = {
    sqlite,
    perform: ({ run, sql }, nanos) => {
      statementNanos = nanos
      const result = Result.try(() => run(getOrInsert(prepared, sql, () => sqlite.prepare(sql))))
      statementNanos = undefined
      return result
    }
  }

  /** The session with an open transaction, and the queries of other sessions that wait for that transaction. */
  let holder: Session | undefined
  const waiting: Array<() => void> = []
  let statements = 0
  /** The application's open transaction in each process. Like SQLite's client, a process runs only one at a time. */
  const open = new Map<Connection<() => void>, Session>()

  const execute = (query: Query, connection: Connection<() => void>): void => {
    const { finish, session } = query
    if ((holder ?? session) !== session || (session.isApplication && (open.get(connection) ?? session) !== session)) {
      return void waiting.push(() => execute(query, connection))
    }
    const result = Transaction.execute(session.transaction, engine, query, time.nowNanos())
    connection.send("result", [], () => finish(result))
    if (!sqlite.isTransaction) {
      if (session.isApplication) {
        open.delete(connection)
      }
      return release()
    }
    if (session.isApplication) {
      open.set(connection, session)
    }
    holder = session
    statements += 1
    const last = statements
    time.after(session.isApplication ? busyNanos : idleNanos, () => {
      if (statements === last && holder === session) {
        Transaction.suspend(session.transaction, engine)
        release()
      }
    })
  }

  const release = () => {
    holder = undefined
    waiting.splice(0).forEach((query) => query())
  }

  port.listen<() => void, Query>((connection) => (query) => query && execute(query, connection))
  return sqlite
}

/** SQLite has one global lock. To imitate row locks, a transaction that is idle for this long is suspended. */
const idleNanos = 200e6

/** A transaction of the application keeps the lock for as long as SQLite's client waits for a lock. */
const busyNanos = 5e9

/** Connects a process to the server. */
export const client = (port: Port): Layer.Layer<SqlClient.SqlClient> => {
  const server = port.connect<Query, () => void>(hostName, (reply) => reply?.())

  const connection = (): SqlConnection.Connection => {
    const session: Session = { transaction: Transaction.make(), isApplication: false }
    const all = (sql: string, params: ReadonlyArray<unknown>, form: "rows" | "arrays" | "raw") =>
      Effect.withFiber<any, SqlError.SqlError>(({ context }) =>
        Effect.callback((resume) => {
          const run: Query["run"] = (statement) => {
            statement.setReadBigInts(Context.get(context, SqlClient.SafeIntegers))
            statement.setReturnArrays(form === "arrays")
            const method = form === "raw" && statement.columns().length === 0 ? "run" : "all"
            return statement[method](...(params as Array<SQLInputValue>))
          }
          const finish: Query["finish"] = (result) =>
            resume(Effect.try({ try: () => Result.getOrThrow(result), catch: toSqlError }))
          session.isApplication ||= /\b(INTO|FROM|UPDATE)\b/i.test(sql) && !sql.includes("cluster_")
          const shown = sql.trim().replaceAll(/\s+/g, " ")
          server.send(nameOf(shown), [shown, ...params.map(String)], { session, sql, run, finish })
        })
      )
    const rows: SqlConnection.Connection["execute"] = (sql, params, transform) =>
      transform ? Effect.map(all(sql, params, "rows"), transform) : all(sql, params, "rows")
    const values: SqlConnection.Connection["executeValues"] = (sql, params) => all(sql, params, "arrays")
    return {
      execute: rows,
      executeUnprepared: rows,
      executeRaw: (sql, params) => all(sql, params, "raw"),
      executeValues: values,
      executeValuesUnprepared: values,
      executeStream: (sql, params, transform) => Stream.fromIterableEffect(rows(sql, params, transform))
    }
  }

  return Layer.effect(
    SqlClient.SqlClient,
    SqlClient.make({
      driver: "sqlite-node",
      acquirer: Effect.sync(connection),
      compiler: Statement.makeCompilerSqlite(),
      beginTransaction: "BEGIN IMMEDIATE",
      releaseSavepoint: (name) => `RELEASE SAVEPOINT ${name}`,
      // SQLite keeps a transaction open if its COMMIT fails.
      onCommitFailure: (failed) => Effect.asVoid(failed.executeUnprepared("ROLLBACK", [], undefined)),
      spanAttributes: []
    }).pipe(Effect.map(withRetryableConflicts))
  ).pipe(Layer.provide(Reactivity.layer))
}

/** Makes a conflict retryable for the outermost transaction, even if the application has tolerated its first error. */
const withRetryableConflicts = (sql: SqlClient.SqlClient): SqlClient.SqlClient => {
  const { transactionService, withTransaction } = sql
  const outermost: typeof withTransaction = (effect) =>
    Effect.flatMap(Effect.serviceOption(transactionService), (outer) =>
      Option.isSome(outer) ? withTransaction(effect) : Effect.mapError(withTransaction(effect), retryableIfConflict)
    )
  return Object.assign(sql, { withTransaction: outermost })
}

const retryableIfConflict = <E>(error: E): E | SqlError.SqlError =>
  SqlError.isSqlError(error) && error.reason.cause instanceof Transaction.Conflict
    ? toSqlError(new Transaction.Conflict(true))
    : error

/** Effect classifies an error by its `errno`, which `node:sqlite` calls `errcode`. */
const toSqlError = (cause: unknown): SqlError.SqlError => {
  const error = Object.assign(cause as Error, { errno: (cause as { readonly errcode?: number }).errcode })
  const reason = SqlError.classifySqliteError(error, { message: "Failed to execute statement", operation: "execute" })
  return new SqlError.SqlError({ reason })
}

/** The verb and the table of a SQL statement, such as `INSERT cluster_messages`. */
const nameOf = (sql: string): string => {
  const [verb] = sql.split(" ", 1)
  const [, table] = /\b(?:INTO|FROM|UPDATE|EXISTS) "?(\w+)/i.exec(sql) ?? []
  return table === undefined ? `${verb}` : `${verb} ${table}`
}

/** Makes SQL's functions for the current time return the simulated time. */
const replaceTime = (sqlite: DatabaseSync, now: () => string) => {
  const plain = new DatabaseSync(":memory:")
  for (const name of ["date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"]) {
    // SQLite calls a deterministic function once for a statement, not for each row.
    sqlite.function(name, { varargs: true, deterministic: true }, (...args: Array<SQLInputValue>) => {
      // A missing time means now, even before the modifier `subsec`.
      const index = name === "strftime" ? 1 : 0
      if (args.length === index || /^subsec(ond)?$/i.test(String(args[index]))) {
        args.splice(index, 0, "now")
      }
      const call = plain.prepare(`SELECT ${name}(${args.map(() => "?").join()}) AS value`)
      // A number would reach SQL as REAL.
      call.setReadBigInts(true)
      return call.get(...args.map((arg) => (String(arg).toLowerCase() === "now" ? now() : arg)))!.value!
    })
  }
  sqlite.function("current_timestamp", () => now().slice(0, 19).replace("T", " "))
  sqlite.function("current_date", () => now().slice(0, 10))
  sqlite.function("current_time", () => now().slice(11, 19))
}
