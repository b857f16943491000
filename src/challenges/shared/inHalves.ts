/** Finds the items of a batch that a store refuses as too long, so that the others can succeed. */
import { Array, Effect, Result } from "effect"
import type { RpcError } from "../../index.ts"

/**
 * Runs a batch, and returns the outcome of each item. A batch that is refused with `MalformedRequest` is split into
 * halves, which run one after the other. So one item that is too long costs few round trips, and fails alone.
 */
export const inHalves = <A, B>(
  batch: ReadonlyArray<A>,
  run: (part: ReadonlyArray<A>) => Effect.Effect<ReadonlyArray<Result.Result<B, RpcError>>, RpcError>
): Effect.Effect<ReadonlyArray<Result.Result<B, RpcError>>> =>
  Effect.catch(run(batch), (error) =>
    error._tag === "MalformedRequest" && batch.length > 1
      ? Effect.map(
          Effect.forEach(Array.split(batch, 2), (half) => inHalves(half, run)),
          Array.flatten
        )
      : Effect.succeed(batch.map(() => Result.fail(error)))
  )
