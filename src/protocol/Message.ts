/**
 * Messages: the envelope of every message, the keys that Maelstrom reserves in its body, and `init`, the first message.
 *
 * From Maelstrom's `doc/protocol.md`.
 */
import { Schema, SchemaAST } from "effect"
import { NodeId } from "./NodeId.ts"
import type { Payload } from "./Payload.ts"
import * as Rpc from "./Rpc.ts"

/** The number that ties a reply to its request: unique among the messages of the node that sent the request. */
export const MessageId = Schema.Int.pipe(Schema.brand("MessageId"))
export type MessageId = typeof MessageId.Type

const Reserved = Schema.Struct({
  type: Schema.String,
  msg_id: Schema.optionalKey(MessageId),
  in_reply_to: Schema.optionalKey(MessageId)
})

/**
 * A body: its `type`, the id for a reply to refer to (`msg_id`), and the id of the request that it answers
 * (`in_reply_to`). All other keys belong to the message type and are left as received; the schemas of an RPC describe
 * them.
 */
export type Body = typeof Reserved.Type & Payload

/** Checks a body's reserved keys and returns the same object, without copying it. The RPC decodes the other keys. */
export const Body = Schema.declare<Body>((u): u is Body => isReserved(u), {
  expected: "an object with a string type, and integers for msg_id and in_reply_to where present"
})

const isReserved = Schema.is(Reserved)

/**
 * Makes a body of an encoded payload and the reserved keys that its sender sets. A key that is set to `undefined` must
 * stay absent. Throws if a field of the payload's schema would be lost: because such a key has another value, or
 * because the field is named like an id and is no integer, so that the receiver would drop the whole message.
 */
export const bodyOf = (schema: Schema.Top, payload: Payload, reserved: ReservedKeys): Body => {
  const body: Record<string, unknown> = { ...payload }
  for (const key of reservedKeys) {
    const field = payload[key]
    const isSet = key in reserved
    if (field !== undefined && (isSet ? field !== reserved[key] : !isMessageId(field)) && hasField(schema, key)) {
      throw lostField(reserved.type, key, field)
    }
    if (reserved[key] !== undefined) {
      body[key] = reserved[key]
    } else if (isSet && field !== undefined) {
      delete body[key]
    }
  }
  return body as Body
}

const reservedKeys = ["type", "msg_id", "in_reply_to"] as const

const isMessageId = Schema.is(MessageId)

/**
 * Whether a payload's schema names a field. A record keeps all keys of a body, so a payload that is passed on may have
 * the reserved keys although its schema does not name them.
 */
export const hasField = (schema: Schema.Top, key: string): boolean => {
  const encoded = SchemaAST.toEncoded(schema.ast)
  return SchemaAST.isObjects(encoded) && encoded.propertySignatures.some(({ name }) => name === key)
}

interface ReservedKeys {
  readonly type: string
  readonly msg_id?: MessageId | undefined
  readonly in_reply_to?: MessageId | undefined
}

/** The defect of a message whose field has the name of a key that the protocol uses. */
export const lostField = (type: string, key: string, value: unknown): TypeError =>
  new TypeError(
    `the field "${key}" of ${type} would lose its value ${JSON.stringify(value)}, because the protocol uses that name. ` +
      "Rename the field."
  )

/** A message from `src` to `dest`. Maelstrom adds an `id` of its own to messages; nodes neither set nor need it. */
export const Message = Schema.Struct({
  id: Schema.optionalKey(Schema.Int),
  src: NodeId,
  dest: NodeId,
  body: Body
})
export type Message = typeof Message.Type

const init = Rpc.make(
  "init",
  { request: { node_id: NodeId, node_ids: Schema.NonEmptyArray(NodeId) } },
  {
    description: "The first message to every node: its own name, and the names of all nodes.",
    request: { node_id: "n1", node_ids: ["n0", "n1", "n2"] }
  }
)

/** The first message. It names the node (`node_id`) and all nodes (`node_ids`, in the same order at every node). */
export const Init = {
  ...init,
  request: init.request.check(
    Schema.makeFilter(({ node_id, node_ids }) => node_ids.includes(node_id) || "Expected node_ids to contain node_id")
  )
}
