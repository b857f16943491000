/** Exact sums: validates additions, and never rounds a total. */
import { Effect } from "effect"
import { Abort, MalformedRequest, type RpcError } from "../../protocol/RpcError.ts"

/** A grow-only counter rejects negative deltas. A PN-counter (positive–negative) accepts them. */
export type Kind = "grow-only" | "positive-negative"

/**
 * Returns the new total. Fails with `MalformedRequest` if this kind of counter does not allow `delta`, and with `Abort`
 * if a JSON number could not hold the new total exactly.
 */
export const add = (kind: Kind, total: number | bigint, delta: number): Effect.Effect<number, RpcError> =>
  kind === "grow-only" && delta < 0
    ? Effect.fail(new MalformedRequest({ text: `delta: a grow-only counter cannot take ${delta}` }))
    : exact(BigInt(total) + BigInt(delta))

/** The sum of all totals. Fails with `Abort` if a JSON number cannot hold it exactly. */
export const sum = (totals: Iterable<number>): Effect.Effect<number, RpcError> => {
  let sum = 0n
  for (const total of totals) {
    sum += BigInt(total)
  }
  return exact(sum)
}

/** Converts a sum to a JSON number. Fails with `Abort` if the conversion would round. */
export const exact = (sum: bigint): Effect.Effect<number, RpcError> =>
  Number.isSafeInteger(Number(sum))
    ? Effect.succeed(Number(sum))
    : Effect.fail(new Abort({ text: `${sum} is too large for an exact JSON number` }))
