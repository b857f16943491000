/**
 * The rule for lost messages: what a call does when its schedule lets it look for its reply again.
 *
 * Silence does not prove a loss, and resending a request that is only queued would keep a slow link full. So a call
 * counts as lost once a later call to the same receiver has been answered, as in TCP's RACK-TLP (RFC 8985).
 */

/** What a node has observed of another node or a store. All calls to that receiver share these counts. */
export interface Receiver {
  /** The number of replies that have arrived from the receiver. */
  readonly replies: number
  /** The id of the newest request that the receiver has answered. */
  readonly newestAnswered: number
  /** The highest number among the last transmissions of the answered calls. The reply may be to an earlier one. */
  readonly newestTransmission: number
  /** The number of probes that were sent to the receiver. */
  readonly probes: number
  /** For how many looks a long call relies on probes. It doubles each time, as the link may only be very slow. */
  readonly maxLooks: number
}

export const unknownReceiver: Receiver = {
  replies: 0,
  newestAnswered: 0,
  newestTransmission: 0,
  probes: 0,
  maxLooks: 16
}

export const withReply = (receiver: Receiver, inReplyTo: number, transmission: number = 0): Receiver => ({
  ...receiver,
  replies: receiver.replies + 1,
  newestAnswered: Math.max(receiver.newestAnswered, inReplyTo),
  newestTransmission: Math.max(receiver.newestTransmission, transmission)
})

/** A call that has no reply yet. */
export interface Call {
  /** The number of the call's last transmission, among all that this node has made. */
  readonly transmission: number
  /** The id of the first call that began after that transmission. */
  readonly firstLaterId: number
  /** How often the call has looked since then. */
  readonly looks: number
  /** The receiver as the call saw it at its last look. */
  readonly seen: Receiver
}

export type Decision = "Send" | "Probe" | "Wait"

/** Decides what a call does at a look. A long call has a probe: a short, later call to the same receiver. */
export const decide = (call: Call, receiver: Receiver, isLong: boolean): readonly [Decision, Receiver] => {
  if (receiver.newestAnswered >= call.firstLaterId) {
    return ["Send", receiver]
  }
  if (!isLong) {
    // A short call is its own probe. But while earlier transmissions are answered, it is probably queued behind them.
    const isQueued = receiver.replies > call.seen.replies && receiver.newestTransmission < call.transmission
    return [isQueued ? "Wait" : "Send", receiver]
  }
  if (call.looks >= receiver.maxLooks) {
    // Without this limit, a call would wait for ever for a receiver that ignores probes, such as a test's fake peer.
    return ["Send", { ...receiver, maxLooks: 2 * receiver.maxLooks }]
  }
  const hasAnotherCallProbed = receiver.probes > call.seen.probes
  return hasAnotherCallProbed ? ["Wait", receiver] : ["Probe", { ...receiver, probes: receiver.probes + 1 }]
}
