/** Finds the fields of a value that its schema does not declare, and therefore does not write. */
import {
  Array,
  Effect,
  Hash,
  Iterable,
  Option,
  Predicate,
  Redacted,
  Result,
  Schema,
  SchemaAST,
  type SchemaIssue,
  Struct
} from "effect"
import { isContainer } from "./Changes.ts"
import * as StoredSchema from "./StoredSchema.ts"

export interface ExcessField {
  readonly path: ReadonlyArray<PropertyKey>
  readonly value: unknown
  /** The instance of a `Schema.Class` to which the field belongs, if any. Its constructor supplies the field again. */
  readonly instance: object | undefined
}

/**
 * Lists those fields of a value that fits its schema, except for functions and `undefined`, which are no data. Inside a
 * `Redacted`, a path has only the field's own name, because the keys that lead to it may be secret.
 */
export const of = <A>(schema: Schema.Codec<A, unknown>, value: A): ReadonlyArray<ExcessField> =>
  fieldsOf(Schema.encodeUnknownResult(StoredSchema.forWriting(schema))(value, options)).filter(Predicate.isNotUndefined)

const options = { errors: "all", onExcessProperty: "error", reportInput: true } as const

/** The excess fields of a value, and `undefined` for each issue of another kind. */
type Found = ReadonlyArray<ExcessField | undefined>

const fieldsOf = (parsed: Result.Result<unknown, Schema.SchemaError>): Found =>
  Result.isSuccess(parsed) ? [] : fieldsIn(parsed.failure.issue, [])

const fieldsIn = (issue: SchemaIssue.Issue, path: ExcessField["path"], owner?: unknown): Found => {
  switch (issue._tag) {
    case "UnexpectedKey":
      return issue.input === undefined || Predicate.isFunction(issue.input)
        ? []
        : [{ path, value: issue.input, instance: isInstance(owner) ? owner : undefined }]
    case "Pointer":
      return fieldsIn(issue.issue, [...path, ...issue.path], owner)
    case "Encoding":
      return fieldsIn(issue.issue, path)
    case "AnyOf":
      return issue.issues.map((inner) => fieldsIn(inner, path)).toSorted(byFit)[0] ?? [undefined]
    case "Composite":
      return Redacted.isRedacted(issue.input) && SchemaAST.isDeclaration(issue.ast)
        ? fieldsInRedacted(issue.ast, issue.input, path)
        : issue.issues.flatMap((inner) => fieldsIn(inner, path, issue.input))
    default:
      return [undefined]
  }
}

const isInstance = (value: unknown): value is object => Predicate.isObject(value) && Schema.isSchema(value.constructor)

/** A union counts as the member that has no other issue, and that declares the most fields. */
const byFit = (one: Found, other: Found): number =>
  Number(one.includes(undefined)) - Number(other.includes(undefined)) || one.length - other.length

/** The schema of a `Redacted` hides the issues of its content. So the content is parsed again on its own. */
const fieldsInRedacted = (
  { typeParameters: [content] }: SchemaAST.Declaration,
  redacted: Redacted.Redacted<unknown>,
  outer: ExcessField["path"]
): Found => {
  const parse = Schema.decodeUnknownResult(
    content === undefined ? Schema.Unknown : Schema.make<Schema.Codec<unknown>>(content)
  )
  return fieldsOf(parse(Redacted.value(redacted), options)).map(
    (field) => field && { path: [...outer, ...field.path.slice(-1)], value: field.value, instance: field.instance }
  )
}

/** The first of these fields that a rebuilt state does not have with the same name and value, at any place. */
export const firstMissing = (
  fields: ReadonlyArray<ExcessField>,
  rebuilt: ReadonlyArray<ExcessField>
): ExcessField | undefined => {
  const hashOf = makeHasher()
  const summaryOf = ({ path, value }: ExcessField): string => `${String(path.at(-1))} ${hashOf(value)}`
  const computed = new Set(rebuilt.map(summaryOf))
  return fields.find((field) => !computed.has(summaryOf(field)))
}

/** Whether the constructor of a field's class gives it the same value again, from the other fields as they are now. */
export const isDerived = (field: ExcessField): boolean => {
  const [key, instance] = [field.path.at(-1)!, field.instance as Readonly<Record<PropertyKey, unknown>>]
  const Class = instance.constructor as new (fields: object) => typeof instance
  const again = Result.try(() => new Class(Struct.omit(instance, [key]))[key])
  return Result.isSuccess(again) && firstMissing([field], [{ ...field, value: again.success }]) === undefined
}

/** A value may be a long chain, or link to the whole state. So only this many of its levels count. */
const maxLevels = 32

/** Hashes the first levels of values, whatever the order of their parts, which may differ in a rebuilt state. */
const makeHasher = (): ((value: unknown) => number) => {
  // A large part may be shared, so its hash is kept for each level. Small parts are too many for that.
  const known = Array.makeBy(maxLevels, () => new Map<object, number>())
  let steps = 0
  const hashOf = (value: unknown, level: number): number => {
    const first = steps++
    if (!isContainer(value)) {
      const isData = !Predicate.isFunction(value) && !Predicate.isSymbol(value)
      return Hash.string(isData ? `${typeof value} ${String(value)}` : typeof value)
    }
    const hash =
      level === maxLevels
        ? 0
        : (known[level]!.get(value) ??
          Iterable.reduce(partsOf(value), 1, (sum, part) => (sum + Hash.combine(hashOf(part, level + 1), level)) | 0))
    if (steps - first > smallParts) {
      known[level]!.set(value, hash)
    }
    return hash
  }
  return (value) => hashOf(value, 0)
}

const smallParts = 100

/** The private fields of a collection or of a date depend on how it was built, so only its items or its JSON count. */
const partsOf = (value: object): Iterable<unknown> => {
  if (isCollection(value)) {
    return Array.isArray(value) ? value : Iterable.take(value, maxItems)
  }
  if (Redacted.isRedacted(value)) {
    return [Result.getOrUndefined(Result.try(() => Redacted.value(value)))]
  }
  const toJson = (): unknown => ("toJSON" in value && Predicate.isFunction(value.toJSON) ? value.toJSON() : value)
  const json = Result.getOrElse(Result.try(toJson), () => value)
  // A field that is `undefined` is not stored, so a rebuilt value lacks it.
  return isContainer(json) ? Object.entries(json).filter(([, part]) => part !== undefined) : [json]
}

/** Options, results and effects are iterable only for `yield*`, and reading an iterator would use it up. */
const isCollection = (value: object): value is Iterable<unknown> =>
  Predicate.isIterable(value) &&
  !(Effect.isEffect(value) || Option.isOption(value) || Result.isResult(value) || "next" in value)

/** A collection may have no end. No `Map` has more items than this. */
const maxItems = 2 ** 24
