/**
 * A replica as a state machine: {@link step} applies an event to the replica, and returns actions. It is deterministic
 * and synchronous. The folder `shell` provides the clock, the network, the disk and the application.
 *
 * Every node appends its items to a log of its own, and every message reports how many items its sender has of each
 * log. `Push` sends an item once. If that fails, the counts show the gap, and `Repair` fetches the item from any node
 * that has it. A node that restarts opens a new log (`Restarts`), and gets the old logs back by `CatchUp`. The header
 * of `Delivery` has the argument for safety, and that of `Repair` the argument for liveness.
 *
 * This file only routes events. Each mechanism has its state and its timers in its own file, whose header says which
 * guarantee depends on it. `docs/replication.md` explains the protocol and its terms.
 */
import type { Incarnation } from "../../shared/Incarnation.ts"
import { invariant } from "../../shared/invariant.ts"
import * as CatchUp from "./CatchUp.ts"
import * as Collector from "./Collector.ts"
import * as Common from "./Common.ts"
import * as Confirmation from "./Confirmation.ts"
import * as Delivery from "./Delivery.ts"
import * as FollowUp from "./FollowUp.ts"
import { isSound } from "./Gossip.ts"
import * as HubWatch from "./HubWatch.ts"
import * as Idle from "./Idle.ts"
import * as Logs from "./Logs.ts"
import * as Message from "./Message.ts"
import * as Offers from "./Offers.ts"
import * as Progress from "./Progress.ts"
import * as Push from "./Push.ts"
import * as Repair from "./Repair.ts"
import { type Action, type Event, nameOf, type Of, type Timer } from "./ReplicaEvent.ts"
import * as Reports from "./Reports.ts"
import * as Restarts from "./Restarts.ts"
import * as Settling from "./Settling.ts"
import * as Snapshots from "./Snapshots.ts"
import * as Truncation from "./Truncation.ts"

/** The state of all mechanisms at one node. */
export interface Replica extends CatchUp.Replica, FollowUp.Replica, HubWatch.Replica, Repair.Replica {}

/** A replica that knows only its own empty log. */
export const make = (settings: Common.Settings, incarnation: Incarnation, seed: number, now: number): Replica => {
  const common = Common.make(settings, incarnation, seed, now)
  return {
    ...common,
    reports: Reports.make(common),
    confirmation: Confirmation.make(),
    idle: Idle.make(),
    repair: Repair.make(),
    followUp: FollowUp.make(),
    offers: Offers.make(common),
    catchUp: CatchUp.make(common),
    truncation: Truncation.make(common),
    settled: Settling.make(common),
    hubWatch: HubWatch.idle,
    flushedView: undefined
  }
}

/**
 * Handles an event at a time in milliseconds, which never decreases. Changes the replica in place, and returns the
 * actions to perform. Throws if an invariant is broken.
 */
export const step = (replica: Replica, event: Event, now: number): ReadonlyArray<Action> => {
  replica.now = now
  replica.actions = []
  handle(replica, event)
  Repair.startPeriod(replica)
  checkInvariants(replica)
  return replica.actions
}

const handle = (replica: Replica, event: Event): void => {
  switch (event._tag) {
    case "Started":
      return onStarted(replica, event)
    case "Appended":
      Delivery.append(replica, event.item)
      return event.isFlushing === true ? undefined : Push.schedule(replica, "own")
    case "FlushWanted":
      return Push.schedule(replica, "own")
    case "ConfirmationWanted":
      return Confirmation.onWanted(replica, event.count)
    case "CatchUpWanted":
      return CatchUp.onWanted(replica)
    case "Received":
      return onReceived(replica, event)
    case "Fetched":
      return onFetched(replica, event)
    case "SnapshotServed":
      return onSnapshotServed(replica, event)
    case "TimerFired":
      replica.timers.delete(nameOf(event.timer))
      return onTimer(replica, event.timer)
  }
}

const onStarted = (replica: Replica, journal: Of<"Started">): void => {
  Delivery.recover(replica, journal)
  Settling.recover(replica, journal)
  Push.onRecovered(replica)
  Restarts.reopenIfClosed(replica)
  if (replica.peers.size === 0) {
    Settling.settle(replica)
    Push.push(replica)
  } else {
    CatchUp.askPeers(replica)
    Repair.postponeQuiet(replica)
  }
}

/**
 * A snapshot includes the items that this node has not pushed yet, but its reports count only pushed items. A peer may
 * confirm and show such an item, restart, and then take itself for caught up without it. So the items are pushed now.
 */
const onSnapshotServed = (replica: Replica, { characters }: Of<"SnapshotServed">): void => {
  if (replica.settings.wantsConfirmation && Push.push(replica)) {
    HubWatch.onPushed(replica)
  }
  Truncation.onServed(replica, characters)
}

const onTimer = (replica: Replica, timer: Timer): void => {
  switch (timer._tag) {
    case "flush":
      return Push.onTimer(replica) ? HubWatch.onPushed(replica) : undefined
    case "hub":
      return HubWatch.onTimer(replica)
    case "confirm":
      return Confirmation.onTimer(replica)
    case "gap":
      return Repair.onGapTimer(replica, Common.peerAt(replica, timer.peer)!)
    case "quiet":
      return Repair.onQuietTimer(replica)
    case "period":
      return Repair.onPeriodTimer(replica)
    case "follow-up":
      return FollowUp.onTimer(replica)
    case "start":
    case "catch up":
      return CatchUp.askPeers(replica)
  }
}

/** Validates, forwards and decodes a message from the wire. A forwarded message counts as sent by its first sender. */
const onReceived = (replica: Replica, { message: gossip, src }: Of<"Received">): void => {
  const sender = replica.peers.get(src)
  if (sender === undefined || !isSound(gossip, sender.index, replica.self, replica.settings.nodeIds.length)) {
    return Common.warn(replica, `Dropped a message of ${src}, which is from another cluster`)
  }
  Push.forward(replica, sender, gossip)
  const peer = gossip.from === undefined ? sender : Common.peerAt(replica, gossip.from)!
  // Even a message that is then ignored may reveal a restart, or define a view that later messages name by its id.
  const named = typeof gossip.logs === "number" ? undefined : Restarts.learn(replica, gossip.logs)
  const view = Reports.receiveView(replica, peer, gossip, named)
  if (view === undefined) {
    return Repair.onUnknownView(replica, peer)
  }
  if (!view.current.includes(replica.logs.newest[peer.index]!)) {
    return Restarts.onEarlierIncarnation(replica, peer, gossip)
  }
  const message = Message.decode(replica, peer, gossip, view, named ?? view.current)
  return typeof message === "string" ? Common.warn(replica, message) : onMessage(replica, peer, message)
}

/** Applies a message from a peer's current incarnation. */
const onMessage = (replica: Replica, peer: Progress.Peer, { parts, report, runs }: Message.Message): void => {
  // 1. Record which items the peer has. An answer has the reason of its request.
  const asked = Progress.onReport(peer, report)
  const reason = asked !== undefined && parts.some(({ _tag }) => _tag === "Answer") ? asked : "other"
  Reports.onReport(replica, report)
  Confirmation.onReport(replica, peer)

  // 2. Deliver the items, and draw conclusions from the new counts of both nodes.
  const hasNewItems = Delivery.addRuns(replica, runs)
  Truncation.onReport(replica, report)
  Settling.onReport(replica, peer, report)
  CatchUp.onReport(replica, peer, report)
  if (hasNewItems) {
    Offers.onNewItems(replica, peer)
    onNewItems(replica, reason)
    Push.onNewItems(replica)
  }

  // 3. Respond to the further parts, and expect the items that the peer has reported but not sent.
  for (const part of parts) {
    onPart(replica, peer, part, reason)
  }
  Repair.watchGap(replica, peer)
}

const onPart = (replica: Replica, peer: Progress.Peer, part: Message.Part, reason: Progress.Reason): void => {
  switch (part._tag) {
    case "Answer":
      Progress.onAnswer(peer)
      return Snapshots.fetchIfBehind(replica, peer, part.dropped)
    case "Ask":
      Reports.onAsk(replica, peer)
      FollowUp.onAsk(replica, peer)
      return Repair.onAsk(replica, peer, part)
    case "Accept":
      // If this node has dropped the items since it offered them, the peer is told to fetch a snapshot.
      return Truncation.needsSnapshot(replica, peer)
        ? onPart(replica, peer, Message.askIfDifferent, reason)
        : Offers.onAccept(replica, peer, part)
    case "Offer":
      return Offers.onOffer(replica, peer, part.number, reason)
  }
}

const onFetched = (replica: Replica, snapshot: Of<"Fetched">): void => {
  if (Snapshots.merge(replica, snapshot)) {
    CatchUp.endIfCaughtUp(replica)
    onNewItems(replica, "loss")
  }
}

const onNewItems = (replica: Replica, reason: Progress.Reason): void => {
  if (reason === "loss") {
    FollowUp.onLostItems(replica)
  }
  Collector.onNewItems(replica)
  Repair.postponeQuiet(replica)
}

/** Throws if a step has left the replica in a state that the protocol never reaches, whatever its peers send. */
const checkInvariants = (replica: Replica): void => {
  const { logs, own } = replica
  invariant(!Logs.isClosed(logs, own.at(-1)!), "a node appends to its newest log")
  invariant(Confirmation.unconfirmed(replica) >= 0, "only appended items are confirmed")
  for (const { count, items, pushed, stable, start } of logs.all) {
    invariant(count === start + items.length, "every counted item is kept or was dropped")
    invariant(pushed <= count && stable <= count, "only counted items are pushed or stable")
  }
}
