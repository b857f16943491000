/**
 * What the workshop says about requests: their fields, with types and an example, from the schemas of the protocol. The
 * build of the site writes it into the page as HTML, so that the page needs no schemas.
 */
import { Predicate, Record, Schema } from "effect"
import { official } from "../../../src/challenges/Official.ts"
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"
import { services } from "../../../src/protocol/Services.ts"
import { workloads } from "../../engine/workloads/Workloads.ts"
import { tasks } from "./tasks.ts"

/** The body of a request or of its answer, without what `maelstrom.mjs` adds to it. */
export interface Body {
  /** As it would be written in JavaScript. */
  readonly example: string
  readonly fields: ReadonlyArray<{ readonly name: string; readonly type: string }>
}

export interface Request {
  readonly type: string
  readonly description: string
  readonly body: Body
  readonly answer: Body
}

/**
 * For each challenge its lesson, what clients send, `api`, and what the store answers that helps there. A lesson lists
 * its challenges in `data-for`.
 */
export const html = (api: string, lessons: string): { readonly [challenge: string]: string } =>
  Record.map(official, ({ workload }, id) => {
    const { store } = tasks[id]!
    return [
      lessons.split(/(?=<details)/).find((lesson) => /data-for="(.*?)"/.exec(lesson)?.[1]!.split(" ").includes(id)),
      detailsOf("What clients send", requestsOf(workloads[workload].rpcs.calls)),
      api,
      store === undefined
        ? ""
        : detailsOf(
            `What the store ${store} answers`,
            requestsOf(services[store].calls),
            `<p>${services[store].promise} <code>await node.call("${store}", body)</code> returns the answer, or throws an error with a <code>code</code>.</p>`
          )
    ].join("")
  })

const detailsOf = (summary: string, requests: ReadonlyArray<Request>, before = ""): string => {
  const types = requests.map(({ type }) => type).join(", ")
  const entries = requests.map(
    ({ answer, body, description, type }) =>
      `<dt>${type}</dt><dd>${escaped(description).replaceAll(/`(.*?)`/g, "<code>$1</code>")}</dd>${exampleOf("Body", body)}${exampleOf("Answer", answer)}`
  )
  return `<details name="tools"><summary>${summary}<span>: ${types}</span></summary><div class="requests" tabindex="0">${before}<dl>${entries.join("")}</dl></div></details>`
}

const exampleOf = (name: string, { example, fields }: Body): string => {
  const types = fields.map((field) => `${field.name}: ${field.type}`).join("; ")
  return `<dd class="example">${name} <code>${escaped(example)}</code><small>${escaped(types)}</small></dd>`
}

/** A text as a part of HTML. */
export const escaped = (text: string): string => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;")

/** The requests of a group of calls. */
export const requestsOf = (calls: ReadonlyArray<AnyRpc>): ReadonlyArray<Request> => calls.map(requestOf)

const requestOf = ({ documentation, reply, request, type }: AnyRpc): Request => ({
  type,
  description: documentation?.description ?? "",
  body: bodyOf(request, Object.assign({ type }, documentation?.request)),
  answer: bodyOf(reply, documentation?.reply)
})

const bodyOf = (schema: Schema.Constraint, example: unknown = {}): Body => {
  const { properties } = Schema.toJsonSchemaDocument(schema).schema
  return {
    example: inJavaScript(example),
    fields: Object.entries(Predicate.isObject(properties) ? properties : {}).map(([name, field]) => ({
      name,
      type: inWords(field)
    }))
  }
}

/** A value on one line, with spaces where the line may break. */
const inJavaScript = (value: unknown): string =>
  JSON.stringify(value, null, 1)
    .replaceAll(/\n\s*/g, " ")
    .replaceAll(/"(\w+)":/g, "$1:")
    .replaceAll("[ ", "[")
    .replaceAll(" ]", "]")

/** The type that a JSON Schema describes. */
const inWords = (schema: unknown): string => {
  if (!Predicate.isObject(schema)) {
    return "anything"
  }
  const { anyOf, description, items, prefixItems, type }: { readonly [keyword: string]: unknown } = schema
  if (typeof description === "string") {
    return description
  }
  if (Array.isArray(anyOf)) {
    return anyOf.map(inWords).join(" or ")
  }
  if (Array.isArray(schema["enum"])) {
    return schema["enum"].map((value) => JSON.stringify(value)).join(" or ")
  }
  switch (type) {
    case "array":
      return Array.isArray(prefixItems)
        ? `[${prefixItems.map(inWords).join(", ")}]`
        : items === undefined
          ? "list"
          : `list of ${inWords(items)}`
    case "object": {
      // Keys that have to match a pattern, such as names of nodes, have their schema under it.
      const { additionalProperties, patternProperties = {} }: { readonly [keyword: string]: unknown } = schema
      return `{ any key: ${inWords(additionalProperties ?? Object.values(patternProperties as object)[0])} }`
    }
    case "integer":
      return "whole number"
    case "string":
      return "text"
    default:
      return typeof type === "string" ? type : "anything"
  }
}
