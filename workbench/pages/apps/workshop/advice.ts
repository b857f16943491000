/**
 * Advice for the author of a program that failed: a frequent mistake of beginners in terms of JavaScript, or else a
 * question. The workbench's own messages are for authors in any language. A mistake is named only if the run or the
 * program's syntax tree proves it.
 */
import { Predicate } from "effect"
import { decode, type ReportedError } from "../../../data/Bodies.ts"
import type { Evidence } from "../../../explain/Evidence.ts"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { bodyLength } from "../../data/PageData.ts"
import type { Failed, Judged } from "./Answer.ts"
import { isHarmlessIn, withoutCaughtCalls } from "./callErrors.ts"
import { errorsIn, lineIn } from "./errorsIn.ts"
import * as Outline from "./Outline.ts"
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
  const slip = line === undefined ? exchange && slipInSetup(exchange, Outline.make(code)) : slipInLine(line, at)
  const error = slip === undefined ? errorOfFailed({ ...failed, problem }) : undefined
  const mistake = { message: slip ?? withError(said, error), line: error?.line ?? at }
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
  if (src === undefined && dest !== undefined && body !== undefined) {
    return "This line sends a message before the node has its name. Send it in a function that answers requests."
  }
  if (src === undefined) {
    return at === undefined
      ? undefined
      : "console.log prints among the messages of the node, as do console.info and console.debug. Use console.error, which writes to the log."
  }
  return typeof dest === "string" && body instanceof Object && !Array.isArray(body)
    ? undefined
    : 'node.send takes the name of a node and an object with a type: node.send("n1", { type: "news", … })'
}

const slipInSetup = (
  [request, reply]: NonNullable<Failed["exchange"]>,
  outline: Outline.Outline
): string | undefined => {
  const type = String(request?.["type"])
  if (reply === undefined) {
    return type === "init" && outline.lacksRun ? "node.run() is missing at the end, so no message arrives." : undefined
  }
  const unheard = unsupportedIn(decode(reply).error)
  if (unheard !== undefined) {
    return noHandler(unheard)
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

/**
 * The error that stopped a program, or else the first error in its log, or else an error that it keeps catching.
 * Retries by recursion exhaust the stack, so the error that they catch comes before that overflow.
 */
const errorOfFailed = (failed: Pick<Failed, "caught" | "log" | "problem">): Mistake | undefined => {
  const mistakes = errorsIn(withoutCaughtCalls(failed)).map(mistakeIn)
  const logged = mistakes.findLast(({ message }) => failed.problem.includes(message)) ?? mistakes[0]
  return logged === undefined || isOverflow.test(logged.message) ? (caughtIn(failed) ?? logged) : logged
}

const isOverflow = /Maximum call stack size exceeded|too much recursion/

const caughtIn = ({ caught }: Pick<Failed, "caught">): Mistake | undefined => {
  const mistake = caught === undefined ? undefined : mistakeIn(caught)
  return mistake && { ...mistake, message: `${mistake.message}. Your program catches this error again and again` }
}

const mistakeIn = (error: string): Mistake => ({ message: error.split("\n")[0]!, line: lineIn(error) })

/** The error that made a run fail. If several handlers throw, it is the error that the proof's client received. */
export const errorOf = ({ caught, data, errors }: Judged): Mistake | undefined => {
  const { operations = [] } = Finding.first(data.summary) ?? {}
  const received = new Set(
    operations.flatMap(({ error }) => error).map((text) => String(text).replaceAll(/\r?\n/g, " "))
  )
  const own = errors.filter(Predicate.not(isHarmlessIn(data)))
  // A stack or a program's own kind of error may only have been logged, so it counts only if a client received it.
  const error =
    own.find((text) => received.has(text.split("\n")[0]!)) ?? own.find((text) => /^(\w*Error|Thrown): /.test(text))
  return error === undefined ? caughtIn({ caught }) : mistakeIn(error)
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
  const outline = Outline.make(code)
  return (
    untypedIn(data) ??
    unheardIn(data, outline) ??
    (problem && (crashIn(problem) ?? mistakes[problem.name]?.(problem, data, outline))) ??
    earlyReadIn(outline) ??
    question
  )
}

const earlyReadIn = ({ earlyRead }: Outline.Outline): string | undefined =>
  earlyRead === undefined
    ? undefined
    : `Line ${earlyRead} runs before the node has its name and knows the others. Read node.id and node.ids in a function that answers requests.`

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
const unheardIn = (data: Data, { handlers }: Outline.Outline): string | undefined => {
  const refused = errorRepliesIn(data).flatMap(({ error }) => unsupportedIn(error) ?? [])
  // A message without an id gets no reply, so only the syntax tree shows that it has no handler.
  const sent = handlers === undefined ? [] : newsIn(data).map((text) => decode(fieldsIn(text)).type)
  const unheard = [...sent, ...refused].find((type) => type !== "" && handlers?.has(type) !== true)
  return unheard && noHandler(unheard)
}

/** The type of request that the library has refused with this error, because it has no handler. */
const unsupportedIn = (error: ReportedError | undefined): string | undefined =>
  error?.code === notSupported ? /^(\S+) is not supported$/.exec(error.text)?.[1] : undefined

/** The errors with which nodes and stores have answered, each with its receiver. */
const errorRepliesIn = ({ messages: { body, dest }, parties }: Data) =>
  body.flatMap((text, index) => {
    const error = text.includes('"error"') ? decode(fieldsIn(text)).error : undefined
    return error === undefined ? [] : { error, isToClient: parties[dest[index]!]!.startsWith("c") }
  })

/** Says that a transaction came back with too few steps, if the proof is about a single one. */
const missingSteps = ({ messages }: Evidence): string | undefined => {
  const [asked, answered, ...others] = messages.flatMap(({ message: { body }, role }) =>
    role !== "context" && Array.isArray(body["txn"]) ? [body["txn"].length] : []
  )
  return answered === undefined || asked === answered || others.length > 0
    ? undefined
    : `The answer has ${answered} of ${asked} steps. It needs all, in their order.`
}

/** Explains the error with which a node answered the request of a proof. */
const refusalOf = ({ messages }: Evidence, data: Data): string | undefined => {
  const answer = messages.find(({ message, role }) => role !== "context" && message.dest.startsWith("c"))?.message
  const error = answer && decode(answer.body).error
  if (error === undefined) {
    return undefined
  }
  if (error.text === "") {
    return 'Requests fail with an error that has no text. The code comes first: new MaelstromError(11, "busy")'
  }
  const request = messages.find(({ message }) => message.src === answer!.dest)?.message
  // The library itself answers for anything else that a handler throws, and until `init` has arrived. A store's
  // refusal of an unknown type says all by itself.
  if (
    request === undefined ||
    error.code === crash ||
    error.code === notSupported ||
    error.text === "not initialised yet"
  ) {
    return `Requests fail with “${error.text}”.`
  }
  const wasReceived = errorRepliesIn(data).some((each) => !each.isToClient && each.error.text === error.text)
  return wasReceived || isTimeout(error)
    ? failedCall(error)
    : `The function for “${decode(request.body).type}” refuses requests with the error “${error.text}”.`
}

const isTimeout = ({ code, text }: ReportedError): boolean => code === timeout && text.startsWith("no reply from ")

const failedCall = ({ text }: ReportedError): string =>
  `Requests fail with “${text}”: node.call throws this error. How could the function go on after it?`

/** Explains the first timeout of a call that ended a function, and so reached a client. */
const timeoutIn = (data: Data): string | undefined => {
  const { error } = errorRepliesIn(data).find(({ error, isToClient }) => isToClient && isTimeout(error)) ?? {}
  return error && failedCall(error)
}

/** Says that no answer arrived, if that is why every request failed, and no fault excuses it. */
const silenceOf = (problem: Evidence): string | undefined =>
  !Finding.isUntested(problem) && problem.operations.every(({ error }) => error === "net-timeout")
    ? "The answers come too late, or never. Does a function wait for something that never happens, or for many answers one after the other?"
    : undefined

/** Finds the mistake behind a problem, by its name. */
const mistakes: Record<string, (problem: Evidence, data: Data, outline: Outline.Outline) => string | undefined> = {
  "malformed-reply": (problem, _, outline) => formOf(problem, outline),
  "never-succeeded": (problem, data) => refusalOf(problem, data) ?? silenceOf(problem),
  refused: refusalOf,
  unavailable: refusalOf,
  "wrong-echo": refusalOf,
  lost: (_, data) => timeoutIn(data),
  phantom: ({ finding }) =>
    finding?.value === null ? "The list has null in it: JSON writes null for a value that is undefined." : undefined,
  internal: missingSteps,
  "changed-transaction": missingSteps,
  G1b: missingSteps
}

/** Explains an answer that is not an object, is empty, or contains a set. */
const formOf = ({ messages }: Evidence, outline: Outline.Outline): string | undefined => {
  const answer = messages.findLast(({ role }) => role === "wrong" || role === "reply")
  if (answer === undefined) {
    return undefined
  }
  const { fields, type } = decode(answer.message.body)
  const asked = type.replace(/_ok$/, "")
  const hint = earlyReadIn(outline) ?? whereFields
  if (Object.keys(fields).length === 0) {
    const handler = outline.handlers?.get(asked)
    if (Outline.takesSenderForBody(handler)) {
      return `The answer to “${asked}” is empty: the function gets the sender first, and then the body: (src, body) => …`
    }
    return Outline.returnsNothing(handler)
      ? `The function for “${asked}” returns no object. Is “return” missing? After =>, an object needs parentheses: ({ … }).`
      : `The answer to “${asked}” is empty: what it returns is undefined, or has no field with a value. ${hint}`
  }
  if ("0" in fields) {
    return `The function for “${asked}” returns a text or a list. It has to return an object, as in “What clients send”.`
  }
  return JSON.stringify(fields["messages"]) === "{}"
    ? "A Set arrives as {}, since JSON has no sets. [...set] makes a list of it."
    : hint
}

const whereFields = "“What clients send” lists the fields of each answer."
