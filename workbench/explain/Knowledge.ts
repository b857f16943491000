/**
 * The servers that a request can have influenced, by Lamport's happens-before: the servers to which a chain of messages
 * has led from the node that received the request.
 */
import { isClient } from "../record/isClient.ts"
import { bodyOf, type Traced } from "../record/Trace.ts"
import * as Forwards from "./Forwards.ts"
import type { Run } from "./IndexedRun.ts"

export interface Reach {
  readonly request: Traced
  /** The servers that a chain of messages has reached, each with the message that reached it first. */
  readonly informed: ReadonlyMap<string, Traced>
  /** The servers that a chain has reached without crossing a restart, which erases a node's memory. */
  readonly remembering: ReadonlySet<string>
  /** The messages that informed servers sent to other servers, whatever their fate, including `Forwards`. */
  readonly carriers: ReadonlySet<Traced>
}

/**
 * Follows the influence of a request that has arrived, up to position `until` of the journal or until `isDone` holds.
 * If `holding` is given, only the messages in that set count, and each of them restores what a restart has erased.
 */
export const reach = (
  run: Run,
  request: Traced,
  until: number,
  { holding, isDone }: { holding?: ReadonlySet<Traced>; isDone?: (informed: Reach["informed"]) => boolean } = {}
): Reach => {
  const [{ journal, trace }, forwards] = [run, Forwards.of(run)]
  const isFrom = (servers: Pick<ReadonlySet<string>, "has">, traced: Traced): boolean =>
    forwards.get(traced)?.senders.some((sender) => servers.has(sender)) ?? servers.has(traced.message.src)
  const informed = new Map<string, Traced>([[request.message.dest, request]])
  const remembering = new Set<string>(informed.keys())
  const [carriers, fromMemory, restarts] = [new Set<Traced>(), new Set<Traced>(), new Set(trace.restarts)]
  for (let position = request.receivedAt! + 1; position < until; position++) {
    const { event, message } = journal[position]!
    const [traced, { dest }] = [trace.byId(message.id)!, message]
    if (event === "send" && restarts.has(traced)) {
      remembering.delete(dest)
    } else if (
      event === "send" &&
      isFrom(informed, traced) &&
      !isClient(dest) &&
      (holding?.has(traced) ?? !isMute(traced))
    ) {
      carriers.add(traced)
      if (holding || isFrom(remembering, traced)) {
        fromMemory.add(traced)
      }
    } else if (event === "recv" && carriers.has(traced) && trace.crashAt(dest, position) === undefined) {
      if (fromMemory.has(traced)) {
        remembering.add(dest)
      }
      if (!informed.has(dest) && informed.set(dest, traced) && isDone?.(informed)) {
        break
      }
    }
  }
  return { request, informed, remembering, carriers }
}

/** Whether a message is a store's `write_ok`. That reply is always the same, so it reveals nothing of other nodes. */
const isMute = (traced: Traced): boolean => traced.message.src.endsWith("-kv") && bodyOf(traced).type === "write_ok"

/**
 * The chain of messages that first led to a server. Empty if no chain did, or if the server received the request. The
 * chain goes back no further than a forwarded request, whose sender is unknown.
 */
export const chainTo = ({ informed, request }: Reach, server: string): ReadonlyArray<Traced> => {
  const chain: Array<Traced> = []
  for (let hop = informed.get(server); hop !== undefined && hop !== request; hop = informed.get(hop.message.src)) {
    chain.unshift(hop)
  }
  return chain
}
