/** The bodies of messages, as an observer of any program sees them. */
import { Predicate, Schema } from "effect"
import type { Body } from "../../src/protocol/Message.ts"
import type { Payload } from "../../src/protocol/Payload.ts"

/** A body without the reserved keys: the payload of its type. */
export const payloadOf = ({ in_reply_to: _inReplyTo, msg_id: _msgId, type: _type, ...payload }: Payload): Payload =>
  payload

/**
 * A body of any form. Programs other than ours may use any format between themselves; the receiver of a message checks
 * it. An `AnyBody` can stand in for a {@link Body} where the reserved keys are not used.
 */
export const AnyBody = Schema.declare<Body>((u): u is Body => Predicate.isObject(u), { expected: "object" })
