/** The sentence of each step, and the notes on the lines of the program. They use only facts from the messages. */
import { list } from "../../data/list.ts"
import { isClient } from "../../record/isClient.ts"
import type { Hop, Run, Step } from "./Steps.ts"
import type { Mark, Words } from "./Strip.ts"
import * as Values from "./Values.ts"

/** Says what happened in a step. `more` are further sentences. */
export const wordsOf = (step: Step, { nodes }: Run, more: ReadonlyArray<Words>): Words =>
  more.reduce(joined, step.kind === "message" ? messageWords(step, nodes) : eventWords(step))

const eventWords = (step: Exclude<Step, { readonly kind: "message" }>): Words => {
  switch (step.kind) {
    case "turn":
      return [`${step.turn.node} changes `, Values.cut([...new Set(step.names.map(Values.variableOf))].join(", ")), "."]
    case "crash":
      return [`${step.node} crashes and loses its memory.`]
    case "restart":
      return [`${step.node} starts again.`]
    case "cut":
      return step.links.length === 1
        ? [`The link between ${step.links[0]!.join(" and ")} breaks.`]
        : [`The links ${list(step.links.map((link) => link.join("–")))} break.`]
    default:
      return [step.links.length === 1 ? "The link works again." : "The links work again."]
  }
}

const messageWords = ({ answer, hop, repeats }: Step & { readonly kind: "message" }, nodes: Run["nodes"]): Words => {
  const { arrived, body, dest, reply, request, src } = hop
  const times = repeats.length === 0 ? "" : repeats.length === 1 ? ", twice" : `, ${repeats.length + 1} times`
  const end = `${times}.${arrived !== undefined ? "" : times === "" ? " The message is lost." : " Each one is lost."}`
  if (request !== undefined) {
    return [
      `${src} answers ${isClient(dest) ? "" : `${dest}’s `}`,
      request.body.type,
      " with ",
      Values.answerText(body),
      end
    ]
  }
  const sent = [`${isClient(src) ? "A client" : src} sends `, Values.requestText(body), ` to ${dest}${end}`]
  if (answer === undefined) {
    return joined(sent, [isClient(src) && arrived !== undefined && reply === undefined ? " No answer comes." : ""])
  }
  const text = (name: string) => Values.cut(Values.textOf(body[name]))
  const lost = answer.arrived === undefined ? " The answer is lost." : ""
  const answered = [" Answer: ", Values.answerText(answer.body), `.${lost}`]
  switch (nodes.includes(dest) ? undefined : body.type) {
    case "read":
      return [`${src} reads key `, text("key"), `${times}: `, readText(answer), `.${lost}`]
    case "write":
      return [`${src} writes `, text("value"), " to key ", text("key"), `${end}${lost}`]
    case "cas":
      return joined(
        [`${src} asks to change key `, text("key"), " from ", text("from"), " to ", text("to"), end],
        answered
      )
    default:
      return joined(sent, answered)
  }
}

/** A store answers with error 20 if it does not have the key. */
export const readText = ({ body }: Hop): string =>
  body["code"] === 20
    ? "empty"
    : body.type === "error"
      ? Values.answerText(body)
      : Values.cut(Values.textOf(body["value"]))

const joined = (first: Words, [next, ...rest]: Words): Words => [
  ...first.slice(0, -1),
  `${first.at(-1)}${next}`,
  ...rest
]

/** The line that sent a message, and the handler that received it. An answer has the handler of its request. */
export const marksOf = (hop: Hop, changesNothing: boolean, { nodes, watch }: Run): ReadonlyArray<Mark> => {
  const { arrived, body, dest, id, request, src } = hop
  const lines = Array.from(watch?.sources ?? [], ([file, text]) =>
    text.split("\n").map((source, index) => ({ file, line: index + 1, source: source.trim() }))
  ).flat()
  const place = watch?.sentFrom.get(id)
  const sender = lines.find(({ file, line }) => file === place?.file && line === place.line)
  const { type } = (request ?? hop).body
  const handler = lines.find(({ source }) => /(?:\bon\(|\bcase |=== ?)["'`](.*?)["'`]/.exec(source)?.[1] === type)
  const isHandled = request !== undefined || (arrived !== undefined && nodes.includes(dest))
  const effect = changesNothing && !isClient(src) ? ", and no variable changes" : ""
  const note = request === undefined ? `${dest} handles it here${effect}` : `${src} answers here`
  const sent = `${src} → ${dest}: ${Values.cut(Values.requestText(body), 40)}${arrived === undefined ? ", lost" : ""}`
  return [
    ...(sender === undefined ? [] : [{ ...sender, kind: "sent", note: sent } as const]),
    ...(handler === undefined || !isHandled ? [] : [{ ...handler, kind: "handled", note } as const])
  ]
}
