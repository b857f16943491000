/**
 * Connections between processes, over the simulated network.
 *
 * Effect numbers requests and fibers across the whole process, so payloads differ between runs. The journal therefore
 * shows a renumbered text of each payload, and the payload itself bypasses the network.
 */
import type { Message, MessageId } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { getOrInsert } from "../../data/MultiMap.ts"

/** One end of a connection. */
export interface Connection<Out> {
  /** Sends a payload. The journal shows `type`, and `texts` with renumbered ids. */
  send(type: string, texts: ReadonlyArray<string>, payload: Out): void
  /** Closes this end. The other end closes when the notification arrives. */
  close(): void
}

/** Called with each payload that arrives, and with undefined once the other end has closed the connection. */
export type Receive<In> = (payload: In | undefined) => void

/** The connections of one process. If the process is killed, they vanish silently, as after a power failure. */
export interface Port {
  connect<Out, In>(dest: string, receive: Receive<In>): Connection<Out>
  /** Accepts connections from now on, or refuses them if `accept` is missing. */
  listen<Out, In>(accept?: (connection: Connection<Out>) => Receive<In>): void
  /** Handles a message from the network. */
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

    /** The other end has the same number with the opposite sign, because a process may connect to itself. */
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
