/**
 * The rule that keeps retransmissions from filling a slow link.
 *
 * A call sends its request at every step of its schedule, unless that would probably cost more than a bound. Such a
 * call holds back: it sends a short probe instead, and resends once a later call has been answered, which shows a loss
 * as in TCP's RACK-TLP (RFC 8985).
 */
import { isLongerThan } from "../../protocol/JsonText.ts"
import type { NodeLimits } from "../shared/NodeLimits.ts"

/** What a node has observed of another node or a store. All calls to that receiver share it. */
export interface Receiver {
  /** The id of the newest request that the receiver has answered. */
  readonly newestAnswered: number
  /** The total number of steps by which its replies were late, since the last reply within the first step of a call. */
  readonly lateSteps: number
  /** The number of probes that were sent to the receiver. */
  readonly probes: number
  /** For how many steps a call relies on probes. It doubles each time, as the link may only be very slow. */
  readonly maxSteps: number
}

export const unknownReceiver: Receiver = { newestAnswered: 0, lateSteps: 0, probes: 0, maxSteps: 16 }

/**
 * Whether a call holds back, given its receiver at the call's start. A receiver that has been late is either behind a
 * slow link, or was cut off and now gets a backlog. So the cost counts one more transmission for each late step.
 */
export const holdsBack = (limits: NodeLimits, request: unknown, { lateSteps }: Receiver): boolean =>
  isLongerThan(request, maxCost(limits) / (1 + lateSteps))

/** The bound, in characters. If a test lowers the limits, it stays above the cost of a probe and its reply. */
export const maxCost = (limits: NodeLimits): number => Math.max(limits.messageCharacters / 128, 256)

/** Records a reply that came `lateSteps` after the first step of its call, or, without them, after the call's end. */
export const withReply = (receiver: Receiver, inReplyTo: number, lateSteps: number | undefined): Receiver => ({
  newestAnswered: Math.max(receiver.newestAnswered, inReplyTo),
  lateSteps: lateSteps === 0 ? 0 : receiver.lateSteps + (lateSteps ?? 0),
  probes: receiver.probes,
  maxSteps: lateSteps === 0 ? unknownReceiver.maxSteps : receiver.maxSteps
})

/** A call that holds back. */
export interface Call {
  /** The id of the first call that began after its last transmission. */
  readonly firstLaterId: number
  /** The number of steps at which it has held back since then. */
  readonly steps: number
  /** The receiver's number of probes at the call's last step. */
  readonly probes: number
}

export type Decision = "Send" | "Probe" | "Wait"

/** Decides what a call that holds back does at a step of its schedule, other than the first. */
export const decide = (call: Call, receiver: Receiver): readonly [Decision, Receiver] => {
  if (receiver.newestAnswered >= call.firstLaterId) {
    return ["Send", receiver]
  }
  if (call.steps >= receiver.maxSteps) {
    // Without this limit, a call would wait for ever for a receiver that ignores probes, such as a test's fake peer.
    return ["Send", { ...receiver, maxSteps: 2 * receiver.maxSteps }]
  }
  const hasAnotherCallProbed = receiver.probes > call.probes
  return hasAnotherCallProbed ? ["Wait", receiver] : ["Probe", { ...receiver, probes: receiver.probes + 1 }]
}
