import { Arbitrary, Schema } from "effect"
import { parseJson } from "../../../src/protocol/Json.ts"
import { type Message, MessageId } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"

const reserved = Schema.Struct({
  type: Schema.String,
  msg_id: Schema.optionalKey(MessageId),
  in_reply_to: Schema.optionalKey(MessageId)
})

const envelope = Schema.Struct({ id: Schema.optionalKey(Schema.Int), src: NodeId, dest: NodeId })

/** Messages with any payload that survives a round trip through JSON text, so without -0. */
export const arbitraryMessage: Arbitrary.Arbitrary<Message> = Arbitrary.map(
  Arbitrary.schema(Schema.Struct({ envelope, reserved, payload: Schema.Record(Schema.String, Schema.Json) })),
  ({ envelope, payload, reserved }) =>
    parseJson(JSON.stringify({ ...envelope, body: { ...payload, ...reserved } })) as Message
)
