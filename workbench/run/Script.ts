/** The operations of a test as data, so the test can be repeated with fewer operations. */
import { Duration, Option, Schema } from "effect"
import { parseJson } from "../../src/protocol/Json.ts"
import type { History } from "../record/History.ts"
import type { Invocation } from "../workloads/Workload.ts"

/**
 * An operation of the main phase.
 *
 * - `time`: when it begins, in nanoseconds of the history's time, or later if its client is busy.
 * - `client`: the index of its client. Client `i` talks to node `i` modulo the number of nodes.
 *
 * All other keys are those of the workload's invocation.
 */
export const ScriptedOperation = Schema.StructWithRest(
  Schema.Struct({ time: Schema.Int, client: Schema.Int, f: Schema.String, value: Schema.Unknown }),
  [Schema.Record(Schema.String, Schema.Unknown)]
)
export interface ScriptedOperation extends Invocation {
  readonly time: number
  readonly client: number
}

const jsonOf = Option.liftThrowable(parseJson)
const decode = Schema.decodeUnknownOption(Schema.Array(ScriptedOperation))

/** Reads the output of {@link print}. Integers may have any size. */
export const parse = (text: string): Option.Option<ReadonlyArray<ScriptedOperation>> =>
  Option.flatMap(jsonOf(text), decode)

/** Prints a script as a JSON array, with one operation per line. */
export const print = (script: ReadonlyArray<ScriptedOperation>): string =>
  `[${script.map((operation) => JSON.stringify(operation)).join(",\n")}]`

/** For error messages: the form that {@link parse} expects, and the first entry of a text with another form. */
export const expected = (text: string): string => {
  const entries = Option.getOrElse(Option.filter(jsonOf(text), Array.isArray), () => [])
  const wrong = entries.findIndex((entry) => !isOperation(entry))
  return (
    `JSON such as [{"time":1500000000,"client":0,"f":"read","value":null}], with time in nanoseconds` +
    (wrong === -1 ? "" : `, and entry ${wrong + 1} is ${JSON.stringify(entries[wrong])}`)
  )
}

const isOperation = Schema.is(ScriptedOperation)

/** The operations of the main phase. They determine the operations of the final phase. */
export const ofHistory = (
  history: History,
  { concurrency, timeLimit }: { readonly concurrency: number; readonly timeLimit: Duration.Duration }
): ReadonlyArray<ScriptedOperation> => {
  const endNanos = Duration.toSeconds(timeLimit) * 1e9
  return history.flatMap(({ index: _index, process, time, type, ...invocation }) =>
    type === "invoke" && process !== "nemesis" && time < endNanos
      ? [{ ...invocation, time, client: process % concurrency }]
      : []
  )
}

export const invocation = ({ client: _client, time: _time, ...rest }: ScriptedOperation): Invocation =>
  rest as Invocation

export const at = (operation: ScriptedOperation, time: number): ScriptedOperation => ({ ...operation, time })

export const byClient = (operation: ScriptedOperation, client: number): ScriptedOperation => ({ ...operation, client })
