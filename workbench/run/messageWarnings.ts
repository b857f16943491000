/** Warnings that only the messages of a run show, since they change no answer to an operation. */
import { Init } from "../../src/protocol/Message.ts"
import type { NodeId } from "../../src/protocol/NodeId.ts"
import { found } from "../checkers/findings/Finding.ts"
import type { Anomaly } from "../checkers/Verdict.ts"
import { truncate } from "../data/DisplayText.ts"
import { allNodes, type ClientBinding } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import type { Journal } from "../record/Journal.ts"
import { contentOf } from "../record/Trace.ts"
import type { TestRecord } from "./TestProgram.ts"

export const messageWarnings = (record: TestRecord, binding: ClientBinding): ReadonlyArray<Anomaly> => [
  ...repeatedInitReplies(record.journal),
  ...circulating(record, new Set(allNodes(binding)))
]

/** Nodes that answered one `init` more than once. Each `init` is the only request of its client. */
const repeatedInitReplies = (journal: Journal): ReadonlyArray<Anomaly> => {
  const clients = new Set<NodeId>()
  const replies = new Map<NodeId, { readonly node: NodeId; count: number }>()
  for (const { event, message } of journal) {
    const { dest, src } = message
    if (event !== "send") {
      continue
    }
    // Reading a body parses it, so only the first request of each client is read.
    if (isClient(src) && !clients.has(src)) {
      clients.add(src)
      if (message.body.type === Init.type) {
        replies.set(src, { node: dest, count: 0 })
      }
    } else if (replies.get(dest)?.node === src && message.body.type === Init.replyType) {
      replies.get(dest)!.count++
    }
  }
  return [...replies.values()].flatMap((facts) =>
    facts.count > 1 ? found({ kind: "repeated-init-reply", ...facts }) : []
  )
}

/**
 * A message that nodes still pass around in the last second before the final operations, when they have nothing left
 * to do. Both limits must be exceeded, so gossip every 10 ms passes, and so do many values that are each sent every
 * 100 ms. Replies are not counted, since those to different requests may be equal.
 */
const circulating = (
  { history, journal, originNanos }: TestRecord,
  nodes: ReadonlySet<string>
): ReadonlyArray<Anomaly> => {
  const final = history.findIndex((entry) => entry.final === true)
  const [from, to] = [(history[final]?.time ?? 0) - 1e9, history[final]?.time ?? 0]
  if (final < 1 || history[final - 1]!.time > from) {
    return []
  }
  const sent = journal
    .slice(journal.findLastIndex(({ timeNanos }) => timeNanos - originNanos < from) + 1)
    .filter(({ event, timeNanos }) => event === "send" && timeNanos - originNanos < to)
    .filter(({ message: { dest, src } }) => nodes.has(src) && nodes.has(dest))
  const [most] = [...Map.groupBy(sent, ({ message: { dest, src } }) => `${src} ${dest}`).values()]
    .filter((link) => link.length > maxOnLink)
    .map((link) => link.filter(({ message }) => message.body.in_reply_to === undefined))
    .filter((link) => link.length > maxOnLink)
    .flatMap((link) => Array.from(Map.groupBy(link, contentOf)))
    .toSorted(([, left], [, right]) => right.length - left.length)
  if (most === undefined || most[1].length <= maxAlike) {
    return []
  }
  const [content, alike] = most
  const { dest, src } = alike[0]!.message
  return [found({ kind: "circulating-message", src, dest, content: truncate(content, 120), count: alike.length })]
}

/** How many messages an idle node may send to another node in a second, and how many of them may be equal. */
const maxOnLink = 200
const maxAlike = 20
