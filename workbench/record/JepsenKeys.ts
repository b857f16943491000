/**
 * Encodes results under the keys of Jepsen and Maelstrom, and decodes theirs.
 *
 * In this program results have keys in camel case. In `results.json` they have the names that Jepsen's users know:
 * `okCount` becomes `ok-count`, and `validity` becomes `valid?`. Only this file implements the rule. The few exceptions
 * are declared with their fields.
 */
import { Predicate, Schema, SchemaTransformation } from "effect"
import { type Operation, OperationType } from "./History.ts"

export interface JsonObject {
  readonly [key: string]: unknown
}

/** A schema that encodes to Jepsen's keys. */
export interface Results<A> extends Schema.Codec<A, JsonObject> {}

/** Exceptions to the rule, see {@link struct}. */
interface Options<Fields> {
  /** The keys that do not follow the rule. */
  readonly keys?: { readonly [Field in keyof Fields]?: string }
  /** A field whose entries are encoded beside the other fields, since their keys are data. */
  readonly spread?: keyof Fields & string
}

/**
 * A struct whose keys are encoded as Jepsen's, in the order of the fields. Unknown keys are passed through, since
 * Maelstrom reports more than we do in some places. Keys of records are data and remain unchanged.
 */
export const struct = <const Fields extends Schema.Struct.Fields>(
  fields: Fields,
  { keys = {}, spread }: Options<Fields> = {}
): Results<Schema.Struct.Type<Fields>> => {
  const named = Object.keys(fields)
    .filter((field) => field !== spread)
    .map((field) => [field, (keys as { readonly [field: string]: string })[field] ?? jepsenKey(field)] as const)
  const jepsenKeys = new Map(named)
  const fieldNames = new Map(named.map(([field, key]) => [key, field]))
  // From here on, only the type of the result depends on the fields.
  const decodedForm = Schema.StructWithRest(Schema.Struct(fields), [
    Schema.Record(Schema.String, Schema.Unknown)
  ]) as unknown as Schema.Codec<JsonObject>
  const codec = Schema.Record(Schema.String, Schema.Unknown).pipe(
    Schema.decodeTo(
      decodedForm,
      SchemaTransformation.transform<JsonObject, JsonObject>({
        encode: (decoded) =>
          Object.fromEntries(
            Object.entries(decoded).flatMap(([field, value]) =>
              field === spread ? Object.entries(value as JsonObject) : [[jepsenKeys.get(field) ?? field, value]]
            )
          ),
        decode: (encoded) => {
          const isOwn = ([key]: readonly [string, unknown]) => spread === undefined || fieldNames.has(key)
          const own = Object.entries(encoded).filter(isOwn)
          const rest = Object.fromEntries(Object.entries(encoded).filter((entry) => !isOwn(entry)))
          const renamed = Object.fromEntries(own.map(([key, value]) => [fieldNames.get(key) ?? key, value]))
          return spread === undefined ? renamed : { ...renamed, [spread]: rest }
        }
      })
    )
  )
  return codec as unknown as Results<Schema.Struct.Type<Fields>>
}

const jepsenKey = (field: string): string =>
  field === "validity" ? "valid?" : field.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)

/** An operation as plain data under Jepsen's keys. */
export const jepsenOperation = (operation: PrintedOperation | Operation): JsonObject => {
  const { final, ...fields } = operation
  return { ...fields, ...(final === undefined ? {} : { "final?": final }) }
}

/** An operation in results. Maelstrom's operations have further keys, such as an exception with its stack trace. */
const Printed = Schema.StructWithRest(
  Schema.Struct({
    index: Schema.Int,
    time: Schema.Int,
    type: OperationType,
    process: Schema.Union([Schema.Int, Schema.String]),
    f: Schema.String,
    value: Schema.optionalKey(Schema.Unknown),
    final: Schema.optionalKey(Schema.Boolean)
  }),
  [Schema.Record(Schema.String, Schema.Unknown)]
)
export type PrintedOperation = typeof Printed.Type

/** The schema of operations in results. It keeps all keys in their order, and encodes `final` as `final?`. */
export const JepsenOperation: Results<PrintedOperation> = Schema.Record(Schema.String, Schema.Unknown).pipe(
  Schema.decodeTo(
    Schema.declare(Schema.is(Printed), { expected: "an operation" }),
    SchemaTransformation.transform<PrintedOperation, JsonObject>({
      decode: ({ "final?": final, ...fields }) =>
        (Predicate.isBoolean(final) ? { ...fields, final } : fields) as PrintedOperation,
      encode: jepsenOperation
    })
  )
)
