/** Transfers: the messages of a test, each from sending to arrival, and the transfers that belong to an operation. */
import { Schema } from "effect"
import { AnyBody, Init } from "../../src/protocol/Message.ts"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { append, getOrInsert } from "../data/MultiMap.ts"
import { firstWhere } from "../data/Sorted.ts"
import { allNodes, type Call, type ClientBinding, nodeName } from "./History.ts"
import { type Journal, type Loss, type NumberedMessage, SentMessage } from "./Journal.ts"
import { isClient } from "./isClient.ts"

/**
 * The part that a message plays in a proof:
 *
 * - `request`, `reply`: of a client's operation. A reply that cannot be right has the role `wrong`.
 * - `carrier`: the message contains the value in question.
 * - `cause`: the cause names the message.
 * - `call`: a node asked a store or a peer during a wrong operation whose cause is unknown.
 * - `context`: none of these.
 */
const Role = Schema.Literals(["request", "reply", "wrong", "carrier", "cause", "call", "context"])
export type Role = typeof Role.Type

/**
 * A message in transit. Times are nanoseconds of the history's time. `received` is absent for a lost message, and
 * `lostTo` names the fault that dropped it, if known. `transaction` is 1 for the messages of T1.
 */
export const Transfer = Schema.Struct({
  sent: Schema.Number,
  message: Schema.Struct({ id: Schema.Int, src: NodeId, dest: NodeId, body: AnyBody }),
  received: Schema.optionalKey(Schema.Number),
  lostTo: Schema.optionalKey(Schema.String),
  role: Schema.optionalKey(Role),
  transaction: Schema.optionalKey(Schema.Int)
})
export interface Transfer extends Schema.Schema.Type<typeof Transfer> {}

/** A transfer whose body may still be text and is parsed on access. */
export interface RawTransfer {
  readonly sent: number
  readonly received?: number
  readonly message: NumberedMessage
  readonly loss?: Loss
}

export const isBetweenServers = ({ message: { dest, src } }: Pick<RawTransfer, "message">): boolean =>
  !isClient(src) && !isClient(dest)

export const isLost = ({ received }: Pick<RawTransfer, "received">): boolean => received === undefined

export const isRequest = ({ message: { body } }: RawTransfer): boolean =>
  body.msg_id !== undefined && body.in_reply_to === undefined

/** The time of arrival, which is infinite for a lost message. */
export const arrival = ({ received = Infinity }: RawTransfer): number => received

/** Lost messages come last, and keep their order. */
export const byArrival = (left: RawTransfer, right: RawTransfer): number => arrival(left) - arrival(right) || 0

/** An operation without a known end may still be running. */
export const endOf = ({ completion }: Call): number => completion?.time ?? Infinity

/** Nanoseconds within which a node is assumed to react to a message. */
export const reaction = 1e6

export const sentOf = ({ message: { body, dest, src } }: RawTransfer) => ({ src, dest, body })

/** The transfers of a journal in order of sending. `originNanos` is the journal's time at which the history began. */
export const pair = (journal: Journal, originNanos: number): ReadonlyArray<RawTransfer> => {
  const transfers: Array<{ sent: number; received?: number; message: NumberedMessage }> = []
  // Indexed by message id. Ids count from 0, so an array is faster than a map.
  const byId: typeof transfers = []
  for (const { event, message, timeNanos } of journal) {
    const time = Math.round(timeNanos - originNanos)
    if (event === "send") {
      const loss = message instanceof SentMessage ? message.loss : undefined
      const transfer = { sent: time, message, ...(loss && { loss: { ...loss, nanos: loss.nanos - originNanos } }) }
      byId[message.id] = transfer
      transfers.push(transfer)
    } else if (message.id in byId) {
      // If a message arrives twice, the first time counts.
      byId[message.id]!.received ??= time
    }
  }
  // Maelstrom's clocks may differ a little from the order in which it numbered the messages.
  return transfers.toSorted((left, right) => left.sent - right.sent)
}

/** The transfer in the form in which it is stored and shown. */
export const parsed = ({ loss: _loss, message, ...times }: RawTransfer, lostTo?: string): Transfer => {
  const { body, dest, id, src } = message
  return { ...times, message: { id, src, dest, body }, ...(lostTo !== undefined && { lostTo }) }
}

/** Finds the first reply to a request, or the request of a reply. Only the messages of that link are parsed. */
export const counterparts = (transfers: ReadonlyArray<RawTransfer>) => {
  const linkOf = ({ message: { dest, src } }: RawTransfer) => (src < dest ? `${src} ${dest}` : `${dest} ${src}`)
  const unpaired = Map.groupBy(transfers, linkOf)
  const pairs = new Map<RawTransfer, RawTransfer>()
  /** A node may reuse a `msg_id`. Prompt replies then answer its requests in order, and a late reply the last one. */
  const answeredBy = ({ sent }: RawTransfer, requests: Array<RawTransfer>) => {
    while (requests.length > 1 && (pairs.has(requests[0]!) || arrival(requests[0]!) < sent - reaction)) {
      requests.shift()
    }
    return arrival(requests[0]!) <= sent ? requests[0] : requests.at(-1)
  }
  return (transfer: RawTransfer | undefined): RawTransfer | undefined => {
    const link = transfer === undefined ? "" : linkOf(transfer)
    const open = new Map<string, Array<RawTransfer>>()
    for (const each of unpaired.get(link) ?? []) {
      const { body, dest, src } = each.message
      const requests = open.get(`${dest} ${JSON.stringify(body.in_reply_to)}`)
      const request = requests && answeredBy(each, requests)
      if (request !== undefined) {
        pairs.set(each, request).set(request, pairs.get(request) ?? each)
      } else if (body.msg_id !== undefined && !isLost(each)) {
        append(open, `${src} ${JSON.stringify(body.msg_id)}`, each)
      }
    }
    unpaired.delete(link)
    return transfer && pairs.get(transfer)
  }
}

/**
 * Finds the transfers of an operation: its requests and replies, and its node's calls to services meanwhile.
 *
 * A history names processes, whereas messages name clients. A process uses one client from its first request to its
 * last, and no other process uses that client. So a client belongs to a process if all its requests were sent during
 * operations of the process.
 */
export const exchanges = (
  setting: ClientBinding & { readonly workload: { readonly setup?: { readonly call: { readonly type: string } } } },
  transfers: ReadonlyArray<RawTransfer>,
  calls: ReadonlyArray<Call>
) => {
  const nodes = new Set<string>(allNodes(setting))
  const isSetup = ({ message: { body } }: RawTransfer) =>
    [Init.type, setting.workload.setup?.call.type].includes(body.type)
  const byClient = Map.groupBy(transfers, ({ message: { dest, src } }) => [src, dest].find(isClient))
  const withServices = byClient
    .get(undefined)
    ?.filter(({ message }) => nodes.has(message.src) !== nodes.has(message.dest))
  const byCaller = Map.groupBy(withServices ?? [], ({ message: { dest, src } }): string =>
    nodes.has(src) ? src : dest
  )
  const byProcess = Map.groupBy(calls, ({ invocation }) => invocation.process)
  const clients = new Map<number, ReadonlyArray<RawTransfer>>()

  /** The messages of the client that made these operations, which do not overlap. */
  const messagesOf = (own: ReadonlyArray<Call>, node: string): ReadonlyArray<RawTransfer> => {
    const isDuring = ({ sent }: RawTransfer) =>
      (own[firstWhere(own, (call) => endOf(call) >= sent)]?.invocation.time ?? Infinity) <= sent
    const found = [...byClient].find(([client, all]) => {
      const isCandidate =
        client !== undefined && own[0]!.invocation.time <= all[0]!.sent && all[0]!.sent <= endOf(own.at(-1)!)
      const requests = isCandidate ? all.filter(({ message }) => message.dest === node) : []
      return requests.length > 0 && requests.every(isDuring) && !requests.some(isSetup)
    })
    return found?.[1] ?? []
  }

  return (call: Call): ReadonlyArray<RawTransfer> => {
    const { f, process } = call.invocation
    const [node, own] = [nodeName(call.invocation, setting), byProcess.get(process) ?? [call]]
    const ofClient = getOrInsert(clients, process, () => messagesOf(own, node))
    const meanwhile = sentDuring(call, ofClient)
    const during = meanwhile.filter(({ message }) => isClient(message.src))
    // In simulated time, several operations can follow one another in the same instant, with one request each.
    const touching = own.slice(
      firstWhere(own, (other) => endOf(other) >= (during.at(-1)?.sent ?? Infinity)),
      firstWhere(own, ({ invocation }) => invocation.time > (during[0]?.sent ?? -Infinity))
    )
    const single = during.length === touching.length ? during[touching.indexOf(call)] : undefined
    const isNamed = ({ message }: RawTransfer) => message.body.type === f
    const requests = single !== undefined && (isNamed(single) || !during.some(isNamed)) ? [single] : during
    const ids = new Set(requests.map(({ message }) => JSON.stringify(message.body.msg_id)))
    const replies = meanwhile.filter(({ message }) => ids.has(JSON.stringify(message.body.in_reply_to)))
    return [...requests, ...replies, ...sentDuring(call, byCaller.get(node) ?? [])].toSorted(inOrder)
  }
}

export const inOrder = (left: RawTransfer, right: RawTransfer): number => left.message.id - right.message.id

/** The transfers that were sent during an operation. They must be in order of sending. */
export const sentDuring = (call: Call, transfers: ReadonlyArray<RawTransfer>): ReadonlyArray<RawTransfer> =>
  transfers.slice(
    firstWhere(transfers, ({ sent }) => sent >= call.invocation.time),
    firstWhere(transfers, ({ sent }) => sent > endOf(call))
  )
