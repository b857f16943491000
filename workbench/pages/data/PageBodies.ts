/** Fits the bodies of a run's messages into its page. They stay whole if they can, so a search sees all text. */
import { SentMessage } from "../../record/Journal.ts"
import { bodyLength } from "./PageData.ts"

type Sent = { readonly body: unknown }

export interface PageBodies {
  readonly bodies: ReadonlyArray<string>
  /** The number of bodies that were cut or left out. */
  readonly shortened: number
}

/**
 * If the bodies have more than `room` characters, the longest are cut to one length, which is at least `bodyLength`.
 * If that is not enough, the last bodies are empty.
 */
export const make = (messages: ReadonlyArray<Sent>, room: number = maxCharacters): PageBodies => {
  const texts = messages.map((message) => (message instanceof SentMessage ? message : textOf(message)))
  const lengths = texts.map(({ content }) => content.length)
  const limit = Math.max(limitFor(lengths, room), bodyLength)
  let [left, shortened] = [room, 0]
  const bodies = texts.map((text, index) => {
    const isWhole = left > 0 && lengths[index]! <= limit
    const body = isWhole ? String(text.content) : left > 0 ? cut(text, limit) : ""
    shortened += isWhole ? 0 : 1
    left -= Math.min(body.length, limit)
    return body
  })
  return { bodies, shortened }
}

/** Every challenge fits with its official flags. Porcupine's users complain of pages of 1.5 GB. */
const maxCharacters = 16_000_000

type Text = Pick<SentMessage, "content" | "start" | "end">

const textOf = ({ body }: Sent): Text => {
  const content = JSON.stringify(body)
  return { content, start: () => content, end: () => "" }
}

/** The greatest length to which texts can be cut so that they fit together. It is infinite if they fit as they are. */
const limitFor = (lengths: ReadonlyArray<number>, room: number): number => {
  let left = room
  for (const [index, length] of Float64Array.from(lengths).toSorted().entries()) {
    const share = Math.floor(left / (lengths.length - index))
    if (length > share) {
      return share
    }
    left -= length
  }
  return Infinity
}

/**
 * The start of a body, and the reserved fields of its rest, which link a reply to its request. An ellipsis would be the
 * only character beyond Latin-1, and would double the memory of all bodies.
 */
const cut = (text: Text, limit: number): string => {
  const start = text.start(limit)
  const rest = `${start.slice(limit - fieldLength)}${text.end(3 * fieldLength)}`
  return [start.slice(0, limit), "...", ...reservedFields.flatMap((field) => field.exec(rest)?.[0] ?? [])].join(" ")
}

const reservedFields = [/"type":"[^"]*"/, /"msg_id":\d+(?=\D)/, /"in_reply_to":\d+(?=\D)/]

/** The length of a reserved field, with room to spare. */
const fieldLength = 60
