/**
 * The workshop's reference of requests: their fields, with types and an example, from the schemas of the protocol. The
 * build of the site writes it into the page as HTML, so the page needs no schemas.
 */
import { Predicate, Record, Schema } from "effect"
import { official } from "../../../src/challenges/Official.ts"
import type { AnyRpc } from "../../../src/protocol/Rpc.ts"
import { services } from "../../../src/protocol/Services.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { tasks } from "../apps/workshop/tasks.ts"

/** For each challenge: its lesson (which lists it in `data-for`), its requests, `api`, and its store's requests. */
export const html = (api: string, lessons: string): { readonly [challenge: string]: string } =>
  Record.map(official, ({ workload }, id) => {
    const { store } = tasks[id]!
    const usage = `<code>await node.call("${store}", body)</code> returns the answer, or throws an error with a <code>code</code>.`
    return [
      lessons.split(/(?=<details)/).find((lesson) => /data-for="(.*?)"/.exec(lesson)?.[1]!.split(" ").includes(id)),
      detailsOf("What clients send", workloads[workload].rpcs.calls),
      api,
      store &&
        detailsOf(
          `What the store ${store} answers`,
          services[store].calls,
          `<p>${services[store].promise} ${usage}</p>`
        )
    ].join("")
  })

const detailsOf = (summary: string, calls: ReadonlyArray<AnyRpc>, before = ""): string => {
  const types = calls.map(({ type }) => type).join(", ")
  const entries = requestsOf(calls).map(
    ({ answer, body, description, type }) =>
      `<dt>${type}</dt><dd>${escaped(description).replaceAll(/`(.*?)`/g, "<code>$1</code>")}</dd>${exampleOf("Body", body)}${exampleOf("Answer", answer)}`
  )
  return `<details name="tools"><summary>${summary}<span>: ${types}</span></summary><div class="requests" tabindex="0">${before}<dl>${entries.join("")}</dl></div></details>`
}

const exampleOf = (name: string, { example, fields }: ReturnType<typeof bodyOf>): string => {
  const types = fields.map((field) => `${field.name}: ${field.type}`).join("; ")
  return `<dd class="example">${name} <code>${escaped(example)}</code><small>${escaped(types)}</small></dd>`
}

/** Escapes a text for HTML. */
export const escaped = (text: string): string => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;")

export const requestsOf = (calls: ReadonlyArray<AnyRpc>) =>
  calls.map(({ documentation, reply, request, type }) => ({
    type,
    description: documentation?.description ?? "",
    body: bodyOf(request, Object.assign({ type }, documentation?.request)),
    answer: bodyOf(reply, documentation?.reply)
  }))

/** The body of a request or of its answer, without the fields that `maelstrom.mjs` adds. */
const bodyOf = (schema: Schema.Constraint, example: unknown = {}) => {
  const { properties } = Schema.toJsonSchemaDocument(schema).schema
  const fields = Object.entries(properties ?? {}).map(([name, field]) => ({ name, type: inWords(field) }))
  return { example: inJavaScript(example), fields }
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
  const { additionalProperties, anyOf, description, enum: values, items, patternProperties, prefixItems, type } = schema
  if (typeof description === "string") {
    return description
  }
  if (Array.isArray(anyOf)) {
    return anyOf.map(inWords).join(" or ")
  }
  if (Array.isArray(values)) {
    return values.map((value) => JSON.stringify(value)).join(" or ")
  }
  if (Array.isArray(prefixItems)) {
    return `[${prefixItems.map(inWords).join(", ")}]`
  }
  const words: Record<string, string> = {
    array: items === undefined ? "list" : `list of ${inWords(items)}`,
    // Keys that must match a pattern, such as names of nodes, have their schema under that pattern.
    object: `{ any key: ${inWords(additionalProperties ?? Object.values(patternProperties ?? {})[0])} }`,
    integer: "whole number",
    string: "text"
  }
  return typeof type === "string" ? (words[type] ?? type) : "anything"
}
