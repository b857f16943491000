/**
 * Finds the primary of a cluster from its messages alone, so that faults can be aimed at it.
 *
 * The primary is the node that last sent one type of message to all other nodes, and reached a majority with it. That
 * is the leader of any protocol that has one, and a candidate while it asks for votes. A leader that is cut off keeps
 * sending, but does not take the role back from its successor.
 */
import { Effect } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { decode } from "../../data/Bodies.ts"
import { getOrInsert } from "../../data/MultiMap.ts"
import type { JournalEntry } from "../../record/Journal.ts"
import type { Network } from "../network/Network.ts"

export interface Roles {
  readonly nodes: ReadonlyArray<NodeId>
  /** Undefined until a node has sent to all others. */
  readonly primary: () => NodeId | undefined
  /** Waits until another node becomes the primary, and then until nodes have sent it this many replies. */
  readonly afterChange: (replies: number) => Effect.Effect<Moment>
}

/** The new primary, and the node that has just replied to it. */
export interface Moment {
  readonly primary: NodeId
  readonly replier: NodeId
}

/** Follows the messages between these nodes from now on. */
export const watch = (network: Network, nodes: ReadonlyArray<NodeId>): Roles => {
  let primary: NodeId | undefined
  let changes = 0
  /** For each sender and type, the destinations and the receivers since the role last changed. */
  const rounds = new Map<string, { readonly sent: Set<NodeId>; readonly received: Set<NodeId> }>()
  /**
   * The nodes that have received a message from the primary, and have not sent it one since. Many replies name no
   * request.
   */
  const asked = new Set<NodeId>()
  const onReply = new Set<(moment: Moment) => void>()

  network.observer = ({ event, message }: JournalEntry) => {
    const { dest, src } = message
    if (src === dest || !nodes.includes(src) || !nodes.includes(dest)) {
      return
    }
    if (event === "send" && dest === primary && asked.delete(src)) {
      onReply.forEach((listener) => listener({ primary: dest, replier: src }))
    }
    const body = src === primary ? undefined : decode(message.body)
    if (body !== undefined && body.inReplyTo === undefined) {
      const round = getOrInsert(rounds, `${src} ${body.type}`, () => ({
        sent: new Set<NodeId>(),
        received: new Set<NodeId>()
      }))
      round[event === "send" ? "sent" : "received"].add(dest)
      if (round.sent.size === nodes.length - 1 && 2 * (round.received.size + 1) > nodes.length) {
        primary = src
        changes++
        rounds.clear()
        asked.clear()
        round.received.forEach((node) => asked.add(node))
      }
    }
    if (event === "recv" && src === primary) {
      asked.add(dest)
    }
  }

  const afterChange = (replies: number) =>
    Effect.callback<Moment>((resume) => {
      const before = changes
      let left = replies
      const listener = (moment: Moment) => {
        if (changes > before && --left === 0) {
          onReply.delete(listener)
          // An intervention that repeats the fault has its time in microseconds, and must also follow the reply.
          resume(Effect.as(Effect.sleep("2 micros"), moment))
        }
      }
      onReply.add(listener)
      return Effect.sync(() => onReply.delete(listener))
    })

  return { nodes, primary: () => primary, afterChange }
}
