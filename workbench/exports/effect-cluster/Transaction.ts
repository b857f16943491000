/**
 * The transaction of one session of the simulated database. It commits all of its statements or none.
 *
 * An idle transaction is suspended: it is rolled back, so other sessions can write. When it continues, its statements
 * are replayed. It is aborted if their results differ, or if SQLite ends it. An aborted transaction is rolled back at
 * once, and refuses further statements until its client rolls it back too, or begins another transaction.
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

/**
 * The error of a statement after a replay that differed. Only the first such statement gets a retryable error, because
 * an application that retries single statements would otherwise never reach its ROLLBACK.
 */
export class Conflict extends Error {
  readonly errcode: number | undefined

  constructor(isRetryable: boolean) {
    super("could not serialize access due to a concurrent update")
    this.errcode = isRetryable ? sqliteBusy : undefined
  }
}

export const make = (): Transaction => ({ done: [], state: "running" })

/** Executes the next statement of a session. No other session may have a transaction open in SQLite. */
export const execute = (
  transaction: Transaction,
  engine: Engine,
  statement: Statement,
  nanos: number
): Result.Result<unknown, unknown> => {
  const wasSuspended = transaction.state === "suspended"
  if (wasSuspended) {
    resume(transaction, engine)
  }
  if (transaction.state !== "running" && !begin.test(statement.sql)) {
    return answerAborted(transaction, statement, wasSuspended)
  }
  transaction.state = "running"
  const wasOpen = engine.sqlite.isTransaction
  const result = engine.perform(statement, nanos)
  if (wasOpen && Result.isFailure(result) && !engine.sqlite.isTransaction) {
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

const answerAborted = (
  transaction: Transaction,
  { sql }: Statement,
  isFirst: boolean
): Result.Result<unknown, unknown> => {
  if (rollback.test(sql)) {
    transaction.state = "running"
  }
  // The client's clean-up succeeds, because Effect would otherwise replace the application's own error with a defect.
  if (cleanUp.test(sql)) {
    return Result.succeed([])
  }
  return Result.fail(
    transaction.state === "conflicting" ? new Conflict(isFirst) : new Error("the transaction has already ended")
  )
}

/** A copy of the rows or of the error, since the application may change the originals. */
const outcomeOf = (result: Result.Result<unknown, unknown>): unknown => structuredClone(Result.merge(result))

const begin = /^\s*BEGIN\b/i
const rollback = /^\s*ROLLBACK(\s+TRANSACTION)?[\s;]*$/i
/** Rolls back a transaction or a savepoint, or releases a savepoint. */
const cleanUp = /^\s*(ROLLBACK|RELEASE)\b/i

/** The code of `SQLITE_BUSY`, which Effect classifies as retryable. */
const sqliteBusy = 5
