/** The `console` of a node in a browser, which prints values as Node does, and the texts of thrown values. */
import { format, inspect } from "node-inspect-extracted"
import * as Stacks from "./Stacks.ts"

type Print = (to: "stdout" | "stderr", text: string) => void

export const make = (print: Print): Readonly<Record<string, (...values: Array<unknown>) => void>> => {
  lastThrown = undefined
  const printTo =
    (to: "stdout" | "stderr") =>
    (...values: ReadonlyArray<unknown>) =>
      print(to, `${inWords(values)}\n`)
  const [log, error] = [printTo("stdout"), printTo("stderr")]
  return {
    // Whatever these methods print is no message and ends the run, so their layout does not matter.
    ...Object.fromEntries(["count", "dir", "group", "table", "timeEnd", "timeLog"].map((name) => [name, log])),
    ...Object.fromEntries(["clear", "countReset", "groupEnd", "time"].map((name) => [name, () => {}])),
    log,
    info: log,
    debug: log,
    error,
    warn: error,
    trace: (...values) => error(labelled("Trace", values)),
    assert: (isTrue, ...values) => (isTrue ? undefined : error(labelled("Assertion failed", values)))
  }
}

const labelled = (label: string, values: ReadonlyArray<unknown>): string =>
  values.length === 0 ? label : `${label}: ${inWords(values)}`

const inWords = (values: ReadonlyArray<unknown>): string =>
  values.length === 1 && wasThrown(values[0])
    ? describe(values[0])
    : format(...values.map((value) => (value instanceof Error ? Stacks.traceOf(value) : value)))

/** The value of the latest `throw` in any node. Only an `Error` knows by itself where it came from. */
let lastThrown: { readonly value: unknown; readonly position: string } | undefined

const wasThrown = (value: unknown): boolean => lastThrown !== undefined && Object.is(lastThrown.value, value)

/** Notes the position of a `throw` statement, such as `node.mjs:4:3`, and returns its value. */
export const throwing = (value: unknown, position: string): unknown => {
  lastThrown = { value, position }
  return value
}

/** A thrown value with its frames. A value that is no `Error` takes one line, and has only its `throw` as a frame. */
export const describe = (thrown: unknown): string => {
  const frames = wasThrown(thrown) ? [`    at ${lastThrown!.position}`] : []
  lastThrown = undefined
  return thrown instanceof Error
    ? Stacks.traceOf(thrown)
    : [`Thrown: ${inspect(thrown, { breakLength: Infinity, compact: true })}`, ...frames].join("\n")
}
