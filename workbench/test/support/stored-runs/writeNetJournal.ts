import { mkdirSync, writeFileSync } from "node:fs"
import type { Schema } from "effect"

/** A message with its times in nanoseconds. A dropped message is never received. */
export interface Transit {
  readonly src: string
  readonly dest: string
  readonly body: Schema.JsonObject
  readonly sent: number
  readonly received?: number
}

/** Writes messages into a folder as Maelstrom's `net-journal`. The id of each message is its position. */
export const writeNetJournal = (folder: string, messages: ReadonlyArray<Transit>): void => {
  const events = messages.flatMap(({ body, dest, received, sent, src }, id) => {
    const message = [messageCode, ...[id, src, dest, body].flatMap(encode)]
    const send = { time: sent, event: "send", message }
    return received === undefined ? [send] : [send, { time: received, event: "recv", message }]
  })
  const bytes = events
    .toSorted((left, right) => left.time - right.time)
    .flatMap(({ event, message, time }, order) =>
      [eventCode].concat([order, originNanos + time, event].flatMap(encode), message)
    )
  mkdirSync(`${folder}/net-journal`)
  writeFileSync(`${folder}/net-journal/0.fressian`, Buffer.from(bytes))
}

/** Maelstrom's journal has another clock than its history. */
const originNanos = 7e12

const [eventCode, messageCode] = [0xa0, 0xa1]

/** Encodes natural numbers, ASCII strings, lists and maps in Fressian. */
const encode = (value: Schema.Json): ReadonlyArray<number> => {
  if (typeof value === "number") {
    return [0xf8, ...Buffer.from(Math.round(value).toString(16).padStart(16, "0"), "hex")]
  }
  if (typeof value === "string") {
    return [0xe3, ...encode(value.length), ...Buffer.from(value)]
  }
  return Array.isArray(value)
    ? [0xec, ...encode(value.length), ...value.flatMap(encode)]
    : [0xc0, ...encode(Object.entries(value!).flat())]
}
