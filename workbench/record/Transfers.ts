/** Transfers: messages of a trace in the form in which results store them. */
import { Schema } from "effect"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { AnyBody, quoted } from "../data/Bodies.ts"
import type { Trace, Traced } from "./Trace.ts"

/**
 * The part that a message plays in a proof:
 *
 * - `request`, `reply`: of a client's operation. A reply that cannot be right has the role `wrong`.
 * - `cause`: the cause names the message.
 * - `context`: none of these.
 * - `carrier`, `call`: only in runs that were stored in format 2 or earlier.
 */
const Role = Schema.Literals(["request", "reply", "wrong", "carrier", "cause", "call", "context"])
export type Role = typeof Role.Type

/**
 * A message in transit. Times are nanoseconds of the history's time. `received` is absent if the message `isInFlight`
 * at the end or was lost, and `lostTo` names the fault that dropped it, if known. `transaction` is 1 for the messages
 * of T1.
 */
export const Transfer = Schema.Struct({
  sent: Schema.Number,
  message: Schema.Struct({ id: Schema.Int, src: NodeId, dest: NodeId, body: AnyBody }),
  received: Schema.optionalKey(Schema.Number),
  isInFlight: Schema.optionalKey(Schema.Boolean),
  lostTo: Schema.optionalKey(Schema.String),
  role: Schema.optionalKey(Role),
  transaction: Schema.optionalKey(Schema.Int)
})
export interface Transfer extends Schema.Schema.Type<typeof Transfer> {}

export const transferOf = ({ fateOf }: Trace, traced: Traced): Transfer => {
  const { message, received, sent } = traced
  const fate = fateOf(traced)
  return {
    sent,
    message: { id: message.id, src: message.src, dest: message.dest, body: quoted(message.body) },
    ...(received !== undefined && { received }),
    ...(fate.kind === "in-flight" && { isInFlight: true }),
    ...(fate.kind === "lost" && fate.fault !== undefined && { lostTo: fate.fault.description })
  }
}
