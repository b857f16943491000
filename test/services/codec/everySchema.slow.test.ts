/**
 * Holds the codec of folds to Effect's own `Schema.toCodecJson`, which encodes requests. The schemas are the exports of
 * `Schema`, each in the usual surroundings, and the values come from `Arbitrary`. So this test grows with Effect.
 */
import { assert, describe, it } from "@effect/vitest"
import { Arbitrary, Effect, Exit, Result, Schema, SchemaGetter } from "effect"
import { parseJson } from "../../../src/protocol/Json.ts"
import * as JsonCodec from "../../../src/services/codec/JsonCodec.ts"
import * as FoldCodec from "../../../src/services/shared/FoldCodec.ts"
import { shown } from "../../support/services/codec/shown.ts"

type AnySchema = Schema.Codec<any, any>

const leaves = Object.entries(Schema).filter(([, schema]) => Schema.isSchema(schema)) as Array<[string, AnySchema]>

const row = (a: AnySchema) => Schema.Struct({ a, b: Schema.optional(Schema.String), c: Schema.NullOr(Schema.Int) })

const surroundings: Record<string, (a: AnySchema) => AnySchema> = {
  alone: (a) => a,
  optional: (a) => Schema.Struct({ a: Schema.optional(a), at: Schema.Date }),
  NullOr: Schema.NullOr,
  NullishOr: Schema.NullishOr,
  Option: Schema.Option,
  ArrayEnsure: Schema.ArrayEnsure,
  decodeTo: (a) => a.pipe(Schema.decodeTo(Schema.toType(a))),
  Class: (a) => Schema.Class<any>("A")({ a }),
  TaggedUnion: (a) => Schema.TaggedUnion({ A: { a }, B: { a: Schema.Number } }),
  HashSet: (a) => Schema.HashSet(row(a)),
  HashMap: (a) => Schema.HashMap(Schema.String, row(a)),
  Record: (a) => Schema.Record(Schema.String, a),
  encodeKeys: (a) => Schema.Struct({ a }).pipe(Schema.encodeKeys({ a: "b" })),
  spread: (a) =>
    Schema.Struct({ from: a }).pipe(
      Schema.decodeTo(Schema.Struct({ to: Schema.toType(a) }), {
        decode: SchemaGetter.transform((old) => ({ ...old, to: old.from })),
        encode: SchemaGetter.transform(({ to }) => ({ from: to }))
      })
    ),
  fromJsonString: (a) => Schema.fromJsonString(Schema.toCodecJson(row(a)))
}

interface Case {
  readonly name: string
  readonly value: any
  /** Whether a request does not return this value as it was. */
  readonly isChangedByEffect: boolean
}

/** The ways in which a fold may differ from a request, by their reasons. `docs/schema-changes.md` names each. */
const exceptions: Record<string, { readonly fault: RegExp; applies(sample: Case): boolean }> = {
  "Effect itself reads the value as another type, such as a list of one URL parameter as a string": {
    fault: /^refused: .*Its JSON would be read back as another type$/s,
    applies: ({ isChangedByEffect }) => isChangedByEffect
  },
  "a required field that takes any value cannot be `undefined`, because that field is left out": {
    fault: /^refused: field: Missing key$/,
    applies: ({ name, value }) => name === "NullishOr(Unknown)" && value.field === undefined
  },
  "`undefined` is stored as `null`, and a union that accepts `null` reads it unchanged": {
    fault: /^changed to \{'field': null\}$/,
    applies: ({ name, value }) => /^Null(ish)?Or\(/.test(name) && value.field === undefined
  },
  "`ArrayEnsure` is a union without tags, so an item that takes any value also takes the whole list": {
    fault: /^changed to/,
    applies: ({ name }) => name === "ArrayEnsure(Void)"
  },
  "`ArrayEnsure` is a union without tags, so a list that would be read as one item is refused": {
    fault: /^refused: field: Its JSON would be read back as another type of its union/,
    applies: ({ isChangedByEffect, name }) => name.startsWith("ArrayEnsure(") && isChangedByEffect
  },
  "members of a set merge if only an `undefined` field separates them, and to Effect all `URLSearchParams` are equal": {
    fault: /^changed to/,
    applies: ({ name }) => name === "HashSet(URLSearchParams)"
  },
  "`strict` finds a field that a transformation has left over, and the value does not give back its JSON": {
    fault: /^refused if strict: .* is not in the schema\. With `strict: false`[^.]*$/s,
    applies: ({ isChangedByEffect, name }) => name.startsWith("spread(") && isChangedByEffect
  }
}

const throughText = (json: unknown) => parseJson(JSON.stringify(json))

/** Returns the value as a request carries it. Fails if Effect cannot encode or decode it. */
const throughRequest = (codec: AnySchema, value: unknown) =>
  Result.try(() =>
    Schema.decodeSync(codec)(throughText(Schema.decodeSync(Schema.Json)(Schema.encodeSync(codec)(value))))
  )

/** Says what is wrong, unless the value comes back as one of the `expected` texts, with and without `strict`. */
const faultOf = (schema: AnySchema, value: unknown, expected: ReadonlyArray<string>) => {
  const [codec, strict] = [JsonCodec.of(schema), FoldCodec.ofItems("an item", schema, { strict: true })]
  const written = codec.write(value)
  if (Result.isFailure(written)) {
    return `refused: ${written.failure}`
  }
  const json = throughText(written.success.json)
  const read = shown(Result.getOrThrow(codec.read(json)))
  assert.strictEqual(shown(written.success.value), read, "the writer goes on with the value that its peers read")
  const refusal = strict.refusalOf(json)
  if (refusal !== undefined) {
    return `${Result.isFailure(strict.write(value)) ? "refused" : "written, but unreadable"} if strict: ${refusal}`
  }
  return expected.includes(read) ? undefined : `changed to ${read}`
}

/** Some schemas have no values, or no generator, such as those of network addresses. */
const valuesOf = (schema: AnySchema, name: string) => {
  const options = { count: 8, size: 4, seed: `${process.env["PROPERTY_SEED"] ?? "1"} ${name}` }
  const exit = Effect.runSyncExit(Effect.suspend(() => Arbitrary.sampleEffect(Arbitrary.schema(schema), options)))
  return Exit.isSuccess(exit) ? exit.value : []
}

describe("a fold returns the values of every schema of Effect unchanged, or as a request does:", () => {
  it.each(Object.entries(surroundings))("%s", (around, wrap) => {
    const faults = new Map<string, string>()
    const tried = new Set<string>()
    for (const [leafName, leaf] of leaves) {
      const [name, schema] = [`${around}(${leafName})`, Schema.Struct({ field: wrap(leaf) })]
      for (const value of valuesOf(schema, leafName)) {
        const carried = throughRequest(Schema.toCodecJson(schema), value)
        if (Result.isSuccess(carried)) {
          tried.add(name)
          const [original, byEffect] = [shown(value), shown(carried.success)]
          const found = faultOf(schema, value, [original, byEffect])
          const sample = { name, value, isChangedByEffect: original !== byEffect }
          if (found && !Object.values(exceptions).some(({ applies, fault }) => fault.test(found) && applies(sample))) {
            faults.set(name, `${name} with ${original}: ${found}`)
          }
        }
      }
    }
    assert.deepStrictEqual([...faults.values()], [])
    assert.isAbove(tried.size, 70)
  })
})
