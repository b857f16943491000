import type { Operation, OperationType } from "../../../record/History.ts"

/** An entry without its index and time: process, type, function, value, and any other fields. */
export type TinyEntry = readonly [
  process: Operation["process"],
  type: OperationType,
  f: string,
  value?: unknown,
  more?: { readonly [key: string]: unknown }
]

/** A history of hand-written entries, one a second. */
export const tinyHistory = (...entries: ReadonlyArray<TinyEntry>): ReadonlyArray<Operation> =>
  entries.map(([process, type, f, value = null, more = {}], index) =>
    Object.assign({ index, time: index * 1_000_000_000, type, process, f, value }, more)
  )

/** An operation that succeeds, with nothing in between. Its completion has the value `result` and the fields `more`. */
export const ok = (process: number, f: string, value: unknown, result = value, more = {}): ReadonlyArray<TinyEntry> => [
  [process, "invoke", f, value],
  [process, "ok", f, result, more]
]
