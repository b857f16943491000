/** Reads and writes JSON that names its `StoredFormat`. */
import { Effect, Option, Schema, SchemaGetter, SchemaIssue } from "effect"
import { of, refusal, type StoredFormat } from "../../src/services/storage/StoredFormat.ts"

/** Why a JSON text cannot be read as `expected`. Undefined if it can, or if it does not name its format. */
export const refusalOfText = (expected: StoredFormat, text: string): string | undefined =>
  Option.getOrUndefined(Option.flatMapNullishOr(Option.flatMap(parse(text), of), (found) => refusal(expected, found)))

const parse = Schema.decodeOption(Schema.fromJsonString(Schema.Unknown))

/**
 * Adds the field `format` to the encoded form of an object, and refuses other formats and newer versions. `upgrade`
 * converts data without the field.
 */
export const versioned = <A, I extends object>(
  format: StoredFormat,
  schema: Schema.Codec<A, I>,
  upgrade: (stored: unknown) => unknown = (stored) => stored
): Schema.Codec<A, I> =>
  Schema.Unknown.pipe(
    Schema.decodeTo(schema as Schema.Codec<A, unknown>, {
      decode: SchemaGetter.transformEffect((stored, options) => {
        const found = of(stored)
        if (Option.isNone(found)) {
          return Effect.succeed(upgrade(stored))
        }
        const message = refusal(format, found.value)
        return message === undefined
          ? Effect.succeed(stored)
          : Effect.fail(new SchemaIssue.InvalidValue({ message }, stored, options))
      }),
      encode: SchemaGetter.transform((encoded) => ({ format, ...(encoded as I) }))
    })
  ) as Schema.Codec<A, I>
