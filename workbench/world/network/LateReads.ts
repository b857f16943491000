/**
 * A process is not always running when a message reaches its pipe. It then reads that message a moment late, together
 * with all that have arrived meanwhile. Their handlers begin in one turn, and may interleave wherever they wait.
 *
 * The network holds such messages back itself, so the journal has the moment at which a node read each message.
 */
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { SentMessage } from "../../record/Journal.ts"
import type { Timeline } from "../time/Timeline.ts"

/** Wraps `deliver`. `delayNanos` draws how late a destination reads a message that does not follow a waiting one. */
export const around = (
  deliver: (message: SentMessage) => void,
  timeline: Timeline,
  delayNanos: (message: SentMessage) => number
): ((message: SentMessage) => void) => {
  const unread = new Map<NodeId, Array<SentMessage>>()
  return (message) => {
    const { dest } = message
    if (unread.get(dest)?.push(message) !== undefined) {
      return
    }
    const nanos = delayNanos(message)
    if (nanos === 0) {
      return deliver(message)
    }
    const messages = [message]
    unread.set(dest, messages)
    timeline.after(nanos, () => {
      unread.delete(dest)
      messages.forEach(deliver)
    })
  }
}
