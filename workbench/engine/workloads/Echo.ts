/**
 * The `echo` workload: clients send texts that must come back unchanged.
 *
 * After `maelstrom.workload.echo`.
 */
import { Effect, Predicate, Schema } from "effect"
import { Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { type Anomaly, type CheckOptions, Validity } from "../checkers/Verdict.ts"
import * as Verdict from "../checkers/Verdict.ts"
import { accepting, anything } from "../clients/Replies.ts"
import { type Call, calls as callsOf, entries, nodeName, type Operation } from "../history/History.ts"
import * as JepsenKeys from "../json/JepsenKeys.ts"
import { canonical, same } from "../json/JsonValue.ts"
import * as Draw from "../simulation/Draw.ts"
import { withErrors } from "./Completions.ts"
import type { Completion, Generator, Invocation, Workload } from "./Workload.ts"

/** Its value is the text. It completes with the reply's type and text; Maelstrom also records the message ids. */
export interface EchoInvocation extends Invocation {
  readonly f: "echo"
  readonly value: string
}

/** `errors`: for each wrong reply a list of words and values that reads as a sentence. */
export const Results = JepsenKeys.struct({ validity: Validity, errors: Schema.Array(Schema.Unknown) })
export interface Results extends Schema.Schema.Type<typeof Results> {}

/** The calls, with the replies that clients accept. */
export const calls = { echo: accepting(Echo.echo, { echo: anything }) }

export const workload: Workload<EchoInvocation, Generator<EchoInvocation>, Results> = {
  name: "echo",
  summary: "A node sends each message back to its client.",
  rpcs: Echo,
  functions: ["echo"],
  results: Results,

  generator: (_options, random) => ({
    next: () => ({ f: "echo", value: `Please echo ${Draw.integerBelow(random, 128)}` })
  }),

  client: (connection) => ({
    invoke: ({ value }) =>
      Effect.map(connection.call(calls.echo, { echo: value }), ({ echo }): Completion => ({
        type: "ok",
        value: { type: Echo.echo.replyType, echo }
      }))
  }),

  onError: withErrors(new Set()),

  check: (history, options) => {
    const wrong = callsOf(history).filter(isWrong)
    return Verdict.make(
      {
        validity: wrong.length === 0,
        errors: wrong.map(({ invocation, completion }) => [
          "Expected a message with :echo",
          invocation.value,
          "But received",
          completion?.value
        ])
      },
      {
        anomalies: wrong.map((call) => ({
          name: "wrong-echo",
          message: `${requestPhrase(call, options)} was answered with ${replyPhrase(call)}.`,
          operations: entries(call)
        })),
        warnings: callsOf(history).flatMap((call) => warningOf(call, options))
      }
    )
  }
}

const isWrong = ({ invocation, completion }: Call): boolean =>
  (completion?.type === "ok" || completion?.type === "fail") && !same(invocation.value, echoOf(completion))

const echoOf = ({ value }: Operation): unknown => (Predicate.isObject(value) ? value["echo"] : undefined)

/**
 * Warnings about requests of unknown outcome, which Maelstrom does not check:
 *
 * - `unanswered`: a request had no reply.
 * - `error-reply`: a request had an indefinite error as its reply.
 *
 * Malformed replies are reported for every workload, see `checkers/Composite.ts`.
 */
const warningOf = (call: Call, options: CheckOptions): ReadonlyArray<Anomaly> => {
  const { completion } = call
  if (completion !== undefined && (completion.type !== "info" || completion.exception === true)) {
    return []
  }
  const request = requestPhrase(call, options)
  return [
    completion === undefined || completion.error === "net-timeout"
      ? { name: "unanswered", message: `${request} was never answered.`, operations: entries(call) }
      : {
          name: "error-reply",
          message: `${request} was answered with ${replyPhrase(call)}.`,
          operations: entries(call)
        }
  ]
}

const requestPhrase = ({ invocation }: Call, options: CheckOptions): string =>
  `The request to ${nodeName(invocation, options)} to echo ${canonical(invocation.value)}`

const replyPhrase = ({ completion }: Call): string => {
  if (completion?.type !== "ok") {
    return `the error ${canonical(completion?.error)}`
  }
  return Predicate.hasProperty(completion.value, "echo") ? canonical(completion.value.echo) : "no echo"
}
