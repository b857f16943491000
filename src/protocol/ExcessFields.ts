/** Finds the fields of a value that its schema does not declare, and therefore does not write. */
import { Array, Effect, Iterable, Option, Predicate, Result, Schema, type SchemaIssue } from "effect"
import { isContainer } from "./Changes.ts"
import * as StoredSchema from "./StoredSchema.ts"

export interface ExcessField {
  readonly path: ReadonlyArray<PropertyKey>
  readonly value: unknown
}

/**
 * Lists those fields, except for functions and `undefined`, which are no data. Beside such a field, a union without
 * tags also lists the fields that only some of its members declare.
 */
export const of = <A>(schema: Schema.Codec<A, unknown>, value: A): ReadonlyArray<ExcessField> => {
  const options = { errors: "all", onExcessProperty: "error", reportInput: true } as const
  const encoded = Schema.encodeUnknownResult(StoredSchema.forWriting(schema))(value, options)
  return Result.isSuccess(encoded) ? [] : fieldsIn(encoded.failure.issue, [])
}

const fieldsIn = (issue: SchemaIssue.Issue, path: ExcessField["path"]): ReadonlyArray<ExcessField> => {
  switch (issue._tag) {
    case "UnexpectedKey":
      return issue.input === undefined || Predicate.isFunction(issue.input) ? [] : [{ path, value: issue.input }]
    case "Pointer":
      return fieldsIn(issue.issue, [...path, ...issue.path])
    case "Encoding":
      return fieldsIn(issue.issue, path)
    case "AnyOf":
    case "Composite":
      return issue.issues.flatMap((inner) => fieldsIn(inner, path))
    default:
      return []
  }
}

/**
 * A text by which a field is recognised in a rebuilt state: its name, and the first levels of its value. The order of
 * elements may differ there, and a value may link to the whole state, so neither counts.
 */
export const summaryOf = ({ path, value }: ExcessField): string => `${String(path.at(-1))} ${outlineOf(value, 2)}`

const outlineOf = (value: unknown, levels: number): string => {
  if (!isContainer(value)) {
    return Predicate.isFunction(value) || Predicate.isSymbol(value) ? typeof value : `${typeof value} ${String(value)}`
  }
  if (levels === 0 || value instanceof Date) {
    return value instanceof Date ? `date ${value.getTime()}` : "object"
  }
  // The private fields of a collection depend on how it was built, so only its items count.
  const parts: ReadonlyArray<unknown> = Array.fromIterable(
    Iterable.take(isCollection(value) ? value : Object.entries(value), maxParts + 1)
  )
  const inner = (part: unknown): string =>
    Array.isArray(part) && part.length === 2
      ? part.map((each) => outlineOf(each, levels - 1)).join(":")
      : outlineOf(part, levels - 1)
  return parts.length > maxParts ? "large" : `{${parts.map(inner).toSorted().join()}}`
}

/** Options, results and effects are iterable only for `yield*`, and reading an iterator would use it up. */
const isCollection = (value: object): value is Iterable<unknown> =>
  Predicate.isIterable(value) &&
  ![Effect.isEffect, Option.isOption, Result.isResult, Predicate.hasProperty("next")].some((is) => is(value))

/** All larger values count as alike. */
const maxParts = 32
