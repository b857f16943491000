/**
 * Asks for the items that a node has missed or lost before it started, including those of its own earlier logs. Without
 * it, a restarted node could not know when it may show its state, or derive an offset from that state.
 *
 * One peer is enough, and another peer is asked if it does not reply in time (the timer `start`). But if the
 * application waits until the node has caught up, all peers are asked until they have replied (the timer `catch up`).
 */
import { emit, oneOf, peersOf, roleOf, startTimer } from "./Common.ts"
import * as Logs from "./Logs.ts"
import { askAlways, askIfDifferent } from "./Message.ts"
import * as Reports from "./Reports.ts"
import * as Settling from "./Settling.ts"

export interface Replica extends Reports.Replica {
  readonly catchUp: {
    /** Whether the application waits until this node has caught up with its peers. */
    phase: "not wanted" | "wanted" | "done"
    /** How often this node has asked its peers. */
    attempts: number
  }
}

export const make = (): Replica["catchUp"] => ({ phase: "not wanted", attempts: 0 })

export const onWanted = (replica: Replica): void => {
  if (replica.catchUp.phase === "not wanted") {
    replica.catchUp.phase = "wanted"
    replica.catchUp.attempts = 0
    askPeers(replica)
  }
}

/** Asks peers that have not reported yet: at the start, and whenever one of the two timers fires. */
export const askPeers = (replica: Replica): void => {
  endIfCaughtUp(replica)
  const { catchUp, peers } = replica
  const silent = peersOf(replica).filter(({ firstReport }) => firstReport === undefined)
  if (catchUp.phase === "wanted") {
    silent.forEach((peer) => Reports.ask(replica, peer, askAlways, "other"))
    startTimer(replica, { _tag: "catch up" }, "next delay")
    catchUp.attempts += 1
  } else if (silent.length > 0 && silent.length === peers.size && catchUp.attempts < maxAttempts) {
    const { replaceable, targets } = roleOf(replica)
    const hub = replaceable && catchUp.attempts === 0 ? targets[0] : undefined
    Reports.ask(replica, hub ?? oneOf(replica, silent), askIfDifferent, "other")
    startTimer(replica, { _tag: "start" }, "next delay")
    catchUp.attempts += 1
  }
}

/**
 * Ends the catch-up once this node has all items that its peers first reported. After some attempts, a majority is
 * enough, unless the application needs every peer. With confirmations, the node must hide nothing that it showed before
 * its restart, so it also waits for a settled view if its application needs one.
 */
export const endIfCaughtUp = (replica: Replica): void => {
  const { catchUp, logs, peers, settings } = replica
  const awaitsSettling = settings.wantsConfirmation && settings.pushesViews
  if (catchUp.phase !== "wanted" || (awaitsSettling && !Settling.isSettled(replica))) {
    return
  }
  const matched = peersOf(replica).filter(({ firstReport }) => firstReport && !Logs.isBehind(logs, firstReport))
  // This node and half of its peers are a majority.
  const needed = settings.needsEveryPeer || catchUp.attempts < maxAttempts ? peers.size : Math.ceil(peers.size / 2)
  if (matched.length >= needed) {
    catchUp.phase = "done"
    emit(replica, { _tag: "CaughtUp" })
  }
}

/** How often a starting node asks its peers for missed items before it continues without the peers that are silent. */
const maxAttempts = 3
