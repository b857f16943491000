/**
 * Connections between processes, over the simulated network.
 *
 * The journal shows what was sent in words that are the same in every run. The payload itself goes beside it, since
 * Effect numbers requests and fibers throughout this whole process.
 */
import type { Message, MessageId } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { getOrInsert } from "../collections/MultiMap.ts"

/** One end of a connection. */
export interface Connection<Out> {
  /** Sends a payload. The journal shows this type, and the texts with numbers of their own. */
  send(type: string, texts: ReadonlyArray<string>, payload: Out): void
  /** Closes this end, and the other one once it hears of it. */
  close(): void
}

/** Takes each payload that arrives, and undefined once the other end has closed the connection. */
export type Receive<In> = (payload: In | undefined) => void

/** The connections of one process. If it is killed, they are gone without a word, as after a power failure. */
export interface Port {
  connect<Out, In>(dest: string, receive: Receive<In>): Connection<Out>
  /** Accepts connections from now on, or refuses them if `accept` is missing. */
  listen<Out, In>(accept?: (connection: Connection<Out>) => Receive<In>): void
  /** Takes a message from the network. */
  onMessage(message: Message): void
}

/** Makes the ports of one simulation. */
export const make = (): ((id: NodeId, send: (message: Message) => unknown) => Port) => {
  const payloads = new Map<number, unknown>()
  const numbers = new Map<string, number>()
  const renumbered = (text: string) =>
    text.replaceAll(
      /("_tag":"Request","id":|"requestId":|fiberId\\*":)(\d+)/g,
      (_, key: string, id: string) => key + getOrInsert(numbers, id, () => numbers.size + 1)
    )
  let messages = 0
  let connections = 0

  return (id, send) => {
    const receivers = new Map<number, Receive<any>>()
    let accept: ((connection: Connection<any>) => Receive<any>) | undefined

    /** The other end has the same number with the other sign: a process may connect to itself. */
    const connectionTo = (dest: NodeId, end: number): Connection<unknown> => {
      const sendOn = (type: string, texts: ReadonlyArray<string>, payload: unknown) => {
        payloads.set(++messages, payload)
        const body = { type, texts: texts.map(renumbered), connection: -end, msg_id: messages as MessageId }
        send({ src: id, dest, body })
      }
      return {
        send: sendOn,
        close: () => {
          receivers.delete(end)
          sendOn("close", [], undefined)
        }
      }
    }

    return {
      connect: (name, receive) => {
        receivers.set(++connections, receive)
        const connection = connectionTo(NodeId.make(name), connections)
        connection.send("connect", [], null)
        return connection
      },
      listen: (next) => {
        accept = next
      },
      onMessage: ({ body, src }) => {
        const number = body["connection"] as number
        const payload = payloads.get(body.msg_id!)
        payloads.delete(body.msg_id!)
        const connection = connectionTo(src, number)
        if (payload === null && accept !== undefined) {
          receivers.set(number, accept(connection))
          return
        }
        const receive = receivers.get(number)
        if (payload === undefined) {
          receivers.delete(number)
        } else if (receive === undefined) {
          connection.close()
        }
        receive?.(payload)
      }
    }
  }
}
