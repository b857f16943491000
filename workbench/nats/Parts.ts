/**
 * Messages that are longer than the server accepts, which is 1 MiB unless its `max_payload` says otherwise. They are
 * sent in parts, one after the other on the same subject. Each part is a line such as `part 9f2c01aa 0 3`, followed by
 * bytes of the message: a random id of the message, the index of the part, and the number of all parts.
 */
import type { Msg, NatsConnection } from "@nats-io/transport-node"

/**
 * Publishes a text on a subject. Throws if either is too long.
 *
 * The maximum is half of the 64 MB that may wait for a subscriber before the server closes its connection. Requests may
 * be half as long as other messages, so a value that a client has sent fits into replies and messages between nodes.
 */
export const publish = (connection: NatsConnection, subject: string, text: string, isRequest: boolean): void => {
  if (subject.length > maxSubjectLength) {
    throw new Error(`the address has more than ${maxSubjectLength} characters`)
  }
  const maxPayload = connection.info?.max_payload ?? 1 << 20
  // No character takes more than 3 bytes, and a short text need not be measured.
  if (3 * text.length <= maxPayload) {
    return connection.publish(subject, text)
  }
  const bytes = Buffer.from(text)
  if (bytes.length <= maxPayload) {
    return connection.publish(subject, bytes)
  }
  const maxBytes = isRequest ? 16 << 20 : 32 << 20
  if (bytes.length > maxBytes) {
    throw new Error(`the message has more than ${maxBytes >> 20} MiB`)
  }
  const size = maxPayload - maxHeaderLength
  const count = Math.ceil(bytes.length / size)
  const id = globalThis.crypto.randomUUID().slice(0, 8)
  for (let index = 0; index < count; index++) {
    const part = bytes.subarray(index * size, (index + 1) * size)
    connection.publish(subject, Buffer.concat([Buffer.from(`part ${id} ${index} ${count}\n`), part]))
  }
}

/**
 * Returns the function that maps each message of a subscription to its text, and all but the last part of a long
 * message to `undefined`. A message with a lost part is dropped.
 */
export const joiner = (): ((message: Msg) => string | undefined) => {
  const incomplete = new Map<string, Array<Uint8Array>>()
  return (message) => {
    const part = partOf(message)
    if (part === undefined) {
      return message.string()
    }
    const { bytes, count, id, index } = part
    const parts = incomplete.get(id) ?? []
    incomplete.delete(id)
    if (index !== parts.length) {
      return undefined
    }
    parts.push(bytes)
    if (parts.length === count) {
      return Buffer.concat(parts).toString()
    }
    incomplete.set(id, parts)
    while (incomplete.size > maxIncomplete.messages || bytesOf(incomplete.values()) > maxIncomplete.bytes) {
      incomplete.delete(incomplete.keys().next().value!)
    }
    return undefined
  }
}

/**
 * Whether a message is a part, but not the first. If several processes share a subject, each of them must receive these
 * parts. Only the process that has received the first part joins them, and the others drop them.
 */
export const isLaterPart = (message: Msg): boolean => (partOf(message)?.index ?? 0) > 0

const partOf = ({ data }: Msg) => {
  // Other messages are JSON objects.
  if (data[0] !== firstByte) {
    return undefined
  }
  const end = data.indexOf(newline)
  const [, id = "", index, count] = Buffer.from(data.subarray(0, end)).toString().split(" ")
  return { id, index: Number(index), count: Number(count), bytes: data.subarray(end + 1) }
}

/** All parts but the last of a message have the same length. */
const bytesOf = (messages: Iterable<ReadonlyArray<Uint8Array>>): number =>
  [...messages].reduce((sum, parts) => sum + parts.length * parts[0]!.length, 0)

/** The server closes a connection that sends a line of more than 4,096 bytes, including the subject. */
const maxSubjectLength = 4000

const maxHeaderLength = 100

/** A process that is killed leaves its last message incomplete. */
const maxIncomplete = { messages: 100, bytes: 128 << 20 }

const firstByte = "p".charCodeAt(0)
const newline = "\n".charCodeAt(0)
