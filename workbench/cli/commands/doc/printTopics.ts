/**
 * `glomers doc`: describes the protocol, its errors, and each service, workload and challenge, all from their schemas.
 */
import { Console, Effect, JsonSchema, Option, Predicate, Schema } from "effect"
import type { Challenge } from "../../../../src/challenges/Challenge.ts"
import { flagArguments, intendedStores } from "../../../plan/Challenges.ts"
import { challenges, find } from "../../../../src/challenges/registry.ts"
import { Init, MessageId } from "../../../../src/protocol/Message.ts"
import type { AnyRpc } from "../../../../src/protocol/Rpc.ts"
import { catalogue } from "../../../../src/protocol/RpcError.ts"
import { services } from "../../../../src/protocol/Services.ts"
import { Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import * as Finding from "../../../checkers/findings/Finding.ts"
import { list } from "../../../data/list.ts"
import * as Text from "../../../plan/Text.ts"
import type { AnyWorkload } from "../../../workloads/Workload.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import { cannotRun } from "../../../plan/CannotRun.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"
import { reply, request } from "../../output/ExampleMessages.ts"

/** Prints a topic as text or as a JSON Schema. Fails with `CannotRun` if the topic is unknown. */
export const printTopics = Effect.fn("printTopics")(function* ({ jsonSchema, topic }: Input<typeof parameters>) {
  if (Option.isNone(topic)) {
    const index = `${Text.table(["topic", "", "what it is"], all())}\n\nThe id of a challenge works too: glomers doc 3b`
    return yield* jsonSchema ? cannotRun("--json-schema requires a topic") : Console.log(index)
  }
  const topics = named(topic.value)
  if (topics.length === 0) {
    const names = [...new Set(all().map(([name]) => name))].join(", ")
    return yield* cannotRun(`unknown topic ${topic.value}; choose a challenge's id or one of: ${names}`)
  }
  // A service and a workload of the same name have the same calls.
  const calls = [...new Set(topics.flatMap((each) => each.calls))]
  const paragraphs = topics.flatMap((each) => [`${each.title}: ${each.summary}`].concat(each.text)).map(wrapped)
  const text = [...paragraphs, ...calls.map(described)].join("\n\n")
  return yield* Console.log(jsonSchema ? JSON.stringify(document(calls), null, 2) : text)
})

const described = (rpc: AnyRpc): string =>
  [
    `${rpc.type}: ${rpc.documentation?.description ?? ""}`,
    ...[request(rpc), reply(rpc)].map((body) => `    ${JSON.stringify(body)}`)
  ]
    .map(wrapped)
    .join("\n")

/** Breaks long lines between words, except for JSON and tables. */
const wrapped = (text: string): string => (/^[ {]|\n/.test(text) ? text : Text.wrapped(text, 100))

export interface Topic {
  readonly title: string
  readonly summary: string
  /** The paragraphs after the summary. */
  readonly text: ReadonlyArray<string>
  readonly calls: ReadonlyArray<AnyRpc>
}

/** A JSON Schema with `$defs` for the requests, their replies, and the error reply. */
const document = (calls: ReadonlyArray<AnyRpc>): object => {
  const $defs = Object.fromEntries([
    ...calls.flatMap((rpc) => {
      const description = rpc.documentation && { description: rpc.documentation.description }
      return [
        [rpc.type, { ...description, ...body(rpc.type, "msg_id", rpc.request), examples: [request(rpc)] }],
        [rpc.replyType, { ...body(rpc.replyType, "in_reply_to", rpc.reply), examples: [reply(rpc)] }]
      ]
    }),
    ["error", error]
  ])
  return {
    $schema: JsonSchema.META_SCHEMA_URI_DRAFT_2020_12,
    anyOf: Object.keys($defs).map((name) => ({ $ref: `#/$defs/${name}` })),
    $defs
  }
}

/** The schema of a payload, with the keys that the protocol adds. */
const body = (type: string, id: "msg_id" | "in_reply_to", payload: Schema.Constraint): object => {
  const { properties, required } = of(payload)
  return {
    type: "object",
    properties: { type: { const: type }, [id]: of(MessageId), ...(Predicate.isObject(properties) && properties) },
    required: ["type", id, ...(Array.isArray(required) ? required : [])]
  }
}

const of = (schema: Schema.Constraint) => Schema.toJsonSchemaDocument(schema).schema

const error = {
  description: "The reply to a request that fails.",
  type: "object",
  properties: {
    type: { const: "error" },
    in_reply_to: of(MessageId),
    code: {
      anyOf: [
        ...catalogue().map(({ code, meaning, name }) => ({ const: code, title: name, description: meaning })),
        { type: "integer", minimum: 1000, description: "An error of your own." }
      ]
    },
    text: { type: "string" }
  },
  required: ["type", "in_reply_to", "code"]
}

const protocol: Topic = {
  title: "Protocol",
  summary:
    "How nodes communicate: messages are lines of JSON, read from stdin and written to stdout. Stderr is for logs.",
  text: [
    [
      { src: "c1", dest: "n1", body: request(Echo.echo) },
      { src: "n1", dest: "c1", body: reply(Echo.echo) }
    ]
      .map((message) => JSON.stringify(message))
      .join("\n"),
    Text.columns([
      ["src, dest", "the sender and the receiver: nodes are n0, n1, …, clients c0, c1, …; services have names"],
      ["type", "the type of the message. A reply has the type of its request, followed by _ok, or is an error"],
      ["msg_id", "an integer that the sender uses only once. A message without it expects no reply"],
      ["in_reply_to", "the msg_id of the request"]
    ]),
    "All other keys depend on the type. Nodes may send each other messages of any type."
  ],
  calls: [Init]
}

const errors: Topic = {
  title: "Errors",
  summary: "The replies to requests that fail.",
  text: [
    '{"type":"error","in_reply_to":1,"code":20,"text":"there is no key 7"}',
    "A definite error says that the request did not and will not take place. After any other it may have taken " +
      "place, or still may. If you repeat the request then, it may take place twice.",
    Text.table(
      ["code", "name", "definite", "meaning"],
      catalogue().map(({ code, definite, meaning, name }) => [String(code), name, definite ? "yes" : "no", meaning])
    ),
    "Codes from 1000 on are free for your own errors, which count as indefinite."
  ],
  calls: []
}

/** The paragraphs about the services that a node of a challenge can use. */
const servicesOf = (id: string): ReadonlyArray<string> => {
  const offered = `Every cluster has the services ${list(Object.keys(services))}, which any node may call.`
  const store = intendedStores[id]
  return store === undefined
    ? [offered]
    : [
        `${offered} This challenge is meant to be solved with ${store}; glomers doc ${store} shows its requests.`,
        `${store}: ${services[store].promise}`
      ]
}

/** All topics except challenges, by name. A workload and a service may have the same name. */
const topics: ReadonlyArray<readonly [name: string, topic: Topic]> = [
  ["protocol", protocol],
  ["errors", errors],
  ...Object.entries(services).map(([name, { calls, promise }]): [string, Topic] => [
    name,
    {
      title: `Service ${name}`,
      summary: promise,
      text: [`A node asks it like this: ${JSON.stringify({ src: "n1", dest: name, body: request(calls[0]!) })}`],
      calls
    }
  ]),
  ...Object.entries<AnyWorkload>(workloads).map(([name, { rpcs, summary = "" }]): [string, Topic] => {
    const ids = challenges.filter(({ workload }) => workload === name).map(({ id }) => id)
    const text = [`Challenges: ${ids.join(", ")}`, ...servicesOf(name)]
    return [name, { title: `Workload ${name}`, summary, text, calls: rpcs.calls }]
  })
]

/** The topics with this name, else the challenge with this id, else the anomalies with this name. */
const named = (name: string): ReadonlyArray<Topic> => {
  const challenge = find(name)
  const own = topics.filter(([each]) => each === name).map(([, topic]) => topic)
  const anomalies = Finding.named(name).map((kind) => ({
    title: `Anomaly ${name}`,
    summary: kind.meaning,
    text: Finding.generalStatement(kind),
    calls: []
  }))
  return own.length > 0 ? own : challenge === undefined ? anomalies : [ofChallenge(challenge)]
}

/** The names of all topics, each with its first sentence. */
const all = (): ReadonlyArray<readonly [name: string, title: string, sentence: string]> =>
  topics.map(([name, { summary, title }]) => [
    name,
    title.split(" ")[0]!.toLowerCase(),
    summary.split(". ")[0]!.replace(/[.]$/, "")
  ])

const ofChallenge = ({ flags, id, limits, title, workload }: Challenge): Topic => {
  const { rpcs, summary = "" }: AnyWorkload = workloads[workload]
  return {
    title: `Challenge ${id}, ${title}`,
    summary,
    text: [
      `Its test: ${["-w", workload, ...flagArguments(flags)].join(" ")}`,
      ...(limits === undefined
        ? []
        : [
            `It is to take less than ${limits.serverMessagesPerOperation} messages between servers per operation, and to ` +
              `have a stable latency below ${limits.medianLatencyMillis} ms (median) and ` +
              `${limits.maximumLatencyMillis} ms (maximum).`
          ]),
      ...servicesOf(id)
    ],
    calls: rpcs.calls
  }
}
