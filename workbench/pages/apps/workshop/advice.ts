/**
 * Advice for the author of a program that failed: a frequent mistake of beginners in terms of JavaScript, or else a
 * question. The workbench's own messages are for authors in any language.
 */
import { javascriptLanguage } from "@codemirror/lang-javascript"
import { Predicate } from "effect"
import { decode } from "../../../data/Bodies.ts"
import type { Evidence } from "../../../explain/Evidence.ts"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { bodyLength } from "../../data/PageData.ts"
import type { Failed, Judged } from "./Answer.ts"
import { isHarmlessIn, withoutCaughtCalls } from "./callErrors.ts"
import { errorsIn } from "./errorsIn.ts"
import { tasks } from "./tasks.ts"

export interface Mistake {
  readonly message: string
  readonly line?: number
}

/** Explains why a program was stopped. */
export const slipIn = (
  { exchange, line, problem }: Pick<Failed, "exchange" | "line" | "problem">,
  code: string
): Mistake | undefined => {
  if (line !== undefined) {
    return slipInLine(line, code)
  }
  if (exchange !== undefined) {
    return slipInSetup(exchange, code)
  }
  // The problem quotes the error of the JavaScript engine.
  return problem.includes(SyntaxError.name) ? slipInSyntax(code) : undefined
}

/** Explains a line on stdout that is not a message. */
const slipInLine = (line: string, code: string): Mistake | undefined => {
  const { body, dest, src } = fieldsIn(line)
  if (src === undefined) {
    const printing = lineOf(code, /console\.log\(/)
    const message = "console.log prints among the messages of the node. Use console.error, which writes to the log."
    return printing === undefined ? undefined : { message, line: printing }
  }
  return typeof dest === "string" && body instanceof Object && !Array.isArray(body)
    ? undefined
    : { message: 'node.send takes the name of a node and an object with a type: node.send("n1", { type: "news", … })' }
}

const slipInSetup = ([request, reply]: NonNullable<Failed["exchange"]>, code: string): Mistake | undefined => {
  const type = String(request?.["type"])
  if (reply === undefined) {
    return type === "init" && !code.includes(".run()")
      ? { message: "node.run() is missing at the end, so no message arrives." }
      : undefined
  }
  if (reply["code"] === notSupported && handlerOf(code, type) === "") {
    return { message: noHandler(type) }
  }
  return "0" in reply
    ? {
        message: `The function for “${type}” returns a text or a list. With braces after =>, it returns nothing: { … }`
      }
    : undefined
}

const slipInSyntax = (code: string): Mistake | undefined => {
  const waiting = lineWith(code, isForbiddenAwait)
  if (waiting !== undefined) {
    return { message: "await needs an async function, such as async (src, body) => { … }", line: waiting }
  }
  const typed = lineWith(code, ({ name }) => name === "TypeAnnotation")
  return typed === undefined
    ? undefined
    : { message: "Types such as “: string” belong to TypeScript. The workshop runs JavaScript.", line: typed }
}

/** The protocol's codes of errors. */
const timeout = 0
const notSupported = 10
const crash = 13

/** The fields of an object in JSON. Empty for any other text, such as a body that the page has truncated. */
const fieldsIn = (text: string): Readonly<Record<string, unknown>> => {
  try {
    return Object(JSON.parse(text))
  } catch {
    return {}
  }
}

type Node = ReturnType<typeof javascriptLanguage.parser.parse>["topNode"]

/** The line of the first syntax node that is wrong. */
const lineWith = (code: string, isWrong: (node: Node) => boolean): number | undefined => {
  let found: number | undefined
  javascriptLanguage.parser.parse(code).iterate({
    enter: ({ from, node }) => {
      found ??= isWrong(node) ? code.slice(0, from).split("\n").length : undefined
    }
  })
  return found
}

/** Whether this is an `await` in a function that is not async. Browsers call it an unexpected identifier. */
const isForbiddenAwait = ({ name, parent }: Node): boolean => {
  let around = name === "AwaitExpression" ? parent : null
  while (around !== null && !/Function|Method/.test(around.name)) {
    around = around.parent
  }
  return around !== null && around.getChild("async") === null
}

/** The error that stopped a program. */
export const errorOfFailed = (failed: Pick<Failed, "log" | "problem">, code: string): Mistake | undefined =>
  mistakeIn(`${failed.problem}\n${withoutCaughtCalls(failed)}`, code)

/** An error of the program in a text, with its line. Browsers do not report the line of a syntax error. */
const mistakeIn = (text: string, code: string): Mistake | undefined => {
  const message = errorsIn(text)[0]?.split("\n")[0]
  const [, at] = /node\.mjs:(\d+):\d+/.exec(text) ?? []
  const line = at === undefined ? lineWith(code, ({ type }) => type.isError) : Number(at)
  return message === undefined ? undefined : { message, ...(line !== undefined && { line }) }
}

/** The error that made a run fail. If several handlers throw, it is the error that the proof's client received. */
export const errorOf = ({ data, errors }: Judged, code: string): Mistake | undefined => {
  const { operations = [] } = Finding.first(data.summary) ?? {}
  const received = new Set(operations.flatMap(({ error }) => error))
  const own = errors.filter(Predicate.not(isHarmlessIn(data)))
  // A stack or a program's own kind of error may only have been logged, so it counts only if a client received it.
  const error = own.find((text) => received.has(text.split("\n")[0])) ?? own.find((text) => /^\w*Error: /.test(text))
  return error === undefined ? undefined : mistakeIn(error, code)
}

/** The first thing that the author of a failed program should check. `code` is undefined for WebAssembly. */
export const adviceOn = (id: string, run: Judged, code: string | undefined): string => {
  const { data } = run
  const problem = Finding.first(data.summary)
  const { traffic } = data.summary
  const ofLimit = traffic?.cause?.kind === "slow-route" ? traffic.explanation?.hints[0] : tasks[id]!.question
  const question =
    (problem ? (crashIn(problem) ?? problem.explanation?.hints[0]) : ofLimit) ??
    "Which is the first step that differs from what you expected?"
  if (code === undefined) {
    return question
  }
  // A program that throws is wrong for that reason, whatever the checker finds.
  const mistake = errorOf(run, code)
  if (mistake !== undefined) {
    return `${mistake.line === undefined ? "" : `In line ${mistake.line}: `}${mistake.message}`
  }
  const early = lineOf(code, readsNamesEarly)
  if (early !== undefined) {
    return `Line ${early} runs before the node has its name and knows the others. Read node.id and node.ids in a function that answers requests.`
  }
  return (
    untypedIn(data) ?? unheardIn(data, code) ?? (problem && mistakes[problem.name]?.(problem, data, code)) ?? question
  )
}

/** Matches a top-level variable that reads the names of nodes and is not a function. */
const readsNamesEarly = /^(const|let|var) [^=]+=(?!\s*(async\b|function\b|\(|\w+\s*=>)).*\bnode\.ids?\b/

const lineOf = (code: string, pattern: RegExp): number | undefined => {
  const index = code.split("\n").findIndex((line) => pattern.test(line))
  return index < 0 ? undefined : index + 1
}

const noHandler = (type: string): string =>
  `Your program has no handler for “${type}”: node.on("${type}", …) is missing.`

type Data = Judged["data"]

/** Says that a crash among the steps, which only the visitor can have caused, makes requests fail. */
const crashIn = ({ explanation, name }: Evidence): string | undefined =>
  name === "unavailable" && explanation?.steps.some(({ event }) => event?.kind === "crash")
    ? "A crashed node answers nobody, and in this challenge no request may fail. No program can prevent that."
    : undefined

/** The bodies of requests and other messages that nodes sent each other, unless the page has truncated them. */
const newsIn = ({ messages: { body, dest, src }, nodeCount }: Data): ReadonlyArray<string> =>
  body.filter(
    (text, index) =>
      text !== "" &&
      text.length <= bodyLength &&
      src[index]! < nodeCount &&
      dest[index]! < nodeCount &&
      !text.includes('"in_reply_to"')
  )

/** A message between nodes that no handler can receive. */
const untypedIn = (data: Data): string | undefined => {
  const untyped = newsIn(data).find((text) => !text.includes('"type":'))
  return (
    untyped &&
    `Your nodes send ${untyped}, which has no type. With { type: "news", … }, it arrives at node.on("news", …).`
  )
}

/** The type of a message for which the program has no handler: a refused request, or a message of another node. */
const unheardIn = (data: Data, code: string): string | undefined => {
  // A type in a variable cannot be read from the code.
  const sent = /\.on\(\s*[^\s"'`]/.test(code) ? [] : newsIn(data)
  const types = [...sent.map((text) => decode(fieldsIn(text))), ...unsupportedIn(data)]
    .map(({ type }) => type)
    .filter((type) => type !== "")
  const unheard = types.find((type) => handlerOf(code, type) === "")
  return unheard && noHandler(unheard)
}

/** The bodies of the requests that a node refused as not supported. */
const unsupportedIn = ({ messages: { body, dest, src }, nodeCount }: Data) => {
  const bodies = body.map((text) => decode(fieldsIn(text)))
  const refused = new Set(
    bodies.flatMap(({ error, inReplyTo }, at) =>
      error?.code === notSupported && src[at]! < nodeCount ? `${dest[at]} ${src[at]} ${inReplyTo}` : []
    )
  )
  return bodies.filter(({ id }, at) => id !== undefined && refused.has(`${src[at]} ${dest[at]} ${id}`))
}

/** Says that a transaction came back with too few steps, if the proof is about a single one. */
const missingSteps = ({ messages }: Evidence): string | undefined => {
  const [asked, answered, ...others] = messages.flatMap(({ message: { body }, role }) =>
    role !== "context" && Array.isArray(body["txn"]) ? [body["txn"].length] : []
  )
  return asked === answered || others.length > 0
    ? undefined
    : `The answer has ${answered} of ${asked} steps. It needs all, in their order.`
}

/** Finds the mistake behind a problem, by its name. */
const mistakes: Record<string, (problem: Evidence, data: Data, code: string) => string | undefined> = {
  "malformed-reply": (problem, _, code) => formOf(problem, code),
  "never-succeeded": (_, data) =>
    refusalIn(data) ??
    "The answers come too late, or never. Does a function wait for something that never happens, or for many answers one after the other?",
  refused: (_, data) => refusalIn(data),
  lost: (_, data) => refusalIn(data, timeout),
  phantom: ({ finding }) =>
    finding?.value === null ? "The list has null in it: what the node adds to it is undefined." : undefined,
  internal: missingSteps,
  "changed-transaction": missingSteps,
  G1b: missingSteps
}

/** Explains an answer that is not an object, is empty, or contains a set. */
const formOf = ({ messages }: Evidence, code: string): string | undefined => {
  const answer = messages.findLast(({ role }) => role === "wrong" || role === "reply")
  if (answer === undefined) {
    return undefined
  }
  const { fields, type } = decode(answer.message.body)
  const asked = type.replace(/_ok$/, "")
  if (Object.keys(fields).length === 0) {
    const handler = handlerOf(code, asked)
    if (hasOneParameter.test(handler)) {
      return `The answer to “${asked}” is empty: the function gets the sender first, and then the body: (src, body) => …`
    }
    if (/return *\{ *\S|=> *\(\{ *\w/.test(handler)) {
      return `The answer to “${asked}” is empty: what it returns is undefined. “What clients send” lists all fields.`
    }
    return `The function for “${asked}” returns no object. Is “return” missing? After =>, an object needs parentheses: ({ … }).`
  }
  if ("0" in fields) {
    return `The function for “${asked}” returns a text or a list. It has to return an object, as in “What clients send”.`
  }
  return Object.entries(fields).some(([name, value]) => name === "messages" && JSON.stringify(value) === "{}")
    ? "A Set arrives as {}, since JSON has no sets. [...set] makes a list of it."
    : undefined
}

/** The call that registers the function for a type of request; empty if there is none. */
const handlerOf = (code: string, type: string): string => {
  const start = ["'", '"', "`"].map((quote) => code.indexOf(`on(${quote}${type}${quote}`)).find((index) => index >= 0)
  return start === undefined ? "" : code.slice(start).split(/\n\w+\.(?:on|run)\(/)[0]!
}

const hasOneParameter = /^[^,]*, *(async *)?(function *\w* *)?(\w+|\((\w+|\{[^}]*\})\)) *(=>|\{)/

/** The first error that a client received, or the first with the `wanted` code. */
const refusalIn = (
  { messages: { body, dest, src }, nodeCount, parties }: Data,
  wanted?: number
): string | undefined => {
  const error = body
    .filter((_, index) => src[index]! < nodeCount && parties[dest[index]!]!.startsWith("c"))
    .flatMap((text) => decode(fieldsIn(text)).error ?? [])
    .find(({ code, text }) => text !== "" && (wanted === undefined || code === wanted))
  if (error === undefined) {
    return undefined
  }
  // The library itself answers with these codes, for a missing handler and for anything else that a handler throws.
  const isOwn = error.code === notSupported || error.code === crash
  const question = isOwn ? "." : ": node.call throws this error. How could the function go on after it?"
  return `Requests fail with “${error.text}”${question}`
}
