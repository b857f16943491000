/**
 * Sends a peer the items that it lacks, but never an item that is still in flight. Without that rule, retransmissions
 * would fill a slow link, and the peer might never catch up.
 *
 * A report does not show whether missing items were lost, or are waiting on a slow link. If they are short, they are
 * simply sent again. Otherwise the node sends a numbered _offer_, which travels behind all earlier messages. Whatever
 * the peer still lacks when the offer arrives is lost, so the peer accepts the offer and names those items:
 *
 *     n1 → n0  have [2, 0], ask "difference"
 *     n0 → n1  have [9, 0], offer 0                                 the items 2 to 4 and 7 arrive before it
 *     n1 → n0  have [5, 0], accept 0, missing [[0, 5, 7], [0, 8, 9]]
 *     n0 → n1  have [9, 0], runs [[0, 5, ["f", "g"]]]
 *     n0 → n1  have [9, 0], runs [[0, 8, ["i"]]], offer 1
 *
 * Each number is honoured once, however often the offer was repeated. The last message carries the next offer, so a
 * long transfer continues at the speed of the link. A node accepts the offers of one peer at a time.
 */
import * as MessageBudget from "../../shared/MessageBudget.ts"
import type { Common } from "./Common.ts"
import * as Logs from "./Logs.ts"
import { batchesOf, type Message, type Of, type Part } from "./Message.ts"
import type { Peer, Reason } from "./Progress.ts"
import * as Reports from "./Reports.ts"
import * as Truncation from "./Truncation.ts"

export interface Replica extends Reports.Replica, Truncation.Replica {
  readonly offers: {
    /** For each peer, the number of this node's current offer to send it missing items. Older offers are void. */
    readonly numbers: Array<number>
    /** The last accepted offer: its sender, the sender's log and counts then, and when it last brought items. */
    transfer: { from: Peer; log: Logs.Position; upTo: Logs.Counts; progressAt: number } | undefined
  }
}

export const make = ({ settings }: Common): Replica["offers"] => ({
  numbers: settings.nodeIds.map(() => 0),
  transfer: undefined
})

export const forget = ({ offers }: Replica, peer: Peer): void => void (offers.numbers[peer.index] = 0)

// The sender's side

/** The items that a peer lacks, as far as they fit into one short message, and an offer if those are not all. */
export const itemsOrOffer = (replica: Replica, peer: Peer): Omit<Message, "report"> => {
  const ranges = replica.logs.all.map(({ count, position }): Logs.Range => [position, peer.have[position] ?? 0, count])
  const [runs = [], more] = batchesOf(replica, ranges, 2)
  const isLong = MessageBudget.isLong(replica.settings.limits, runs)
  return { runs: isLong ? [] : runs, parts: isLong || more ? [offerTo(replica, peer)] : [] }
}

const offerTo = ({ offers }: Replica, peer: Peer): Of<"Offer"> => ({
  _tag: "Offer",
  number: offers.numbers[peer.index]!
})

/** Sends a peer the `missing` items that it named when it accepted the current offer, and then makes the next offer. */
export const onAccept = (replica: Replica, peer: Peer, { missing, number }: Of<"Accept">): void => {
  if (number === offerTo(replica, peer).number) {
    replica.offers.numbers[peer.index] = number + 1
    Truncation.onServed(replica)
    // Several batches are sent at once, because on a slow network a round trip for each batch would take too long.
    const batches = batchesOf(replica, missing)
    for (const runs of batches) {
      const answer: Array<Part> = runs === batches[0] ? [{ _tag: "Answer" }] : []
      const offer = runs === batches.at(-1) ? [offerTo(replica, peer)] : []
      Reports.send(replica, peer, runs, [...answer, ...offer])
    }
  }
}

// The receiver's side

/** Accepts a peer's offer by naming the items that this node lacks, unless another peer is already sending items. */
export const onOffer = (replica: Replica, peer: Peer, number: number, reason: Reason): void => {
  const { logs, now, settings } = replica
  const running = runningTransfer(replica)
  if (running !== undefined && running.from !== peer && now - running.progressAt < settings.millis.stalledAfter) {
    return
  }
  const missing = Logs.missing(logs, peer.have, settings.maxItems)
  if (missing.length > 0) {
    const progressAt = running?.from === peer ? running.progressAt : now
    replica.offers.transfer = { from: peer, log: logs.newest[peer.index]!, upTo: peer.have, progressAt }
    Reports.ask(replica, peer, { _tag: "Accept", number, missing }, reason)
  }
}

/** Records that a transfer from this peer has brought new items, so that it does not count as stalled. */
export const onNewItems = ({ now, offers: { transfer } }: Replica, peer: Peer): void => {
  if (transfer?.from === peer) {
    transfer.progressAt = now
  }
}

/** The last transfer, if this node still lacks some of its items. It ends if its sender restarts, and may lose them. */
export const runningTransfer = ({ logs, offers: { transfer } }: Replica): Replica["offers"]["transfer"] =>
  transfer && !Logs.isClosed(logs, transfer.log) && Logs.isBehind(logs, transfer.upTo) ? transfer : undefined
