/**
 * A bank on Effect's cluster: a transfer is a workflow, so it resumes where it left off if its runner crashes.
 */
import { Effect, Layer, Schema } from "effect"
import { ClusterWorkflowEngine } from "effect/cluster"
import { SqlClient } from "effect/sql"
import { Activity, Workflow } from "effect/workflow"

export const Transfer = Workflow.make("Transfer", {
  payload: { id: Schema.String, from: Schema.String, to: Schema.String, amount: Schema.Int },
  idempotencyKey: ({ id }) => id
})

const createTable = Effect.flatMap(
  SqlClient.SqlClient,
  (sql) => sql`CREATE TABLE IF NOT EXISTS bookings (id TEXT PRIMARY KEY, account TEXT, amount INTEGER)`
)

/** An activity may run again after a crash, so a booking is stored under its id. */
const book = Effect.fn("book")(function* (id: string, account: string, amount: number) {
  const sql = yield* SqlClient.SqlClient
  yield* Effect.orDie(sql`INSERT OR IGNORE INTO bookings VALUES (${id}, ${account}, ${amount})`)
})

export const layer = Transfer.toLayer(
  Effect.fnUntraced(function* ({ amount, from, id, to }) {
    yield* Activity.make({ name: "Withdraw", execute: book(`${id} withdraw`, from, -amount) })
    yield* Activity.make({ name: "Deposit", execute: book(`${id} deposit`, to, amount) })
  })
).pipe(Layer.provide(Layer.effectDiscard(createTable)), Layer.provideMerge(ClusterWorkflowEngine.layer))
