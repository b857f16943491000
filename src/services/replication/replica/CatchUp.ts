/**
 * Asks for the items that a node has missed or lost before it started, including those of its own earlier logs. Without
 * it, a restarted node could not know when it may show its state, or derive an offset from that state.
 *
 * One peer is enough, and another peer is asked if it does not reply in time (the timer `start`). But if the
 * application waits until the node has caught up, all peers are asked until they have replied (the timer `catch up`).
 */
import { type Common, emit, oneOf, peersOf, roleOf, startTimer } from "./Common.ts"
import * as Logs from "./Logs.ts"
import { askAlways, askIfDifferent } from "./Message.ts"
import type { Peer, Report } from "./Progress.ts"
import * as Reports from "./Reports.ts"
import * as Settling from "./Settling.ts"

export interface Replica extends Reports.Replica {
  readonly catchUp: {
    /** Whether the application waits until this node has caught up with its peers. */
    phase: "not wanted" | "wanted" | "done"
    /** How often this node has asked its peers. */
    attempts: number
    /** Each peer's first counts that name this node's current log, and so were sent after this node's start. */
    readonly firstReports: Array<Logs.Counts | undefined>
  }
}

export const make = ({ settings }: Common): Replica["catchUp"] => ({
  phase: "not wanted",
  attempts: 0,
  firstReports: settings.nodeIds.map(() => undefined)
})

export const forget = ({ catchUp }: Replica, peer: Peer): void => void (catchUp.firstReports[peer.index] = undefined)

export const onReport = (replica: Replica, peer: Peer, { have, route, view }: Report): void => {
  if (route !== "brief" && view.current.includes(replica.own.at(-1)!)) {
    replica.catchUp.firstReports[peer.index] ??= have
  }
  endIfCaughtUp(replica)
}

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
  const silent = peersOf(replica).filter(({ index }) => catchUp.firstReports[index] === undefined)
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
 * enough if `Settings.recovery` allows that.
 */
export const endIfCaughtUp = (replica: Replica): void => {
  const { catchUp, logs, peers } = replica
  const { recovery = "majority" } = replica.settings
  if (catchUp.phase !== "wanted" || (recovery === "settled view" && !Settling.isSettled(replica))) {
    return
  }
  const matched = catchUp.firstReports.filter((counts) => counts !== undefined && !Logs.isBehind(logs, counts))
  // This node and half of its peers are a majority.
  const needed = recovery === "majority" && catchUp.attempts >= maxAttempts ? Math.ceil(peers.size / 2) : peers.size
  if (matched.length >= needed) {
    catchUp.phase = "done"
    emit(replica, { _tag: "CaughtUp" })
  }
}

/** How often a starting node asks its peers for missed items before it continues without the peers that are silent. */
const maxAttempts = 3
