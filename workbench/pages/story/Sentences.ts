/** What happened in a story, in sentences. */
import { list } from "../../engine/nemesis/FaultsInForce.ts"
import { duration } from "./Numbers.ts"

/** The body of a message, whose fields depend on its type. */
export interface Body {
  readonly type: string
  readonly [field: string]: unknown
}

/** Something that happened, at a time in milliseconds of the run. */
export interface Event {
  readonly kind: string
  readonly at: number
  /** Undefined for a message that was lost. */
  readonly took: number | undefined
  readonly src: string
  readonly dest: string
  readonly body: Body
  readonly links?: ReadonlyArray<readonly [string, string]>
  /** The name of the transaction that is requested or answered. */
  readonly transaction?: string
}

export interface Subject {
  readonly nodes: ReadonlyArray<string>
  readonly value: string | undefined
  /** The log that the story is about, if it is about one. Requests may name several. */
  readonly key: string | undefined
  /** What a read without a key asks for. */
  readonly asked: string
  /** The offsets of the records of that log that matter. */
  readonly records?: ReadonlySet<string>
}

/** A sentence, and the events that it tells. */
interface Sentence<E> {
  readonly text: string
  readonly isBad: boolean
  readonly events: ReadonlyArray<E>
}

/** Above this number of nodes, the story describes how the value spreads, and not each message. */
const fewNodes = 9

/**
 * The sentences for events in order. What one node does at one moment is one sentence. In a large cluster, two
 * sentences describe how the value spreads: until half of the nodes have it, and until the last one has it.
 */
export const make = <E extends Event>(events: ReadonlyArray<E>, subject: Subject): ReadonlyArray<Sentence<E>> => {
  const { nodes, value } = subject
  const isLarge = value !== undefined && nodes.length > fewNodes
  const spread = events.filter(({ kind }) => kind === "tells")
  // A client has told the first node.
  const half = spread[Math.ceil(nodes.length / 2) - 2]?.at ?? Number.POSITIVE_INFINITY
  const groups = Map.groupBy(events, (event) => {
    const { at, kind, src } = event
    if (isLarge && (kind === "tells" || kind === "lost")) {
      return `${kind} ${kind === "tells" && at > half}`
    }
    if (value === undefined || kind === "told" || kind === "reply" || event.links !== undefined) {
      return event
    }
    return kind === "tells" || kind === "lost" ? `${kind} ${src} ${at}` : "the last question"
  })
  const inOrder = [...groups.values()]
  return (isLarge || value === undefined ? inOrder.map((group) => [group]) : joined(inOrder)).map((alike) => {
    const group = alike.flat()
    const { kind } = group.at(-1)!
    const text =
      isLarge && kind === "tells"
        ? progress(group, events, nodes.length)
        : `${list(alike.map((each) => sentenceFor(each, events, subject).slice(0, -1)))}.`
    return { text, isBad: /^(cut|crash|lost|lacks|turn)$/.test(kind), events: group }
  })
}

/** Nodes that pass a value on, one after the other, are one sentence if nothing else happens meanwhile. */
const joined = <E extends Event>(
  groups: ReadonlyArray<ReadonlyArray<E>>
): ReadonlyArray<ReadonlyArray<ReadonlyArray<E>>> => {
  const found: Array<Array<ReadonlyArray<E>>> = []
  for (const group of groups) {
    const before = found.at(-1)
    const last = before?.at(-1)
    if (before === undefined || group[0]!.kind !== "tells" || last?.[0]!.kind !== "tells") {
      found.push([group])
    } else if (last[0]!.src === group[0]!.src) {
      // What one node tells several others is one part of the sentence.
      before[before.length - 1] = [...last, ...group]
    } else {
      before.push(group)
    }
  }
  return found
}

const arrival = ({ at, took = 0 }: Event): number => at + took

/** How many of all nodes have a value after the last message of a group, and how long after the first event that is. */
const progress = (group: ReadonlyArray<Event>, events: ReadonlyArray<Event>, all: number): string => {
  const time = Math.max(...group.map(arrival))
  const known = events.filter(
    (event) => (event.kind === "told" || event.kind === "tells") && arrival(event) <= time
  ).length
  return `${duration(time - events[0]!.at)} later ${known < all ? `${known} of ${all}` : `all ${all}`} know.`
}

const sentenceFor = <E extends Event>(group: ReadonlyArray<E>, all: ReadonlyArray<E>, subject: Subject): string => {
  const { at, body, dest, kind, links = [], src, transaction } = group.at(-1)!
  const { asked, key, records, value } = subject
  const dests = list(group.map((each) => each.dest))
  if (kind === "turn") {
    return String(body["text"])
  }
  if (kind === "crash" || kind === "restart") {
    return `${links[0]![0]} ${kind === "crash" ? "crashes" : "starts again"}.`
  }
  if (kind === "cut" || kind === "heal") {
    const isOver = value === undefined || all.some((other) => other.kind === "tells" && other.at > at)
    return kind === "cut"
      ? links.length === 1
        ? `The link between ${links[0]!.join(" and ")} breaks.`
        : `The links ${list(links.map((link) => link.join("–")))} break.`
      : `The ${links.length === 1 ? "link works" : "links work"} again.${isOver ? "" : " Nobody tells them again."}`
  }
  if (kind === "lost" && value !== undefined) {
    if (group.some((each) => each.src !== src)) {
      return `${group.length} messages with the ${value} are lost.`
    }
    return `${src} tells ${dests}, but ${group.length === 1 ? "the message is" : "the messages are"} lost.`
  }
  if (value !== undefined) {
    switch (kind) {
      case "told":
        return `A client tells ${dest} the number ${value}.`
      case "tells":
        return `${src} tells ${dests}.`
      case "reply":
        return body.type === "error" ? errorOf(src, body) : `${src} says yes: now it must not be lost.`
      default:
        return `In the end ${src} is asked for its numbers. The ${value} is ${kind === "lacks" ? "missing" : "there"}.`
    }
  }
  const isOwn = subject.nodes.includes(src) && subject.nodes.includes(dest)
  const said = isOwn ? ownSentence(src, dest, body) : sentenceOf({ asked, body, dest, key, records, src, transaction })
  return kind === "lost" ? `${said} The message is lost.` : said
}

/** What nodes send each other is up to their program, even if it looks like a request of a client. */
const ownSentence = (src: string, dest: string, { in_reply_to, msg_id: _id, type, ...fields }: Body): string => {
  const rest = Object.keys(fields).length === 0 ? "" : ` ${json(fields)}`
  return type === "error"
    ? errorOf(src, { type, ...fields })
    : `${src} ${in_reply_to === undefined ? "sends" : "answers"} ${dest} “${type}”${rest}.`
}

const sentenceOf = (said: Said): string => {
  const { body, dest, src } = said
  const { in_reply_to, type, ...fields } = body
  const sentence = (in_reply_to === undefined ? requests : replies)[type]
  try {
    return sentence?.(said) ?? `${speaker(src)} sends ${dest} “${type}”.`
  } catch {
    // The fields of a program under test may have any form.
    return `${speaker(src)} answers ${json(fields)}.`
  }
}

interface Said {
  readonly body: Body
  readonly src: string
  readonly dest: string
  readonly asked: string
  readonly key: string | undefined
  readonly records: ReadonlySet<string> | undefined
  readonly transaction: string | undefined
}

const errorOf = (src: string, body: Body): string =>
  `${src} answers with an error: ${String(body["text"] ?? body["code"])}.`

const speaker = (name: string): string => (name.startsWith("c") ? "A client" : name)

const json = (value: unknown): string => {
  const text = typeof value === "string" ? `“${value}”` : (JSON.stringify(value) ?? "nothing")
  return text.length > longest ? `${text.slice(0, longest)}…` : text
}

/** A field of an answer, or all other fields if it is missing. */
const answered = (body: Body, name: string): string => {
  const { in_reply_to: _, type: _type, ...fields } = body
  return json(name in fields || Object.keys(fields).length === 0 ? fields[name] : fields)
}

/** Longer values are cut. */
const longest = 60

/** The entry of a request or reply that names several logs. */
const ofKey = (field: unknown, key: string | undefined): readonly [key: string, value: unknown] | undefined => {
  const entries = Object.entries((field ?? {}) as object)
  return entries.find(([name]) => name === key) ?? entries[0]
}

const requests: { readonly [type: string]: (said: Said) => string } = {
  echo: ({ body, dest }) => `A client sends ${dest} ${json(body["echo"])}.`,
  generate: ({ dest }) => `A client asks ${dest} for an id.`,
  add: ({ body, dest }) => `A client adds ${json(body["delta"] ?? body["element"])} at ${dest}.`,
  read: ({ asked, body, dest, src }) =>
    body["key"] === undefined
      ? `A client asks ${dest} for ${asked}.`
      : `${speaker(src)} reads ${json(body["key"])} at ${dest}.`,
  write: ({ body, dest, src }) => `${speaker(src)} writes ${json(body["key"])} = ${json(body["value"])} at ${dest}.`,
  cas: ({ body, dest, src }) =>
    `${speaker(src)} asks ${dest} to change ${json(body["key"])} from ${json(body["from"])} to ${json(body["to"])}.`,
  send: ({ body, dest, src }) => `${speaker(src)} adds ${json(body["msg"])} to log ${String(body["key"])} at ${dest}.`,
  poll: ({ body, dest, key, src }) => {
    const [name, from] = ofKey(body["offsets"], key) ?? ["", 0]
    return `${speaker(src)} reads log ${name} at ${dest}, from offset ${json(from)} on.`
  },
  commit_offsets: ({ body, dest, key, src }) => {
    const [name, offset] = ofKey(body["offsets"], key) ?? ["", 0]
    return `${speaker(src)} has read log ${name} up to offset ${json(offset)}, and tells ${dest}.`
  },
  list_committed_offsets: ({ dest, src }) => `${speaker(src)} asks ${dest} how far the logs were read.`,
  txn: ({ body, dest, src, transaction }) =>
    `${transaction === undefined ? speaker(src) : `${transaction}: a client`} asks ${dest} to ${steps(body["txn"])}.`
}

const replies: { readonly [type: string]: (said: Said) => string } = {
  echo_ok: ({ body, src }) => `${src} answers ${answered(body, "echo")}.`,
  generate_ok: ({ body, src }) => `${src} gives out ${answered(body, "id")}.`,
  add_ok: ({ src }) => `${src} says yes: now it must not be lost.`,
  read_ok: ({ body, dest, src }) => {
    const value = answered(body, "messages" in body ? "messages" : "value")
    return dest.startsWith("c") ? `${src} says ${value}.` : `${src} tells ${dest}: ${value}.`
  },
  write_ok: ({ src }) => `${src} has it.`,
  send_ok: ({ body, src }) => `${src} gives it offset ${json(body["offset"])}.`,
  poll_ok: ({ body, key, records, src }) => {
    const [name, returned] = ofKey(body["msgs"], key) ?? ["", []]
    const all = returned as ReadonlyArray<readonly [number, unknown]>
    const relevant = all.filter(([offset]) => records?.has(String(offset)))
    const shown = (relevant.length > 0 ? relevant : all)
      .slice(0, 4)
      .map(([offset, message]) => `${json(message)} at offset ${offset}`)
    return all.length === 0
      ? `${src} finds nothing in log ${name}.`
      : `${src} answers: log ${name} has ${list([...shown, ...(all.length > shown.length ? ["more"] : [])])}.`
  },
  commit_offsets_ok: ({ src }) => `${src} says yes.`,
  list_committed_offsets_ok: ({ body, key, src }) => {
    const found = ofKey(body["offsets"], key)
    return found === undefined || (key !== undefined && found[0] !== key)
      ? `${src} knows nothing${key === undefined ? "" : ` of log ${key}`}.`
      : `${src} says: log ${found[0]} up to offset ${json(found[1])}.`
  },
  txn_ok: ({ body, src, transaction }) =>
    `${src} answers${transaction === undefined ? "" : ` ${transaction}`}: ${results(body["txn"])}.`,
  error: ({ body, src }) => errorOf(src, body)
}

type Operations = ReadonlyArray<readonly [f: string, key: unknown, value: unknown]>

const steps = (txn: unknown): string =>
  list(
    (txn as Operations).map(([f, key, value]) =>
      f === "r" ? `read ${json(key)}` : `write ${json(key)} = ${json(value)}`
    )
  )

const results = (txn: unknown): string =>
  list((txn as Operations).map(([f, key, value]) => `${json(key)} ${f === "r" ? "is" : "is now"} ${json(value)}`))
