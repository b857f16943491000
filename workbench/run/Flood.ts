/** Notices nodes that send messages without end, while their test is still running. */
import { Data, Effect } from "effect"
import type { Journal, JournalEntry } from "../record/Journal.ts"
import { contentOf, isBetweenServers, isShort } from "../record/Trace.ts"

export class Flood extends Data.TaggedError("Flood")<{ readonly messages: number }> {}

interface Counts {
  readonly seconds: number
  readonly operations: number
  readonly messages: number
}

/**
 * Stops a simulated test that has too many messages within a period. Without latency, simulated time may never advance.
 * With latencies, the messages may multiply at each hop.
 *
 * The limit is far above the traffic of correct nodes, even if each node keeps sending all values to all others.
 */
export const guard = (nodeCount: number, periodSeconds: number) => {
  const pairs = nodeCount ** 2
  const [minimum, maximum] = [50_000 * periodSeconds, Math.max(1_000_000, 1000 * pairs)]
  let start: Counts = { seconds: 0, operations: 0, messages: 0 }
  return (now: Counts): Effect.Effect<void, Flood> => {
    if (now.seconds >= start.seconds + periodSeconds) {
      start = now
    }
    const messages = now.messages - start.messages
    return messages <= Math.max(minimum, Math.min(100 * pairs * (1 + now.operations), maximum))
      ? Effect.void
      : Effect.fail(new Flood({ messages }))
  }
}

/**
 * The type of a message that floods the network at the end of a journal: clients send almost nothing, and
 * equal copies keep crossing the same links. Periodic gossip does so too, so the copies must also be faster than any
 * usual timer, or the run must have hundreds of messages for each operation. This decides no verdict.
 */
export const repeatedType = (journal: Journal, { messages, operations }: Counts): string | undefined => {
  const last = journal.slice(-examined)
  const ofServers = last.filter(isBetweenServers)
  if (ofServers.length < Math.max(1000, 0.95 * last.length)) {
    return undefined
  }
  const seconds = (last.at(-1)!.timeNanos - last[0]!.timeNanos) / 1e9
  const maxOnLink = messages > 500 * (1 + operations) ? 2 : Math.max(2, 200 * seconds)
  // Only busy links are parsed. Long bodies take too long to compare, and replies to different requests may be equal.
  const short = ofServers.filter((entry) => entry.event === "send" && isShort(entry))
  const sent = [...Map.groupBy(short, linkOf).values()]
    .filter((link) => link.length > maxOnLink)
    .flatMap((link) => link.filter(({ message }) => message.body.in_reply_to === undefined))
  return [...Map.groupBy(sent, contentOf).values()].find(
    (copies) => copies.length > Math.max(100, maxOnLink * new Set(copies.map(linkOf)).size)
  )?.[0]!.message.body.type
}

const linkOf = ({ message: { dest, src } }: JournalEntry): string => `${src} ${dest}`

const examined = 10_000
