/**
 * Guards the answers to clients that reach this process without the server. A successor does not wait for a process
 * that the server has lost, so an answer counts only if the server still knows this process afterwards.
 */
import { Effect } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { type RpcError, TemporarilyUnavailable, Timeout } from "../../../src/protocol/RpcError.ts"
import * as Deadlines from "../../../src/services/Deadlines.ts"
import { coalesce } from "../../../src/services/shared/coalesce.ts"
import { Nats } from "../Nats.ts"
import { LeaseTime } from "./Terms.ts"

/**
 * `answering` runs a client's call under the lease. The answers of one turn of the scheduler share a
 * round trip to the server, which begins after all of them are ready.
 */
export const guardAnswers = Effect.fnUntraced(function* (node: NodeId, isHeld: () => boolean) {
  const { isConnected, request } = yield* Nats
  const roundTrip = request((connection) => connection.flush())
  const deadlines = yield* Deadlines.make
  const isKnown = coalesce(
    deadlines.timeoutOrElse(Effect.isSuccess(roundTrip), yield* LeaseTime, () => Effect.succeed(false))
  )

  /** Whether this process takes a client's call now. */
  const isAnswering = (): boolean => isHeld() && isConnected()

  const answering = Effect.fnUntraced(function* <A>(call: Effect.Effect<A, RpcError>): Effect.fn.Return<A, RpcError> {
    if (!isAnswering()) {
      return yield* new TemporarilyUnavailable({
        text: `the NATS server is away or slow, so ${node} takes no requests`
      })
    }
    const answer = yield* Effect.exit(call)
    return yield* (yield* isKnown) && isHeld()
      ? answer
      : new Timeout({ text: `the NATS server is away or slow, so ${node} cannot confirm its answer` })
  })
  return { answering, isAnswering }
})
