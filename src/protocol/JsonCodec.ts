/** The JSON form of an application's commands, items and snapshots, as messages and disks hold them. */
import { Function, Schema, SchemaAST, SchemaGetter } from "effect"
import { faultOf, isRawNumber } from "./Json.ts"
import { isLongerThan, isPlain } from "./JsonText.ts"
import { maxJsonDepth } from "./Limits.ts"
import { toJson } from "./Payload.ts"
import { explain, renderPath } from "./Text.ts"

/**
 * The codec between the values of any schema and JSON. An optional field that is `undefined` is left out, so it cannot
 * be mistaken for `null`. Types that JSON lacks, such as `Duration`, are encoded as in a request.
 *
 * A schema without such types keeps its own encoding. The encoding of requests would change the meaning of some stored
 * values: in a union of numbers and strings, it reads the string "NaN" as a number.
 */
export const of = Function.memoize(<A>(schema: Schema.Codec<A, unknown>): Schema.Codec<A, Schema.Json> => {
  const extras = extrasOf(SchemaAST.toEncoded(schema.ast), false, new Set())
  if (extras.length === 0) {
    return schema as Schema.Codec<A, Schema.Json>
  }
  if (extras.includes("undefined value")) {
    return toJson(schema)
  }
  const json: Schema.Codec<unknown, any> = extras.includes("other type") ? toJson(Schema.toEncoded(schema)) : Schema.Any
  const omitting = { decode: SchemaGetter.passthrough(), encode: SchemaGetter.transform(omitUndefined) }
  return json.pipe(Schema.decodeTo(schema, omitting))
})

/** Returns the function that encodes a snapshot of the log called `name`. It throws if an element does not fit. */
export const snapshotEncoder =
  <A>(name: string, element: Schema.Codec<A, unknown>) =>
  (elements: ReadonlyArray<A>): ReadonlyArray<Schema.Json> => {
    const subject = `the snapshot of "${name}"`
    const encoded = naming(subject, () => Schema.encodeSync(listOf(element))(elements))
    const fault = faultOf(encoded, maxJsonDepth)
    if (fault !== undefined && fault !== false) {
      throw misfit(subject, `${renderPath(fault.path)}: ${fault.issue}`)
    }
    return encoded
  }

/** The codec of a list of elements. It is memoised, so it is compiled once for all nodes of a process. */
export const listOf = Function.memoize(
  <A>(element: Schema.Codec<A, unknown>): Schema.Codec<ReadonlyArray<A>, ReadonlyArray<Schema.Json>> =>
    Schema.Array(of(element))
)

/** Runs `encode`. If it throws the error of a schema, throws an error that names `subject`, the path and the fault. */
export const naming = <A>(subject: string, encode: () => A): A => {
  try {
    return encode()
  } catch (error) {
    throw Schema.isSchemaError(error) ? misfit(subject, explain(error)) : error
  }
}

const misfit = (subject: string, reason: string): Error => new Error(`${subject} does not fit its schema: ${reason}`)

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

/** Leaves out the fields that are `undefined`. A value that contains itself is returned as it is, and refused later. */
const omitUndefined = (value: unknown): unknown =>
  isLongerThan(value, Number.MAX_SAFE_INTEGER) ? value : definedParts(value)

/** This uses loops, because recursion through `map` would overflow the stack before it reaches `maxJsonDepth`. */
const definedParts = (value: unknown): unknown => {
  if (Array.isArray(value)) {
    const items: Array<unknown> = []
    for (const item of value) {
      items.push(definedParts(item))
    }
    return items
  }
  if (typeof value !== "object" || value === null || !isPlain(value) || isRawNumber(value)) {
    return value
  }
  const fields: Array<[string, unknown]> = []
  for (const key of Object.keys(value)) {
    if (value[key] !== undefined) {
      fields.push([key, definedParts(value[key])])
    }
  }
  return Object.fromEntries(fields)
}
