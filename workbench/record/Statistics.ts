/**
 * Counts the messages and characters sent over the network.
 *
 * After `maelstrom.net.checker`.
 */
import { Schema } from "effect"
import type { History } from "./History.ts"
import * as JepsenKeys from "./JepsenKeys.ts"
import type { Journal } from "./Journal.ts"
import { isClient } from "./isClient.ts"

/**
 * Messages sent, received and distinct; characters sent; and messages and characters per invoked operation. The keys
 * are Maelstrom's, which does not count characters.
 */
export const Traffic = JepsenKeys.struct({
  sendCount: Schema.Int,
  recvCount: Schema.Int,
  msgCount: Schema.Int,
  sendChars: Schema.optionalKey(Schema.Int),
  msgsPerOp: Schema.optionalKey(Schema.Number),
  charsPerOp: Schema.optionalKey(Schema.Number)
})
export interface Traffic extends Schema.Schema.Type<typeof Traffic> {}

/** All traffic, the part to and from clients, and the part between servers. */
export interface Statistics {
  readonly all: Traffic
  readonly clients: Traffic
  readonly servers: Traffic
}

/** Counts the traffic in a test's journal. Operations of the nemesis do not count. */
export const statistics = (journal: Journal, history: History): Statistics => {
  const [clients, servers] = [none(), none()]
  for (const { event, message, size } of journal) {
    const counts = isClient(message.src) || isClient(message.dest) ? clients : servers
    counts[event] += 1
    counts.chars += event === "send" ? size : 0
  }
  const all = {
    send: clients.send + servers.send,
    recv: clients.recv + servers.recv,
    chars: clients.chars + servers.chars
  }
  const operations = history.reduce(
    (sum, { process, type }) => sum + Number(type === "invoke" && process !== "nemesis"),
    0
  )
  return { all: traffic(all, operations), clients: traffic(clients), servers: traffic(servers, operations) }
}

const none = () => ({ send: 0, recv: 0, chars: 0 })

/** A duplicated message is sent once. Ratios have single precision, as Maelstrom prints them. */
const traffic = ({ chars, recv, send }: ReturnType<typeof none>, operations = 0): Traffic => {
  const ratios = { msgsPerOp: Math.fround(send / operations), charsPerOp: Math.fround(chars / operations) }
  return { sendCount: send, recvCount: recv, msgCount: send, sendChars: chars, ...(operations > 0 && ratios) }
}
