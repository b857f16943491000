/**
 * Aborts transactions at random, to test that no write of an aborted transaction is ever visible.
 *
 * A transaction runs in a pure step, which cannot draw a random number. So a node draws the {@link Ending} first, runs
 * the transaction, and passes the result through {@link finish} before it commits anything. State is immutable, so the
 * rollback is to drop that result with its writes.
 */
import { Context, Effect, Layer, Random, Result } from "effect"
import { type NodeProgram, RpcError } from "../../index.ts"

/** Makes a node abort the fraction `rate` of its writing transactions. */
export const withAborts = (node: NodeProgram.NodeLayer, rate: number): NodeProgram.NodeLayer =>
  Layer.provide(node, Layer.succeed(AbortRate, rate))

/** Whether a transaction commits or aborts after it has run. */
export type Ending = "commit" | "abort"

/** Decides at random whether a transaction commits or aborts. A read-only transaction always commits. */
export type Draw = (txn: ReadonlyArray<readonly [f: string, ...unknown[]]>) => Effect.Effect<Ending>

/** Makes the {@link Draw} for this node's rate. */
export const makeDraw: Effect.Effect<Draw> = Effect.gen(function* () {
  const rate = yield* AbortRate
  const atRandom = Effect.map(Random.next, (chance): Ending => (chance < rate ? "abort" : "commit"))
  return (txn) => (rate > 0 && txn.some(([f]) => f !== "r") ? atRandom : Effect.succeed("commit"))
})

/** Returns the outcome of a transaction, or the definite error `TxnConflict` if its ending is to abort. */
export const finish = <A, E>(
  executed: Result.Result<A, E>,
  ending: Ending
): Result.Result<A, E | RpcError.TxnConflict> =>
  ending === "abort" && Result.isSuccess(executed)
    ? Result.fail(new RpcError.TxnConflict({ text: "aborted" }))
    : executed

const AbortRate = Context.Reference<number>("glomers/challenges/transactions/AbortRate", { defaultValue: () => 0 })
