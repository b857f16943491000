/**
 * The pipe to a guest's stdin. The guest reads one chunk in each turn, and messages that wait together form one chunk.
 *
 * Joined messages break a program that takes each chunk for one message. To expose that bug at any rate of requests, a
 * message from a new sender waits briefly for the next message. This stops after the first joined chunk or
 * {@link maxWaits} attempts, so it hardly delays a correct program.
 */
import type { Message } from "../../../src/protocol/Message.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Splits from "../hosts/Splits.ts"

/** The end of the pipe at which a guest reads. */
export interface Reader {
  /** Writes a chunk to the guest's stdin. It may hold several messages, and may begin or end within one. */
  deliver(chunk: string): void

  /** Whether the program is known to split its input into lines itself. Only such a program gets messages late. */
  readsChunks?(): boolean
}

export interface Options extends Pick<Splits.Splits, "partsOf"> {
  /** See `Machine.after`. */
  readonly after: (delayNanos: number, wake: () => void) => () => void
  /** Calls back after the current event, once the guest can begin a turn. */
  readonly nextTurn: (event: () => void) => void
}

/** Returns the function that writes a message. */
export const make = (guest: Reader, { after, nextTurn, partsOf }: Options): ((message: Message) => void) => {
  /** The chunks that the guest has not read yet. Whenever there are any, a call of `read` is pending. */
  const unread: Array<string> = []
  let waitsLeft = maxWaits
  let cancelWait: (() => void) | undefined
  let lastSender: NodeId | undefined

  const read = (): void => {
    cancelWait = undefined
    nextTurn(() => {
      const chunk = unread.shift()!
      if (chunk !== "") {
        guest.deliver(chunk)
      }
      if (unread.length > 0) {
        read()
      }
    })
  }

  return (message) => {
    const last = unread.at(-1)
    const isFromNewSender = message.src !== (lastSender ?? message.src)
    lastSender = message.src
    if (last !== undefined && last.length >= pipeBytes) {
      unread.push("")
    }
    Splits.append(unread, partsOf(message))
    if (cancelWait !== undefined) {
      waitsLeft = 0
      cancelWait()
      read()
    } else if (last === undefined) {
      const waits = waitsLeft > 0 && isFromNewSender && unread.length === 1 && guest.readsChunks?.() === true
      waitsLeft -= Number(waits)
      return waits ? void (cancelWait = after(waitNanos, read)) : read()
    }
  }
}

/** The capacity of a pipe on Linux. */
export const pipeBytes = 65_536

const maxWaits = 100
const waitNanos = 20_000_000
