/** The codec with which release 0.9.0 wrote commands, items and snapshots. Earlier releases used the schema itself. */
import { Schema, SchemaAST, SchemaGetter } from "effect"
import { isPlain } from "../../../../src/protocol/JsonText.ts"

export const codecOf090 = (schema: Schema.Codec<any, any>): Schema.Codec<any, any> => {
  const extras = extrasOf(SchemaAST.toEncoded(schema.ast), false, new Set())
  if (extras.length === 0) {
    return schema
  }
  if (extras.includes("undefined value")) {
    return Schema.toCodecJson(schema)
  }
  const json: Schema.Codec<unknown, any> = extras.includes("other type")
    ? Schema.toCodecJson(Schema.toEncoded(schema))
    : Schema.Any
  return json.pipe(
    Schema.decodeTo(schema, { decode: SchemaGetter.passthrough(), encode: SchemaGetter.transform(definedParts) })
  )
}

/** A part of a schema that is not JSON. Unlike an `undefined field`, an `undefined value` cannot be left out. */
type Extra = "undefined field" | "undefined value" | "other type"

/** The parts of an encoded schema that are not JSON. `seen` has the recursive schemas that were visited. */
const extrasOf = (ast: SchemaAST.AST, isOptionalField: boolean, seen: Set<SchemaAST.AST>): ReadonlyArray<Extra> => {
  switch (ast._tag) {
    case "Number":
      return []
    case "Any":
      return ast.checks === undefined ? ["undefined field"] : []
    case "Undefined":
      return [isOptionalField ? "undefined field" : "undefined value"]
    case "Void":
      return ["undefined value"]
    case "Union":
      return ast.types.flatMap((type) => extrasOf(type, isOptionalField, seen))
    case "Arrays":
      return [...ast.elements, ...ast.rest].flatMap((type) => extrasOf(type, false, seen))
    case "Objects":
      return [
        ...ast.propertySignatures.flatMap(({ type }) => extrasOf(type, SchemaAST.isOptional(type), seen)),
        ...ast.indexSignatures.flatMap(({ type }) => extrasOf(type, false, seen))
      ]
    case "Suspend":
      return seen.has(ast) ? [] : extrasOf(ast.thunk(), isOptionalField, seen.add(ast))
    default:
      return Schema.toCodecJson(Schema.make(ast)).ast === ast ? [] : ["other type"]
  }
}

/** Leaves out the fields that are `undefined`. */
const definedParts = (value: any): any => {
  if (Array.isArray(value)) {
    return value.map(definedParts)
  }
  return typeof value === "object" && value !== null && isPlain(value)
    ? Object.fromEntries(
        Object.entries(value).flatMap(([key, part]) => (part === undefined ? [] : [[key, definedParts(part)]]))
      )
    : value
}
