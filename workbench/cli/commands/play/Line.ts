/** A line of input for `glomers play`: a request to a node, or an action on the cluster. */
import { Option, Predicate, Result, Schema } from "effect"
import { parseJson } from "../../../../src/protocol/Json.ts"
import type { AnyRpc } from "../../../../src/protocol/Rpc.ts"

/** The actions on nodes, each with the minimum and maximum number of node names that follow it. */
const ofNodes = { cut: [1, 2], heal: [0, 0], crash: [1, 1], restart: [1, 1], pause: [1, 1], resume: [1, 1] } as const

const ofNumbers = ["loss", "wait"] as const

const others = ["messages", "help", "quit"] as const

export type Line =
  | { readonly what: "request"; readonly node: string; readonly body: { readonly [key: string]: unknown } }
  | { readonly what: keyof typeof ofNodes; readonly nodes: ReadonlyArray<string> }
  | { readonly what: (typeof ofNumbers)[number]; readonly amount: number }
  | { readonly what: (typeof others)[number] }

/** The syntax of a call. */
export const usage = (rpc: AnyRpc): string => [rpc.type, ...fieldsOf(rpc)].join(" ")

/** The help text that lists the commands. */
export const help = (nodes: ReadonlyArray<string>, calls: ReadonlyArray<AnyRpc>): string =>
  [
    ...calls.map((rpc) => `${nodes[0]} ${usage(rpc)}`),
    `${nodes[0]} {"type": "anything"}   any body, as JSON`,
    "cut n0 n1 | cut n0 | heal      cuts one link or all links of a node; heal repairs them",
    "crash n0 | restart n0          ends a node, and starts it with empty memory",
    "pause n0 | resume n0           freezes a node, and lets it continue",
    "loss 0.5                       the probability that a message between nodes is lost",
    "messages                       shows the messages between nodes since you last asked",
    "wait 1                         waits that many seconds, for piped commands",
    "quit"
  ].join("\n")

/** Splits a text into lines at each semicolon outside a JSON string. A quote inside a word begins no string. */
export const split = (text: string): ReadonlyArray<string> =>
  text.match(/(?:(?<=[\s{[,:])"[^"\\]*(?:\\.[^"\\]*)*"|[^;"]+|")+/g) ?? []

/** Parses a line, or describes its error. */
export const parse = (
  text: string,
  nodes: ReadonlyArray<string>,
  calls: ReadonlyArray<AnyRpc>
): Result.Result<Line, string> => {
  const [what = "", ...rest] = text.trim().split(/\s+/)
  if (nodes.includes(what)) {
    const body = bodyOf(text.trim().slice(what.length).trim(), calls)
    return Result.map(body, (body) => ({ what: "request", node: what, body }))
  }
  if (isKeyOf(ofNodes, what)) {
    const [least, most] = ofNodes[what]
    const unknown = rest.find((name) => !nodes.includes(name))
    return unknown !== undefined
      ? Result.fail(`there is no node ${unknown}, only ${nodes.join(", ")}`)
      : rest.length < least || rest.length > most
        ? Result.fail(`expected ${what}${" a node".repeat(Math.min(least, 1))}${most > 1 ? ", or two" : ""}`)
        : Result.succeed({ what, nodes: rest })
  }
  const number = ofNumbers.find((each) => each === what)
  if (number !== undefined) {
    const amount = Number(rest[0])
    return amount >= 0 && (number !== "loss" || amount <= 1)
      ? Result.succeed({ what: number, amount })
      : Result.fail(`expected ${number} with ${number === "loss" ? "a probability from 0 to 1" : "seconds"}`)
  }
  const other = others.find((each) => each === what)
  return other === undefined
    ? Result.fail(`unknown command ${what}; type help for a list`)
    : Result.succeed({ what: other })
}

const isKeyOf = <A extends object>(object: A, key: string): key is Extract<keyof A, string> =>
  Object.hasOwn(object, key)

/** A body as JSON, or the type of a call with the values of its fields in order. */
const bodyOf = (
  text: string,
  calls: ReadonlyArray<AnyRpc>
): Result.Result<{ readonly [key: string]: unknown }, string> => {
  if (text.startsWith("{")) {
    return Result.fromOption(Option.filter(json(text), Predicate.isObject), () => `invalid JSON: ${text}`)
  }
  const [type = "", ...values] = text.split(/\s+/)
  const rpc = calls.find((call) => call.type === type)
  const fields = rpc === undefined ? [] : fieldsOf(rpc)
  if (rpc === undefined) {
    return Result.fail(`expected one of ${calls.map((call) => call.type).join(", ")}, or a body as JSON`)
  }
  return values.length === fields.length
    ? // What is no JSON is a text.
      Result.succeed({
        type,
        ...Object.fromEntries(fields.map((field, at) => [field, Option.getOrElse(json(values[at]!), () => values[at])]))
      })
    : Result.fail(`expected ${[type, ...fields].join(" ")}; a value is JSON without spaces, or a word`)
}

const json = Option.liftThrowable(parseJson)

/** The required fields of a request, in order. */
const fieldsOf = ({ request }: AnyRpc): ReadonlyArray<string> => {
  const { required } = Schema.toJsonSchemaDocument(request).schema
  return Array.isArray(required) ? required : []
}
