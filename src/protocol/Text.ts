/** Human-readable text: explains schema errors, and shortens long input. */
import { Schema, SchemaIssue } from "effect"

/**
 * Explains in one line why a value does not fit its schema: `field.path[index]: what was expected`, with `; ` between
 * problems. Any other error is printed as it is.
 */
export const explain = (error: unknown): string =>
  Schema.isSchemaError(error) ? explainIssue(error.issue) : String(error)

const explainIssue = (issue: SchemaIssue.Issue): string =>
  format(issue)
    .issues.map(({ message, path = [] }) => {
      const where = renderPath(path)
      return where === "" ? message : `${where}: ${message}`
    })
    .join("; ")

const format = SchemaIssue.makeFormatterStandardSchemaV1()

/** A path inside a value, as in `field.path[index]`. */
export const renderPath = (path: ReadonlyArray<PropertyKey | { readonly key: PropertyKey }>): string =>
  path.map(renderKey).join("").replace(/^\./, "")

const renderKey = (segment: PropertyKey | { readonly key: PropertyKey }): string => {
  const key = typeof segment === "object" ? segment.key : segment
  return typeof key === "number" ? `[${key}]` : `.${String(key)}`
}

/** The first 200 characters of an input for an error or a log entry, with the total length if there are more. */
export const excerpt = (input: string): string =>
  input.length > excerptLength ? `${input.slice(0, excerptLength)}… (${input.length} characters)` : input

const excerptLength = 200
