/**
 * The `echo` workload: clients send texts that must come back unchanged.
 *
 * After `maelstrom.workload.echo`.
 */
import { Effect, Predicate, Schema } from "effect"
import { Echo } from "../../src/protocol/WorkloadCalls.ts"
import { type CheckOptions, Validity } from "../checkers/Verdict.ts"
import * as Verdict from "../checkers/Verdict.ts"
import { accepting, anything } from "../world/clients/Replies.ts"
import { found } from "../checkers/findings/Finding.ts"
import { type Call, calls as callsOf, entries, nodeName, type Operation } from "../record/History.ts"
import * as JepsenKeys from "../record/JepsenKeys.ts"
import { same } from "../data/JsonValue.ts"
import * as FaultsInForce from "../record/FaultsInForce.ts"
import * as Draw from "../world/time/Draw.ts"
import { withErrors } from "./Completions.ts"
import type { Completion, Generator, Invocation, Workload } from "./Workload.ts"

/** Sends a text, and completes with the reply's type and text; Maelstrom also records the message ids. */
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
    const faultsDuring = FaultsInForce.make(history)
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
        anomalies: wrong.map((call) =>
          found({ kind: "wrong-echo", ...requestOf(call, options), reply: replyOf(call) }, entries(call))
        ),
        warnings: callsOf(history).flatMap((call) => warningOf(call, options, faultsDuring))
      }
    )
  }
}

const isWrong = ({ invocation, completion }: Call): boolean =>
  (completion?.type === "ok" || completion?.type === "fail") && !same(invocation.value, echoOf(completion))

const echoOf = ({ value }: Operation): unknown => (Predicate.isObject(value) ? value["echo"] : undefined)

/**
 * Warns about a request of unknown outcome, which Maelstrom does not check, unless its node was crashed or paused.
 * Malformed replies are reported for every workload, see `checkers/Composite.ts`.
 */
const warningOf = (call: Call, options: CheckOptions, faultsDuring: ReturnType<typeof FaultsInForce.make>) => {
  const { completion, invocation } = call
  if (completion !== undefined && (completion.type !== "info" || completion.exception === true)) {
    return []
  }
  const request = requestOf(call, options)
  const span = { from: invocation.time, to: completion?.time ?? Infinity, nodes: new Set([request.node]) }
  if (faultsDuring(span).some(({ name, nodes }) => /^(crash|pause)/.test(name) && nodes.includes(request.node))) {
    return []
  }
  return completion === undefined || completion.error === "net-timeout"
    ? [found({ kind: "unanswered", ...request }, entries(call))]
    : [found({ kind: "error-reply", ...request, error: completion.error }, entries(call))]
}

const requestOf = ({ invocation }: Call, options: CheckOptions) => ({
  node: nodeName(invocation, options),
  value: invocation.value
})

const replyOf = ({ completion }: Call) =>
  completion?.type !== "ok"
    ? { error: completion?.error ?? null }
    : Predicate.hasProperty(completion.value, "echo")
      ? { echo: completion.value.echo ?? null }
      : {}
