/**
 * Accounts as entities of Effect's cluster, with their deposits in a database.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { ClusterSchema, Entity } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { SqlClient } from "effect/sql"

export const Account = Entity.make("Account", [
  Rpc.make("Deposit", {
    payload: { id: Schema.String, amount: Schema.Int },
    primaryKey: ({ id }) => id,
    success: Schema.Int
  }).annotate(ClusterSchema.Persisted, true)
])

/** Stands in for a request to another system. */
const askBank = Effect.sleep("500 millis")

const createTable = Effect.flatMap(
  SqlClient.SqlClient,
  (sql) => sql`CREATE TABLE IF NOT EXISTS deposits (id TEXT PRIMARY KEY, account TEXT, amount INTEGER)`
)

/** Replies with the balance. A deposit may be executed again after a crash, so it is stored under its id. */
export const layer = Account.toLayer(
  Effect.gen(function* () {
    const sql = yield* SqlClient.SqlClient
    const { entityId } = yield* Entity.CurrentAddress
    return Account.of({
      Deposit: Effect.fnUntraced(function* ({ payload: { amount, id } }) {
        yield* askBank
        yield* sql`INSERT OR IGNORE INTO deposits VALUES (${id}, ${entityId}, ${amount})`
        const [row] = yield* sql<{ balance: number }>`
          SELECT sum(amount) AS balance FROM deposits WHERE account = ${entityId}`
        return row!.balance
      }, Effect.orDie)
    })
  })
).pipe(Layer.provide(Layer.effectDiscard(createTable)))

/** Wrong: a balance that is kept only in memory restarts at 0 when another runner takes over. */
export const forgetful = Account.toLayer(
  Effect.gen(function* () {
    const balance = yield* Ref.make(0)
    return Account.of({ Deposit: ({ payload: { amount } }) => Ref.updateAndGet(balance, (sum) => sum + amount) })
  })
)

const createBalances = Effect.flatMap(
  SqlClient.SqlClient,
  (sql) => sql`CREATE TABLE IF NOT EXISTS balances (account TEXT PRIMARY KEY, balance INTEGER)`
)

/** Wrong: a deposit that is executed again, because its runner crashed before it replied, counts twice. */
export const repeating = Account.toLayer(
  Effect.gen(function* () {
    const sql = yield* SqlClient.SqlClient
    const { entityId } = yield* Entity.CurrentAddress
    return Account.of({
      Deposit: Effect.fnUntraced(function* ({ payload: { amount } }) {
        const [row] = yield* sql<{ balance: number }>`
          INSERT INTO balances VALUES (${entityId}, ${amount})
          ON CONFLICT DO UPDATE SET balance = balance + ${amount} RETURNING balance`
        yield* askBank
        return row!.balance
      }, Effect.orDie)
    })
  })
).pipe(Layer.provide(Layer.effectDiscard(createBalances)))
