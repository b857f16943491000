/** Exact arithmetic for counters: validates additions, and never rounds a total. */
import { Array, Result } from "effect"
import { RpcError } from "../../index.ts"

/** A grow-only counter rejects negative deltas. A PN-counter (positive–negative) accepts them. */
export type Kind = "grow-only" | "positive-negative"

/** A counter's total, or the error that says why it cannot be computed. */
export type Total = Result.Result<number, RpcError>

/** Returns the delta. Fails with `MalformedRequest` if this kind of counter does not allow it. */
export const validate = (kind: Kind, delta: number): Total =>
  kind === "grow-only" && delta < 0
    ? Result.fail(new RpcError.MalformedRequest({ text: `delta: a grow-only counter cannot take ${delta}` }))
    : Result.succeed(delta)

/** Adds a delta to a total. Fails if {@link validate} rejects the delta, or if the sum is not {@link exact}. */
export const add = (kind: Kind, total: number | bigint, delta: number): Total =>
  Result.flatMap(validate(kind, delta), () => exact(BigInt(total) + BigInt(delta)))

/** Returns the outcome of an addition, and the total after it. A refused addition leaves the total as it is. */
export const tryAdd = (kind: Kind, total: number, delta: number): readonly [outcome: Total, total: number] => {
  const outcome = add(kind, total, delta)
  return [outcome, Result.getOrElse(outcome, () => total)]
}

/** Applies all valid additions in order. Returns the final total, and the outcome of each addition. */
export const addAll = (
  kind: Kind,
  total: number,
  deltas: ReadonlyArray<number>
): readonly [total: number, outcomes: ReadonlyArray<Total>] =>
  Array.mapAccum(deltas, total, (before, delta) => {
    const [outcome, after] = tryAdd(kind, before, delta)
    return [after, outcome]
  })

/** The sum of all totals. Fails with `Abort` if a JSON number cannot hold the sum exactly. */
export const sum = (totals: ReadonlyArray<number>): Total =>
  exact(totals.reduce((sum, total) => sum + BigInt(total), 0n))

/** Converts a sum to a JSON number. Fails with `Abort` if the conversion would round. */
export const exact = (sum: bigint): Total =>
  Number.isSafeInteger(Number(sum))
    ? Result.succeed(Number(sum))
    : Result.fail(new RpcError.Abort({ text: `${sum} is too large for an exact JSON number` }))
