/** Human-readable text: explains schema errors, shortens long input, and escapes control characters. */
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

/** Truncates a text to `width` characters. If anything is cut off, the last character is an ellipsis. */
export const truncate = (text: string, width: number): string =>
  text.length > width ? `${text.slice(0, width - 1)}…` : text

/** The first 200 characters of an input for an error or a log entry, with the total length if there are more. */
export const excerpt = (input: string): string =>
  input.length > excerptLength ? `${input.slice(0, excerptLength)}… (${input.length} characters)` : input

const excerptLength = 200

/**
 * Escapes control characters, so text from a node cannot move the cursor of the terminal that shows it.
 *
 * Control characters (C0 except newline and tab, DEL, C1) and characters that change the writing direction are escaped
 * as in JSON: `\u001b` for ESC. JSON stays equivalent JSON.
 */
export const printable = (text: string): string =>
  text.replaceAll(hidden, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`)

const hidden = /[[\p{Cc}\p{Bidi_Control}]--[\n\t]]/gv
