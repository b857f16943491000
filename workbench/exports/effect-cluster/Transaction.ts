/**
 * The transaction of one session of the simulated database. It commits all of its statements or none.
 *
 * An idle transaction is suspended: it is rolled back, so other sessions can write. When it continues, its statements
 * are replayed. It is aborted if their results differ, if SQLite ends it, or if its COMMIT fails. An aborted
 * transaction is rolled back at once, and refuses further statements until its client rolls it back too.
 */
import { Result } from "effect"
import type { DatabaseSync, StatementSync } from "node:sqlite"
import { isDeepStrictEqual } from "node:util"

export interface Transaction {
  /** The statements so far, with their times and copies of their rows or errors. */
  readonly done: Array<{ readonly statement: Statement; readonly nanos: number; readonly outcome: unknown }>
  /** A session without a transaction is `running` too. */
  state: "running" | "suspended" | Abort
}

type Abort = "conflicting" | "ended"

export interface Statement {
  readonly sql: string
  readonly run: (prepared: StatementSync) => unknown
}

/** The one connection to SQLite, which all sessions share. */
export interface Engine {
  readonly sqlite: DatabaseSync
  /** Runs a statement, for which the current time is `nanos`. */
  readonly perform: (statement: Statement, nanos: number) => Result.Result<unknown, unknown>
}

export const make = (): Transaction => ({ done: [], state: "running" })

/** Executes the next statement of a session. No other session may have a transaction open in SQLite. */
export const execute = (
  transaction: Transaction,
  engine: Engine,
  statement: Statement,
  nanos: number
): Result.Result<unknown, unknown> => {
  if (transaction.state === "suspended") {
    resume(transaction, engine)
  }
  if (transaction.state !== "running") {
    return answerAborted(transaction, statement)
  }
  const wasOpen = engine.sqlite.isTransaction
  const result = engine.perform(statement, nanos)
  if (wasOpen && Result.isFailure(result) && (!engine.sqlite.isTransaction || commit.test(statement.sql))) {
    abort(transaction, engine, "ended")
  } else if (engine.sqlite.isTransaction) {
    transaction.done.push({ statement, nanos, outcome: outcomeOf(result) })
  } else {
    transaction.done.length = 0
  }
  return result
}

/** Releases SQLite's lock until the transaction's next statement. */
export const suspend = (transaction: Transaction, { sqlite }: Engine): void => {
  sqlite.exec("ROLLBACK")
  transaction.state = "suspended"
}

const resume = (transaction: Transaction, engine: Engine): void => {
  const isRepeatable = transaction.done.every(({ nanos, outcome, statement }) =>
    isDeepStrictEqual(outcomeOf(engine.perform(statement, nanos)), outcome)
  )
  if (isRepeatable) {
    transaction.state = "running"
  } else {
    abort(transaction, engine, "conflicting")
  }
}

const abort = (transaction: Transaction, { sqlite }: Engine, reason: Abort): void => {
  if (sqlite.isTransaction) {
    sqlite.exec("ROLLBACK")
  }
  transaction.done.length = 0
  transaction.state = reason
}

/** The client's clean-up succeeds, because Effect would replace the application's own error with a defect otherwise. */
const answerAborted = (transaction: Transaction, { sql }: Statement): Result.Result<unknown, unknown> => {
  if (rollback.test(sql)) {
    transaction.state = "running"
  }
  if (cleanUp.test(sql)) {
    return Result.succeed([])
  }
  return Result.fail(
    transaction.state === "conflicting"
      ? Object.assign(new Error("could not serialize access due to a concurrent update"), { errcode: sqliteBusy })
      : new Error("the transaction has already ended")
  )
}

/** A copy of the rows or of the error, since the application may change the originals. */
const outcomeOf = (result: Result.Result<unknown, unknown>): unknown => structuredClone(Result.merge(result))

const commit = /^\s*(COMMIT|END)\b/i
const rollback = /^\s*ROLLBACK(\s+TRANSACTION)?[\s;]*$/i
/** Rolls back a transaction or a savepoint, or releases a savepoint. */
const cleanUp = /^\s*(ROLLBACK|RELEASE)\b/i

/** The code of `SQLITE_BUSY`, which Effect classifies as retryable. */
const sqliteBusy = 5
