/**
 * The rule that keeps retransmissions from filling a slow link.
 *
 * A call resends its request at every step of its schedule, if the request is short and the retransmissions in flight
 * to its receiver are within a budget. A retransmission is _in flight_ until a call that began after it has been
 * answered. The rule measures no time, so it works the same on a distant link as on a near one.
 *
 * Otherwise the call _holds back_. It resends once a later request has been answered, which shows a loss as in TCP's
 * RACK-TLP (RFC 8985). If there is no such request, the call sends a short probe as one. While the receiver is silent,
 * its calls share their probes: one call probes, and the others wait. A reply to the probe that shows a loss wakes them
 * all, and they decide again, since they may have no further step. If that probe is lost, or belongs to a call whose
 * handler is still running, no other call resends, and the calls without a further step time out.
 */
import type { NodeLimits } from "../shared/NodeLimits.ts"

/** The length of the longest short request. If a test lowers the limits, it stays above the cost of a probe. */
export const maxShortLength = (limits: NodeLimits): number => Math.max(limits.messageCharacters / 128, 256)

/** The characters that may be in flight to one receiver. With a larger budget, they alone delay a call past its end. */
export const budgetOf = (limits: NodeLimits): number => maxShortLength(limits) / 4

/** What a node has sent to another node or a store, and observed of it. All calls to that receiver share it. */
export interface Receiver {
  /** The id of the newest request that the receiver has answered. */
  readonly newestAnswered: number
  /** The characters of all retransmissions so far. The link carries them in order, so this counts positions. */
  readonly resent: number
  /** The position up to which the retransmissions have left the link. */
  readonly departed: number
  /** The call that has sent all retransmissions from a position on. */
  readonly lastResender: { readonly id: number; readonly from: number } | undefined
  /** Whether its last reply came within the first step of its call. */
  readonly isPrompt: boolean
  /** The number of probes that were sent to the receiver. */
  readonly probes: number
  /** For how many steps a call relies on probes. It doubles each time, as the link may only be very slow. */
  readonly maxSteps: number
}

export const unknownReceiver: Receiver = {
  newestAnswered: 0,
  resent: 0,
  departed: 0,
  lastResender: undefined,
  isPrompt: true,
  probes: 0,
  maxSteps: 16
}

/** What the retransmission of a request costs, and what it may cost. */
export interface Cost {
  readonly characters: number
  /** Whether the request or its reply could fill a slow link alone. */
  readonly isLong: boolean
  /** See {@link budgetOf}. */
  readonly budget: number
  /** Whether the reply to a probe tells a slow handler from a loss. */
  readonly reportsHandlers: boolean
}

/** A call that waits for its reply. */
export interface Call {
  readonly id: number
  /** The id of the first call that began after its last transmission. */
  readonly firstLaterId: number
  /** The number of steps at which it has held back since then. */
  readonly steps: number
  /** The receiver's number of probes at the call's last step. */
  readonly probes: number
}

export type Decision = "Send" | "Probe" | "Wait"

/** Decides what a call does at a step of its schedule other than the first, or when a shared probe wakes it. */
export const decide = (call: Call, cost: Cost, receiver: Receiver): readonly [Decision, Receiver] => {
  if (!cost.isLong && chargeOf(call, cost, receiver) <= cost.budget) {
    return ["Send", receiver]
  }
  // A later reply shows that the request has left the link, but its handler may only be slow. So a long call asks.
  const hasLeft = hasLeftLink(call, receiver)
  const asks = cost.isLong && cost.reportsHandlers
  if (hasLeft && !asks) {
    return ["Send", receiver]
  }
  if (call.steps >= receiver.maxSteps) {
    // Without this limit, a call would wait for ever for a receiver that ignores probes, such as a test's fake peer.
    return ["Send", { ...receiver, maxSteps: 2 * receiver.maxSteps }]
  }
  // While the receiver stays silent, its calls share their probes.
  const isShared = receiver.probes > call.probes && !(asks && (hasLeft || call.steps === 0))
  return isShared ? ["Wait", receiver] : ["Probe", { ...receiver, probes: receiver.probes + 1 }]
}

/** Whether the receiver has answered a request that was sent after the call's last transmission. */
export const hasLeftLink = (call: Call, receiver: Receiver): boolean => receiver.newestAnswered >= call.firstLaterId

/**
 * The characters that count against the budget. While replies are prompt, a call's own latest retransmissions are free,
 * so a lone call obeys its schedule. A late reply may mean a slow link. There, a caller that sends one batch after
 * another would delay each batch with the copies of the last one, so the request has to fit into the budget twice.
 */
const chargeOf = ({ id }: Call, { characters }: Cost, { departed, isPrompt, lastResender, resent }: Receiver): number =>
  isPrompt ? (lastResender?.id === id ? lastResender.from : resent) - departed : resent - departed + 2 * characters

/** Records a retransmission of the call with this id. */
export const withResent = (receiver: Receiver, id: number, characters: number): Receiver => ({
  ...receiver,
  resent: receiver.resent + characters,
  lastResender: receiver.lastResender?.id === id ? receiver.lastResender : { id, from: receiver.resent }
})

/** A request that has been answered. */
export interface Answered {
  readonly id: number
  /** The receiver's `resent` when the call began, or 0 if the call has ended. */
  readonly resentBefore: number
  /** Whether the reply came within the first step of its call. */
  readonly isPrompt: boolean
}

/** Records a reply. */
export const withReply = (receiver: Receiver, { id, isPrompt, resentBefore }: Answered): Receiver => ({
  ...receiver,
  newestAnswered: Math.max(receiver.newestAnswered, id),
  departed: Math.max(receiver.departed, resentBefore),
  isPrompt,
  maxSteps: isPrompt ? unknownReceiver.maxSteps : receiver.maxSteps
})
