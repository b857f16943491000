/** Finds the fields of a value that its schema does not declare, and therefore does not write. */
import { Predicate, Result, Schema, type SchemaIssue } from "effect"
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
