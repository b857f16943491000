/**
 * Spans: the messages of a test as a tree, each below the request that its sender was handling.
 *
 * The inner workings of a node are unknown. Its messages are attributed to the message that it received last, or
 * else to its latest unanswered request.
 */
import type { NodeId } from "../../src/protocol/NodeId.ts"
import { decode } from "../data/Bodies.ts"
import type { Journal, NumberedMessage } from "./Journal.ts"
import { isClient } from "./isClient.ts"
import { reaction } from "./Replies.ts"
import * as Trace from "./Trace.ts"

/**
 * - `place`: the node, service or client that spent the time.
 * - `kind`: `client` for the sender of a request and `server` for its receiver; `producer` and `consumer` if no reply
 *   is expected.
 * - `parent`: the index of the parent span. Undefined if a client or a timer started the span.
 * - `from`, `to`: nanoseconds of the journal's time.
 * - `problem`: why the span failed: a lost message, a request without a reply, or an error.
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
  const trace = Trace.make({ journal })
  const spans: Array<{ -readonly [Key in keyof Span]: Span[Key] }> = []
  /** The spans of the sender and the receiver of each message. A reply shares those of its request. */
  const byId = new Map<number, { readonly client: number; server?: number }>()
  /** The unanswered requests of each node, and the last message that it received. */
  const open = new Map<string, Set<number>>()
  const latest = new Map<string, { readonly at: number; readonly cause: number | undefined }>()

  const causeOf = (node: string, now: number): number | undefined => {
    const last = latest.get(node)
    return last !== undefined && now - last.at <= reaction ? last.cause : [...(open.get(node) ?? [])].at(-1)
  }

  for (const { event, message, timeNanos: now } of journal) {
    const { dest, id, src } = message
    const { id: asked, inReplyTo: answered } = decode(message.body)
    const isReply = event === "send" && answered !== undefined
    const ends = byId.get(isReply ? (trace.requestOf(trace.byId(id)!)?.message.id ?? -1) : id)
    if (event === "send" && answered === undefined) {
      const parent = isClient(src) ? undefined : causeOf(src, now)
      byId.set(id, { client: spans.length })
      const kind = asked === undefined ? "producer" : "client"
      const problem = trace.fateOf(trace.byId(id)!).kind === "lost" ? "was lost" : undefined
      spans.push({ place: src, kind, parent, from: now, to: now, message, problem })
    } else if (event === "send" && ends?.server !== undefined) {
      Object.assign(spans[ends.server]!, { to: now, problem: errorOf(message) })
      open.get(src)?.delete(ends.server)
      byId.set(id, ends)
    } else if (event === "recv" && ends !== undefined && answered !== undefined) {
      Object.assign(spans[ends.client]!, { to: now, problem: errorOf(message) })
      latest.set(dest, { at: now, cause: spans[ends.client]!.parent })
    } else if (event === "recv" && ends !== undefined) {
      const sending = spans[ends.client]!
      sending.to = Math.max(sending.to, now)
      sending.problem = isClient(src) ? "was never answered" : undefined
      latest.set(dest, { at: now, cause: spans.length })
      if (asked !== undefined) {
        ends.server = spans.length
        open.set(dest, (open.get(dest) ?? new Set()).add(spans.length))
      }
      const kind = asked === undefined ? "consumer" : "server"
      spans.push({ place: dest, kind, parent: ends.client, from: now, to: now, message, problem: undefined })
    }
  }
  return spans
}

const errorOf = ({ body }: NumberedMessage): string | undefined => {
  const { error } = decode(body)
  return error && `error ${error.code ?? `whose ${error.problem}`}: ${error.text}`
}
