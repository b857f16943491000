/** Transfers: the messages of a test, each from sending to arrival, and the transfers that belong to an operation. */
import { firstWhere } from "../collections/Sorted.ts"
import { Schema } from "effect"
import { AnyBody, Init } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { append, getOrInsert } from "../collections/MultiMap.ts"
import { type Call, type ClientBinding, nodeName } from "../history/History.ts"
import { type Journal, type Loss, type NumberedMessage, SentMessage } from "../network/Journal.ts"
import { isClient } from "../network/Network.ts"

/**
 * The part that a message plays in a proof:
 *
 * - `request`, `reply`: of a client's operation. A reply that cannot be right is `wrong`.
 * - `carrier`: it has the value in question.
 * - `cause`: the cause names it.
 * - `call`: a node asked a store or a peer during a wrong operation whose cause is unknown, or that is the answer.
 * - `context`: none of these.
 */
const Role = Schema.Literals(["request", "reply", "wrong", "carrier", "cause", "call", "context"])
export type Role = typeof Role.Type

/**
 * A message in transit. Times are nanoseconds of the history's time. `received` is absent if it did not arrive, and
 * `lostTo` names the fault to which it was lost, if that is known. `transaction` is 1 for the messages of T1.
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

export const isBetweenServers = ({ message: { dest, src } }: RawTransfer): boolean => !isClient(src) && !isClient(dest)

export const isAnsweredBy = ({ message: asked }: RawTransfer, reply: RawTransfer | undefined): boolean =>
  reply !== undefined &&
  reply.message.dest === asked.src &&
  JSON.stringify(reply.message.body.in_reply_to) === JSON.stringify(asked.body.msg_id)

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
      continue
    }
    const transfer = byId[message.id]
    if (transfer !== undefined) {
      // If a message arrives twice, the first time counts.
      transfer.received ??= time
    }
  }
  // Maelstrom's clocks may differ a little from the order in which it numbered the messages.
  return transfers.toSorted((left, right) => left.sent - right.sent)
}

/** The transfer in the form in which it is stored and shown. */
export const parsed = (
  { loss: _loss, message: { body, dest, id, src }, ...times }: RawTransfer,
  lostTo?: string
): Transfer => ({
  ...times,
  message: { id, src, dest, body },
  ...(lostTo !== undefined && { lostTo })
})

export interface ExchangesSetting extends ClientBinding {
  readonly transfers: ReadonlyArray<RawTransfer>
  readonly calls: ReadonlyArray<Call>
  /** The type of the request that sets nodes up after `init`. It belongs to no operation. */
  readonly setup: string | undefined
  /** The names of the nodes. All other addresses that are not clients are services. */
  readonly nodes: ReadonlyArray<string>
}

/**
 * Finds the transfers of an operation: its requests and replies, and the calls that its node made to services
 * meanwhile.
 *
 * A history names processes, whereas messages name clients. A process uses one client from its first request to its
 * last, and no other process uses it. So a client is that of a process if all its requests were sent during operations
 * of the process.
 */
export const exchanges = ({
  calls,
  nodes,
  setup,
  transfers,
  ...binding
}: ExchangesSetting): ((call: Call) => Array<RawTransfer>) => {
  const isOfOperation = ({ message: { body } }: RawTransfer) => body.type !== Init.type && body.type !== setup
  const isNode = (name: string) => nodeSet.has(name)
  const nodeSet = new Set(nodes)
  const byClient = new Map<string, Array<RawTransfer>>()
  const byStoreUser = new Map<string, Array<RawTransfer>>()
  for (const transfer of transfers) {
    const { dest, src } = transfer.message
    if (isClient(src) || isClient(dest)) {
      append(byClient, isClient(src) ? src : dest, transfer)
    } else if (!isNode(src) || !isNode(dest)) {
      append(byStoreUser, isNode(src) ? src : dest, transfer)
    }
  }
  const byProcess = Map.groupBy(calls, ({ invocation }) => invocation.process)
  const clients = new Map<number, ReadonlyArray<RawTransfer>>()

  /** The messages of the client that a process used. */
  const messagesOf = (process: number, node: string): ReadonlyArray<RawTransfer> =>
    getOrInsert(clients, process, () => {
      const own = byProcess.get(process) ?? []
      const found = [...byClient].find(([client, all]) => {
        const begin = all[0]!.sent
        if (begin < own[0]!.invocation.time || begin > (own.at(-1)!.completion?.time ?? Number.POSITIVE_INFINITY)) {
          return false
        }
        const requests = all.filter(({ message: { dest, src } }) => src === client && dest === node)
        return requests.length > 0 && areDuring(own, requests) && requests.every(isOfOperation)
      })
      return found?.[1] ?? []
    })

  /** The requests of an operation, each with its reply. */
  const requestsOf = (call: Call, node: string): ReadonlyArray<RawTransfer> => {
    const { process } = call.invocation
    const meanwhile = sentDuring(call, messagesOf(process, node))
    const during = meanwhile.filter(({ message }) => isClient(message.src))
    const [first, last] = [during[0], during.at(-1)]
    if (first === undefined || last === undefined) {
      return []
    }
    // In simulated time, several operations can follow one another in the same instant, with one request each.
    const calls = byProcess.get(process)!
    const touching = calls.slice(
      firstWhere(calls, ({ completion }) => (completion?.time ?? Number.POSITIVE_INFINITY) >= last.sent),
      firstWhere(calls, ({ invocation }) => invocation.time > first.sent)
    )
    const own = during.length === touching.length ? [during[touching.indexOf(call)]!] : during
    const ids = new Set(own.map(({ message }) => JSON.stringify(message.body.msg_id)))
    return [...own, ...meanwhile.filter(({ message }) => ids.has(JSON.stringify(message.body.in_reply_to)))]
  }

  return (call) => {
    const node = nodeName(call.invocation, binding)
    const asked = sentDuring(call, byStoreUser.get(node) ?? [])
    return [...requestsOf(call, node), ...asked].toSorted((left, right) => left.message.id - right.message.id)
  }
}

/**
 * The requests that the node of an operation sent to other nodes meanwhile. If the operation succeeded, those
 * that were answered before it ended, each with its reply. Otherwise the first ones that never were, each with its lost
 * reply: the node probably waited for these.
 */
export const requestsToPeers = (
  call: Call,
  { nodes, transfers, ...binding }: Pick<ExchangesSetting, "transfers" | "nodes" | keyof ClientBinding>
): ReadonlyArray<RawTransfer> => {
  const node = nodeName(call.invocation, binding)
  const peers = new Set(nodes.filter((peer) => peer !== node))
  const open = new Map<string, Array<RawTransfer>>()
  const answered: Array<RawTransfer> = []
  for (const transfer of transfers.filter(({ sent }) => sent >= call.invocation.time)) {
    const { dest, src } = transfer.message
    if (src === node && peers.has(dest)) {
      const { in_reply_to, msg_id } = transfer.message.body
      if (in_reply_to === undefined && msg_id !== undefined && isDuring(call, transfer.sent)) {
        open.set(`${dest} ${JSON.stringify(msg_id)}`, [transfer])
      }
    } else if (dest === node && peers.has(src)) {
      const name = `${src} ${JSON.stringify(transfer.message.body.in_reply_to)}`
      const requested = open.get(name) ?? []
      if (transfer.received === undefined) {
        requested.push(transfer)
      } else if (open.delete(name) && isDuring(call, transfer.received)) {
        answered.push(requested[0]!, transfer)
      }
    }
  }
  return call.completion?.type === "ok" ? answered : [...open.values()].slice(0, maxUnanswered).flat()
}

/** A node may repeat its request often. */
const maxUnanswered = 3

/** The transfers of an operation's time, of some in order of sending. */
const sentDuring = (
  { completion, invocation }: Call,
  transfers: ReadonlyArray<RawTransfer>
): ReadonlyArray<RawTransfer> =>
  transfers.slice(
    firstWhere(transfers, ({ sent }) => sent >= invocation.time),
    firstWhere(transfers, ({ sent }) => sent > (completion?.time ?? Number.POSITIVE_INFINITY))
  )

/** Whether every request was sent during one of the given operations, which do not overlap. */
const areDuring = (calls: ReadonlyArray<Call>, requests: ReadonlyArray<RawTransfer>): boolean => {
  let next = 0
  return requests.every(({ sent }) => {
    while (next < calls.length && !isDuring(calls[next]!, sent)) {
      next++
    }
    return next < calls.length
  })
}

/** An operation without a known end may still be running. */
const isDuring = ({ completion, invocation }: Call, time: number): boolean =>
  invocation.time <= time && time <= (completion?.time ?? Number.POSITIVE_INFINITY)
