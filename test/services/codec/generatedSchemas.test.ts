/** Nests schemas at random, and compares with earlier releases. `everySchema.slow.test.ts` compares with Effect. */
import { assert, describe, it } from "@effect/vitest"
import { Option, Result, Schema } from "effect"
import { Json } from "../../../src/protocol/Json.ts"
import * as JsonCodec from "../../../src/services/codec/JsonCodec.ts"
import { codecOf090 } from "../../support/services/codec/codecOf090.ts"
import { type Generated, generator } from "../../support/services/codec/generatedSchema.ts"
import { shown } from "../../support/services/codec/shown.ts"

const forAll = (check: (generated: Generated, value: unknown, label: string, other: Generated) => void) => () => {
  const next = generator(process.env["PROPERTY_SEED"] ?? "1")
  for (let count = 0; count < 120; count++) {
    const [generated, other] = [next(), next(1)]
    // The first member of a union that fits drops the fields that it does not declare. That is the schema's own meaning.
    const asDeclared = Schema.decodeSync(Schema.toType(generated.schema))
    for (const value of Array.from({ length: 4 }, () => asDeclared(generated.value()))) {
      check(generated, value, `${generated.name} with ${shown(value)}`, other)
    }
  }
}

/** Makes a value that JSON lacks equal to its substitute. */
const asSubstitute = (part: unknown) =>
  typeof part === "number" && !Number.isFinite(part) ? String(part) : (part ?? undefined)

/** Whether a union has a member for any JSON, which takes a substitute literally together with the value around it. */
const mayBeTakenAsJson = (name: string, json: unknown) =>
  /\bUnion\(.*\b(Json|Any|Unknown)\b/.test(name) && /null|NaN|Infinity/.test(JSON.stringify(json))

const throughText = (json: unknown) => JSON.parse(JSON.stringify(json))

/** The JSON that an earlier release wrote with this codec, if it could write the value and read it back. */
const writtenBy = (codec: Schema.Codec<any, any>, value: unknown) =>
  Schema.encodeOption(codec)(value).pipe(
    Option.filter(Schema.is(Json)),
    Option.filter((json) => Option.exists(Schema.decodeOption(codec)(json), (read) => shown(read) === shown(value)))
  )

const readNow = (schema: Schema.Codec<any, any>, json: unknown) =>
  Result.map(JsonCodec.of(schema).read(json), (value) => shown(value))

/** Whether 0.8.0 could have a schema: its types demanded that the encoded values are JSON. */
const isOf080 = ({ name }: Generated) => !/BigInt|Date|Duration\b|Option|HashMap/.test(name)

/** The JSON of the field called `field` in a struct, unless the struct is refused. */
const write = (fields: Schema.Struct.Fields, value: object) =>
  Option.map(
    Result.getSuccess(JsonCodec.of(Schema.Struct(fields) as never).write(value)),
    ({ json }: any) => json.field
  )

describe("JsonCodec, with generated schemas and values", () => {
  it(
    "reads the value that its writer goes on with, and finds no unknown field in it",
    forAll(({ schema }, original, label) => {
      const codec = JsonCodec.of(schema)
      for (const { json, value } of Option.toArray(Result.getSuccess(codec.write(original)))) {
        assert.deepStrictEqual(readNow(schema, throughText(json)), Result.succeed(shown(value)), label)
        // Another member of a union without tags may not know all fields. The next test limits such changes.
        if (shown(value) === shown(original)) {
          assert.deepStrictEqual(codec.unknownFields(throughText(json), value), [], label)
        }
        assert.deepStrictEqual(Result.getOrThrow(codec.encode(original, { mayChange: "anything" })).json, json, label)
      }
    })
  )

  it(
    "keeps every value, unless its schema has a union without tags or takes any value",
    forAll(({ name, schema }, original, label) => {
      if (!/\b(Union|UndefinedOr|Any|Unknown)\b/.test(name)) {
        const { json, value } = Result.getOrThrow(JsonCodec.of(schema).write(original))
        assert.strictEqual(shown(value), shown(original), label)
        assert.deepStrictEqual(Result.getOrThrow(JsonCodec.of(schema).encode(original)).json, json, label)
      }
    })
  )

  it(
    "encodes a field in the same way, whatever the other fields are",
    forAll(({ schema }, field, label, other) => {
      const extra = other.value()
      if (Option.isSome(write({ field: other.schema }, { field: extra }))) {
        const beside = write({ field: schema, extra: other.schema }, { field, extra })
        assert.deepStrictEqual(beside, write({ field: schema }, { field }), `${label} beside ${other.name}`)
      }
    })
  )

  it(
    "reads what 0.8.0 wrote",
    forAll((generated, value, label) => {
      for (const json of isOf080(generated) ? Option.toArray(writtenBy(generated.schema, value)) : []) {
        assert.deepStrictEqual(readNow(generated.schema, json), Result.succeed(shown(value)), label)
      }
    })
  )

  it(
    "reads what 0.9.0 wrote, except for a substitute that a union can take literally",
    forAll(({ name, schema }, field, label, other) => {
      const [whole, value] = [Schema.Struct({ field: schema, extra: other.schema }), { field, extra: other.value() }]
      // 0.9.0 could not start with a generic recursive schema.
      for (const json of `${name}${other.name}`.includes("Generic")
        ? []
        : Option.toArray(writtenBy(codecOf090(whole), value))) {
        const read = Result.getOrThrow(JsonCodec.of(whole).read(json))
        const leaf = /Union|UndefinedOr|NullOr|optional/.test(name + other.name) ? asSubstitute : undefined
        for (const [key, of] of [
          ["field", name],
          ["extra", other.name]
        ] as const) {
          if (!mayBeTakenAsJson(of, (json as any)[key])) {
            assert.strictEqual(shown(read[key], leaf), shown(value[key], leaf), `${label} beside ${other.name}`)
          }
        }
      }
    })
  )
})
