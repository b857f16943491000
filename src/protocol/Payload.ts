/** Encodes payloads as JSON, as Effect's own rpc does, so a schema may contain dates, options or bigints. */
import { Function, Predicate, Schema, SchemaAST } from "effect"

/** The body of a message without the keys that the protocol reserves: `type`, `msg_id` and `in_reply_to`. */
export interface Payload {
  readonly [key: string]: Schema.Json
}

/** The codec between the values of a schema and JSON. */
export const toJson = Function.memoize(Schema.toCodecJson)

/**
 * Returns the function that encodes payloads of a schema, with only the declared fields. That function throws if a
 * payload does not fit the schema.
 */
export const encoder = Function.memoize((schema: Schema.Codec<unknown, unknown>): ((payload: unknown) => Payload) => {
  const encode = Schema.encodeUnknownSync(toJson(schema))
  const isEmpty = hasNoFields(schema)
  return (payload) => {
    const json = encode(payload)
    if (Predicate.isObject(json)) {
      return isEmpty ? {} : (json as Payload)
    }
    throw new TypeError(`expected an object as payload, got ${JSON.stringify(json)}`)
  }
})

/** Whether a schema is a struct without fields. Effect's codec of such a struct keeps all keys of any object. */
export const hasNoFields = (schema: Schema.Top): boolean => {
  const encoded = SchemaAST.toEncoded(schema.ast)
  return SchemaAST.isObjects(encoded) && encoded.propertySignatures.length + encoded.indexSignatures.length === 0
}
