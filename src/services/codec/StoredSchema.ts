/**
 * Derives the schemas that write and read an application's stored values. Both start from the encoding of requests,
 * which has _substitutes_ for values that JSON lacks: `null` for `undefined`, and a string for `Infinity` and `NaN`.
 *
 * Each rule here looks at one node of a schema, so the encoding of a field does not depend on the other fields.
 */
import { Array, Function, Result, Schema, SchemaAST } from "effect"
import { toJson } from "../../protocol/Payload.ts"

type AST = SchemaAST.AST

/** Encodes as a request does, except that it keeps an `undefined` which the caller can leave out of its object. */
export const forWriting = <A>(schema: Schema.Codec<A, unknown>): Schema.Codec<A, unknown> =>
  Schema.make(writing(toJson(schema).ast))

/**
 * Decodes as a request does, except that a union takes a substitute literally if one of its members can. So in a union
 * of numbers and strings, "NaN" is a string, as it was for the releases without substitutes.
 */
export const forReading = <A>(schema: Schema.Codec<A, unknown>): Schema.Codec<A, unknown> =>
  Schema.make(reading(toJson(schema).ast))

const writing: (ast: AST) => AST = Function.memoize((ast: AST) => {
  if (isEncodedLike(ast, [Schema.Unknown, Schema.ObjectKeyword])) {
    return copy(ast, { encoding: undefined })
  }
  const isOptionalField = (child: AST) => SchemaAST.isObjects(ast) && SchemaAST.isOptional(SchemaAST.toEncoded(child))
  return mapChildren(ast, (child) => writing(isOptionalField(child) ? keepingUndefined(child) : child))
})

/** Removes the substitute for an `undefined` that is the whole value, and keeps those inside arrays and objects. */
const keepingUndefined: (ast: AST) => AST = Function.memoize((ast: AST) => {
  if (SchemaAST.isUndefined(ast) && isEncodedLike(ast, [Schema.Undefined])) {
    return copy(ast, { encoding: undefined })
  }
  const isContainer = ast.encoding === undefined && (SchemaAST.isObjects(ast) || SchemaAST.isArrays(ast))
  return isContainer ? ast : mapChildren(ast, keepingUndefined)
})

/** The node that {@link forReading} uses in place of this one. */
export const reading: (ast: AST) => AST = Function.memoize((ast: AST) => {
  const mapped = mapChildren(ast, reading)
  if (!SchemaAST.isUnion(mapped) || ast.encoding !== undefined || withoutSubstitutes(ast) === ast) {
    return mapped
  }
  return new SchemaAST.Union(
    [exactly(withoutSubstitutes(ast)), mapped],
    undefined,
    undefined,
    undefined,
    undefined,
    ast.context
  )
})

const withoutSubstitutes: (ast: AST) => AST = Function.memoize((ast: AST) =>
  isEncodedLike(ast, [Schema.Number, Schema.Undefined])
    ? copy(ast, { encoding: undefined })
    : mapChildren(ast, withoutSubstitutes)
)

/** Accepts only values without unknown fields. A member of a union could otherwise match by ignoring a substitute. */
const exactly = (ast: AST): AST => {
  const schema = Schema.make<Schema.Codec<unknown, any>>(ast)
  const decode = Schema.decodeUnknownResult(schema, { onExcessProperty: "error" })
  return Schema.Any.check(Schema.makeFilter((json) => Result.isSuccess(decode(json)))).pipe(Schema.decodeTo(schema)).ast
}

/** Whether the only encoding of a node is the one that a request adds to one of these schemas. */
const isEncodedLike = ({ encoding }: AST, schemas: ReadonlyArray<Schema.Top>): boolean =>
  encoding?.length === 1 && schemas.some((schema) => isSameLink(toJson(schema).ast.encoding![0], encoding[0]))

/**
 * Compares the targets too, because every `decodeTo` without a second argument shares its transformation with
 * `Unknown`. The `context` of a target is left out, since it only describes the field that holds the value.
 */
const isSameLink = (one: SchemaAST.Link, other: SchemaAST.Link): boolean =>
  one.transformation === other.transformation &&
  Object.entries(one.to).every(([key, value]) => key === "context" || Reflect.get(other.to, key) === value)

/** Maps the nodes that are one step closer to the JSON. It is lazy at a recursive schema, which may have no end. */
export const mapChildren = (ast: AST, f: (child: AST) => AST): AST => {
  const mapAll = (children: ReadonlyArray<AST>) => mapOrSame(children, f)
  if (ast.encoding !== undefined) {
    const { to, transformation } = Array.lastNonEmpty(ast.encoding)
    const last = new SchemaAST.Link(f(to), transformation)
    return last.to === to ? ast : copy(ast, { encoding: Array.setLastNonEmpty(ast.encoding, last) })
  }
  switch (ast._tag) {
    case "Arrays":
      return copy(ast, { elements: mapAll(ast.elements), rest: mapAll(ast.rest) })
    case "Objects":
      return copy(ast, {
        propertySignatures: mapOrSame(ast.propertySignatures, (field) => copy(field, { type: f(field.type) })),
        indexSignatures: mapOrSame(ast.indexSignatures, (field) => copy(field, { type: f(field.type) }))
      })
    case "Union":
      return copy(ast, { types: mapAll(ast.types) })
    case "Suspend":
      return copy(ast, { thunk: () => f(ast.thunk()) })
    default:
      return ast
  }
}

const mapOrSame = <A>(items: ReadonlyArray<A>, f: (item: A) => A): ReadonlyArray<A> => {
  const mapped = items.map((item) => f(item))
  return mapped.every((item, index) => item === items[index]) ? items : mapped
}

/** Copies a node with some changes. Returns the node itself if nothing changes, so it keeps its compiled parser. */
export const copy = <A extends object>(node: A, changes: NoInfer<Partial<A>>): A =>
  Object.entries(changes).every(([key, value]) => Reflect.get(node, key) === value)
    ? node
    : Object.assign(Object.create(Object.getPrototypeOf(node)), node, changes)
