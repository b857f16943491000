/**
 * Finds the values that a union without tags would read back as another of its members. A union writes with the first
 * member that accepts a value, and reads with the first member that accepts the JSON. So it can go wrong in two ways:
 *
 * - Another member accepts the JSON first, as a `Deposit` does for a `Withdrawal` with the same fields.
 * - A narrower member accepts the value first, and drops a field or a class that a later member would keep.
 */
import { Array, Function, Option, Result, Schema, SchemaAST, type SchemaIssue } from "effect"
import * as Changes from "./Changes.ts"
import { copy, mapChildren, reading } from "./StoredSchema.ts"

type AST = SchemaAST.AST

export interface Options {
  /** Whether an `undefined` may be read back as `null`. */
  readonly mayReadNull: boolean
}

/**
 * Adds a check to each union in a schema of `StoredSchema.forWriting`, which fails for a value that it would misread.
 */
export const checked = <A>(schema: Schema.Codec<A, unknown>, options: Options): Schema.Codec<A, unknown> => {
  const check: (ast: AST) => AST = Function.memoize((ast: AST) => {
    const { encoding } = ast
    const links = encoding && Array.map(encoding, (link) => copy(link, { to: check(link.to) }))
    const bare = copy(ast, { encoding: undefined })
    if (SchemaAST.isDeclaration(bare)) {
      return copy(bare, { typeParameters: bare.typeParameters.map((inner) => check(inner)), encoding: links })
    }
    if (!SchemaAST.isUnion(bare)) {
      return copy(mapChildren(bare, check), { encoding: links })
    }
    // The members stay unchecked, or else the union would take a refusal as a reason to try its next member.
    const filter = Schema.makeFilter(misreadingIn(bare, check, options))
    return copy<AST>(bare, { checks: Array.append(bare.checks ?? [], filter), encoding: links })
  })
  return Schema.make(check(schema.ast))
}

const misreadingIn = (union: SchemaAST.Union, check: (ast: AST) => AST, { mayReadNull }: Options) => {
  const { types } = union
  return (value: unknown): SchemaIssue.Issue | string | undefined => {
    const [own, ...later] = types.flatMap((member) => Option.toArray(throughMember(member, value)))
    // A field that is left out has no JSON that could be misread.
    if (own === undefined || (value === undefined && (own.json === undefined || mayReadNull))) {
      return undefined
    }
    const inner = encoderOf(check(own.member))(value)
    if (Result.isFailure(inner)) {
      return inner.failure.issue
    }
    const hasRival = types.some((other) => other !== own.member && Option.isSome(decoderOf(other)(own.json)))
    // Even the member's own second reading differs if it has instances that cannot be compared, such as `FormData`.
    const distanceOf = (reader: AST) =>
      Option.match(decoderOf(reader)(own.json), { onNone: () => Infinity, onSome: (read) => distance(read, own.value) })
    const isReadByOther = hasRival && distanceOf(union) > distanceOf(own.member)
    const isNarrowed = later.some((other) => keepsMore(value, other.value, own.value))
    return isReadByOther || isNarrowed ? misread : undefined
  }
}

const misread = "Its JSON would be read back as another type of its union. Give each member of that union a tag"

/** The JSON that one member writes for a value, and the value that the same member reads from that JSON. */
const throughMember = (member: AST, original: unknown) =>
  Option.flatMap(Result.getSuccess(encoderOf(member)(original)), (json) =>
    Option.map(decoderOf(member)(json), (value) => ({ json, member, value }))
  )

/** The number of parts in which two values differ. */
const distance = (one: unknown, other: unknown): number =>
  Changes.between(one, other).length + Changes.between(other, one).length

/** Whether `wider` has all the fields and classes of the original that `narrower` has, and further ones. */
const keepsMore = (original: unknown, wider: unknown, narrower: unknown): boolean => {
  const [few, many] = [lossesOf(original, wider), lossesOf(original, narrower)]
  return few.length < many.length && few.every((loss) => many.includes(loss))
}

const lossesOf = (original: unknown, read: unknown): ReadonlyArray<string> =>
  Changes.between(original, read).flatMap(({ kind, path }) => (kind === "value" ? [] : JSON.stringify(path)))

const encoderOf = Function.memoize((ast: AST) => Schema.encodeUnknownResult(Schema.make<Schema.Codec<unknown>>(ast)))

const decoderOf = Function.memoize((ast: AST) =>
  Schema.decodeUnknownOption(Schema.make<Schema.Codec<unknown>>(reading(ast)))
)
