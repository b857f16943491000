/** Compares a value with the value that is read back from its JSON. */
import { Equal, Redacted } from "effect"
import { isPlain } from "../../protocol/JsonText.ts"

export type Path = ReadonlyArray<string | number>

/** A part of a value that was read back as another `value`, as an instance of another `class`, or is `missing`. */
export interface Change {
  readonly path: Path
  readonly kind: "value" | "class" | "missing"
}

/** The parts of `written` that `read` does not have unchanged. A field that is `undefined` counts as absent. */
export const between = (written: unknown, read: unknown): ReadonlyArray<Change> => changesIn(written, read, [])

/** `around` has the containers that enclose `written`, because a decoded value may contain itself. */
const changesIn = (written: unknown, read: unknown, around: Array<unknown>): ReadonlyArray<Change> => {
  if (written === read || Object.is(written, read) || around.includes(written)) {
    return none
  }
  if (!isContainer(written) || !isContainer(read)) {
    return isContainer(written) ? otherClass : otherValue
  }
  const before = partsOf(written)
  const after = partsOf(read)
  const isSameClass = classOf(written) === classOf(read)
  // An instance without fields, such as a date, has its content elsewhere.
  if (isSameClass && !Array.isArray(before) && !isPlain(before) && Object.keys(before).length === 0) {
    return Equal.equals(written, read) ? none : otherValue
  }
  const changes: Array<Change> = isSameClass ? [] : [...otherClass]
  around.push(written)
  for (const key of keysOf(before)) {
    if (key in after) {
      for (const { kind, path } of changesIn(before[key], after[key], around)) {
        changes.push({ path: [key, ...path], kind })
      }
    } else if (before[key] !== undefined) {
      changes.push({ path: [key], kind: "missing" })
    }
  }
  around.pop()
  return changes
}

const none: ReadonlyArray<Change> = []

const otherValue: ReadonlyArray<Change> = [{ path: [], kind: "value" }]

const otherClass: ReadonlyArray<Change> = [{ path: [], kind: "class" }]

const classOf = (value: object): unknown => Object.getPrototypeOf(value) ?? Object.prototype

const partsOf = (value: Container): Container =>
  value instanceof Map || value instanceof Set
    ? ([...value] as {})
    : Redacted.isRedacted(value)
      ? { label: value.label, value: Redacted.value(value) }
      : value

export type Container = Readonly<Record<string | number, unknown>>

export const isContainer = (value: unknown): value is Container => typeof value === "object" && value !== null

export const keysOf = (value: Container): Iterable<string | number> =>
  Array.isArray(value) ? value.keys() : Object.keys(value)
