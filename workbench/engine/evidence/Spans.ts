/**
 * Spans: the messages of a test as a tree, each below the request that its sender was handling.
 *
 * The inner workings of a node are unknown. Its messages are attributed to the message that it received just before, or
 * else to its latest unanswered request.
 */
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Journal, NumberedMessage } from "../network/Journal.ts"
import { isClient } from "../network/Network.ts"

/**
 * - `place`: the node, service or client that spent the time.
 * - `kind`: `client` for the sender of a request and `server` for its receiver; `producer` and `consumer` if no reply
 *   is expected.
 * - `parent`: the index of the parent span. Undefined if a client or a timer started the span.
 * - `from`, `to`: nanoseconds of the journal's time.
 * - `problem`: why it failed: a lost message, a request without a reply, or an error.
 */
export interface Span {
  readonly place: NodeId
  readonly kind: "client" | "server" | "producer" | "consumer"
  readonly parent: number | undefined
  readonly from: number
  readonly to: number
  readonly message: NumberedMessage
  readonly problem: string | undefined
}

/** The spans of a journal, each after its parent. */
export const make = (journal: Journal): ReadonlyArray<Span> => {
  const spans: Array<{ -readonly [Key in keyof Span]: Span[Key] }> = []
  /** The span of each message's sending, and both spans of each request and each reply. */
  const sendings = new Map<number, number>()
  const requests = new Map<string, Ends>()
  const replies = new Map<number, Ends>()
  /** The unanswered requests of each node, and the last message that it received. */
  const open = new Map<string, Set<number>>()
  const latest = new Map<string, { readonly at: number; readonly cause: number | undefined }>()

  const causeOf = (node: string, now: number): number | undefined => {
    const last = latest.get(node)
    return last !== undefined && now - last.at <= reaction ? last.cause : [...(open.get(node) ?? [])].at(-1)
  }

  for (const { event, message, timeNanos: now } of journal) {
    const { body, dest, id, src } = message
    const { in_reply_to: answered, msg_id: asked } = body
    if (event === "send" && answered !== undefined) {
      const ends = requests.get(`${dest} ${src} ${JSON.stringify(answered)}`)
      if (ends?.server !== undefined) {
        spans[ends.server]!.to = now
        spans[ends.server]!.problem = errorOf(message)
        open.get(src)?.delete(ends.server)
        replies.set(id, ends)
      }
    } else if (event === "send") {
      const kind = asked === undefined ? "producer" : "client"
      const parent = isClient(src) ? undefined : causeOf(src, now)
      sendings.set(id, spans.length)
      if (asked !== undefined) {
        requests.set(`${src} ${dest} ${JSON.stringify(asked)}`, { client: spans.length, server: undefined })
      }
      spans.push({ place: src, kind, parent, from: now, to: now, message, problem: "did not arrive" })
    } else if (answered !== undefined) {
      const ends = replies.get(id)
      if (ends !== undefined) {
        const waiting = spans[ends.client]!
        waiting.to = now
        waiting.problem = errorOf(message)
        latest.set(dest, { at: now, cause: waiting.parent })
      }
    } else {
      const parent = sendings.get(id)
      const sending = parent === undefined ? undefined : spans[parent]
      if (sending !== undefined) {
        sending.to = Math.max(sending.to, now)
        sending.problem = isClient(src) ? "was never answered" : undefined
      }
      latest.set(dest, { at: now, cause: spans.length })
      const ends = requests.get(`${src} ${dest} ${JSON.stringify(asked)}`)
      if (ends !== undefined) {
        ends.server = spans.length
        open.set(dest, (open.get(dest) ?? new Set()).add(spans.length))
      }
      const kind = asked === undefined ? "consumer" : "server"
      spans.push({ place: dest, kind, parent, from: now, to: now, message, problem: undefined })
    }
  }
  return spans
}

/** The spans of a request. The second one exists once the request has arrived. */
interface Ends {
  readonly client: number
  server: number | undefined
}

/** Nanoseconds within which a node is assumed to react to a message. */
const reaction = 1e6

const errorOf = ({ body }: NumberedMessage): string | undefined =>
  body.type === "error" ? `error ${String(body["code"])}: ${String(body["text"])}` : undefined
