/**
 * Counts the messages and characters sent over the network.
 *
 * After `maelstrom.net.checker`.
 */
import { Schema } from "effect"
import type { History } from "../history/History.ts"
import * as JepsenKeys from "../json/JepsenKeys.ts"
import type { Journal } from "./Journal.ts"
import { isClient } from "./Network.ts"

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
  const [all, clients, servers] = [none(), none(), none()]
  for (const { event, message, size } of journal) {
    for (const traffic of [all, isClient(message.src) || isClient(message.dest) ? clients : servers]) {
      if (event === "recv") {
        traffic.recvCount += 1
      } else {
        traffic.sendCount += 1
        // A duplicated message is sent once.
        traffic.msgCount += 1
        traffic.sendChars += size
      }
    }
  }
  const operations = history.filter(({ process, type }) => type === "invoke" && process !== "nemesis").length
  return { all: perOperation(all, operations), clients, servers: perOperation(servers, operations) }
}

const none = () => ({ sendCount: 0, recvCount: 0, msgCount: 0, sendChars: 0 })

/** Single precision, as Maelstrom prints it. */
const perOperation = (traffic: ReturnType<typeof none>, operations: number): Traffic =>
  operations === 0
    ? traffic
    : {
        ...traffic,
        msgsPerOp: Math.fround(traffic.sendCount / operations),
        charsPerOp: Math.fround(traffic.sendChars / operations)
      }
