/** Pairs requests with their replies. Pages use this module too, so it loads no schema. */
import { append } from "../data/MultiMap.ts"
import { isClient } from "./isClient.ts"

export interface Replies<A> {
  /** The first reply that was sent to a request. The reply has a fate of its own. */
  readonly replyTo: (request: A) => A | undefined
  readonly repliesTo: (request: A) => ReadonlyArray<A>
  readonly requestOf: (reply: A) => A | undefined
}

/** A message with the times of its sending and its arrival, in nanoseconds. */
export interface Timed {
  readonly message: {
    readonly src: string
    readonly dest: string
    readonly body: object
  }
  readonly sent: number
  readonly received?: number
}

/** Pairs messages that are in order of sending. The bodies of a link are read when one of them is first asked for. */
export const pair = <A extends Timed>(messages: ReadonlyArray<A>): Replies<A> => {
  let unpaired: Map<string, Array<A>> | undefined
  const replies = new Map<A, Array<A>>()
  const requests = new Map<A, A>()

  /** A node may reuse a `msg_id`. Prompt replies then answer its requests in order, and a late reply the last one. */
  const answeredBy = ({ sent }: A, open: Array<A>): A => {
    while (open.length > 1 && (replies.has(open[0]!) || arrival(open[0]!) < sent - reaction)) {
      open.shift()
    }
    return arrival(open[0]!) <= sent ? open[0]! : open.at(-1)!
  }

  const paired = (asked: A): A => {
    unpaired ??= Map.groupBy(messages, linkOf)
    const open = new Map<string, Array<A>>()
    for (const each of unpaired.get(linkOf(asked)) ?? []) {
      const { dest, src } = each.message
      // Ids may be any JSON, so only their texts are compared.
      const body: { readonly msg_id?: unknown; readonly in_reply_to?: unknown } = each.message.body
      const candidates = open.get(`${dest} ${JSON.stringify(body.in_reply_to)}`)
      if (candidates !== undefined) {
        // A node may pass a request on in its client's name. One reply then answers all copies.
        const copies = isClient(dest) ? candidates.filter((request) => !replies.has(request)) : []
        const answered = copies.length > 0 ? copies : [answeredBy(each, candidates)]
        requests.set(each, answered[0]!)
        answered.forEach((request) => append(replies, request, each))
      } else if (body.msg_id !== undefined && each.received !== undefined) {
        append(open, `${src} ${JSON.stringify(body.msg_id)}`, each)
      }
    }
    unpaired.delete(linkOf(asked))
    return asked
  }

  const repliesTo = (request: A) => replies.get(paired(request)) ?? []
  return { repliesTo, replyTo: (request) => repliesTo(request)[0], requestOf: (reply) => requests.get(paired(reply)) }
}

/** The time of arrival, which is infinite for a message that did not arrive. */
export const arrival = ({ received = Infinity }: Timed): number => received

/** Nanoseconds within which a node is assumed to react to a message. */
export const reaction = 1e6

/** A client accepts its reply from any node, so all its messages count as one link. */
const linkOf = ({ message: { dest, src } }: Timed): string =>
  [src, dest].find(isClient) ?? (src < dest ? `${src} ${dest}` : `${dest} ${src}`)
