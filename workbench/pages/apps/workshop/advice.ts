/**
 * Advice for the author of a program that failed: a frequent mistake of beginners in terms of JavaScript, or else a
 * question. The workbench's own messages are for authors in any language.
 */
import { Predicate } from "effect"
import { decode } from "../../../data/Bodies.ts"
import type { Evidence } from "../../../explain/Evidence.ts"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { bodyLength } from "../../data/PageData.ts"
import type { Failed, Judged } from "./Answer.ts"
import { isHarmlessIn, withoutCaughtCalls } from "./callErrors.ts"
import { errorsIn, lineIn } from "./errorsIn.ts"
import { syntaxErrorIn } from "./syntaxErrorIn.ts"
import { tasks } from "./tasks.ts"

export interface Mistake {
  readonly message: string
  readonly line?: number | undefined
}

/** Explains why a program was stopped, and names the mistake if it has one. `code` is undefined for WebAssembly. */
export const whyStopped = (
  failed: Omit<Failed, "kind">,
  code: string | undefined
): { readonly text: string; readonly mistake?: Mistake } => {
  const syntaxError = code === undefined ? undefined : syntaxErrorIn(code)
  if (syntaxError !== undefined) {
    return { text: inWords(syntaxError), mistake: syntaxError }
  }
  const { at, exchange, line, node } = failed
  // A node that ends with a value that is no `Error` logs that value, but its problem has only “[object Object]”.
  const last = errorsIn(failed.log.join("\n")).at(-1) ?? ""
  const problem =
    failed.problem.startsWith("ended: ") && last.startsWith("Thrown: ") ? mistakeIn(last).message : failed.problem
  const said = problem.replace(/^ended: /, "").replace(/, expected it to run until the test is over(?=$|\. )/, "")
  if (code === undefined) {
    return { text: inWords({ message: said }, node) }
  }
  const slip = line === undefined ? exchange && slipInSetup(exchange, code) : slipInLine(line, at)
  const error = slip === undefined && at === undefined ? errorOfFailed({ ...failed, problem }) : undefined
  const mistake = { message: slip ?? withError(said, error), line: at ?? error?.line }
  return { text: inWords(mistake, node), mistake }
}

/** An error that is not the problem itself comes before that problem, since it is the likely cause. */
const withError = (problem: string, error: Mistake | undefined): string =>
  error === undefined || problem.includes(error.message) ? problem : `${error.message}. After that: ${problem}`

/** A mistake with its node and its line, as far as they are known. */
const inWords = ({ line, message }: Mistake, node?: string): string => {
  const where = [node && `On ${node}`, line && `${node ? "" : "In "}line ${line}`].filter(Boolean).join(", ")
  return where === "" ? message : `${where}: ${message}`
}

/** Explains a line on stdout that is not a message, and that the program printed in its line `at`. */
const slipInLine = (line: string, at: number | undefined): string | undefined => {
  const { body, dest, src } = fieldsIn(line)
  if (src === undefined) {
    return at === undefined
      ? undefined
      : "console.log prints among the messages of the node, as do console.info and console.debug. Use console.error, which writes to the log."
  }
  return typeof dest === "string" && body instanceof Object && !Array.isArray(body)
    ? undefined
    : 'node.send takes the name of a node and an object with a type: node.send("n1", { type: "news", … })'
}

const slipInSetup = ([request, reply]: NonNullable<Failed["exchange"]>, code: string): string | undefined => {
  const type = String(request?.["type"])
  if (reply === undefined) {
    return type === "init" && !code.includes(".run()")
      ? "node.run() is missing at the end, so no message arrives."
      : undefined
  }
  if (reply["code"] === notSupported && handlerOf(code, type) === "") {
    return noHandler(type)
  }
  return "0" in reply
    ? `The function for “${type}” returns a text or a list. With braces after =>, it returns nothing: { … }`
    : undefined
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

/** The error that stopped a program, or else the first error in its log. */
const errorOfFailed = (failed: Pick<Failed, "log" | "problem">): Mistake | undefined => {
  const mistakes = errorsIn(withoutCaughtCalls(failed)).map(mistakeIn)
  return mistakes.findLast(({ message }) => failed.problem.includes(message)) ?? mistakes[0]
}

const mistakeIn = (error: string): Mistake => ({ message: error.split("\n")[0]!, line: lineIn(error) })

/** The error that made a run fail. If several handlers throw, it is the error that the proof's client received. */
export const errorOf = ({ data, errors }: Judged): Mistake | undefined => {
  const { operations = [] } = Finding.first(data.summary) ?? {}
  const received = new Set(operations.flatMap(({ error }) => error))
  const own = errors.filter(Predicate.not(isHarmlessIn(data)))
  // A stack or a program's own kind of error may only have been logged, so it counts only if a client received it.
  const error =
    own.find((text) => received.has(text.split("\n")[0])) ?? own.find((text) => /^(\w*Error|Thrown): /.test(text))
  return error === undefined ? undefined : mistakeIn(error)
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
  const mistake = errorOf(run)
  if (mistake !== undefined) {
    return inWords(mistake)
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
