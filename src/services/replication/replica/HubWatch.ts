/**
 * Lets a leaf of a star replace its hub. Without it, all items would wait for `Repair` while the hub is out of reach.
 *
 * After a push, the leaf is `Expecting` the hub to report the pushed items. If the timer `hub` fires first, the hub is
 * `Asked`. If the timer fires again without a report, the leaf suspects the hub, and pushes everything that the hub has
 * not reported to the next hub. Any message from the old hub ends the suspicion.
 */
import { isAhead } from "../VersionVector.ts"
import { emit, oneOf, peersOf, roleOf, startTimer } from "./Common.ts"
import * as Confirmation from "./Confirmation.ts"
import type { Counts } from "./Logs.ts"
import * as Offers from "./Offers.ts"
import { onSuspected, type Peer } from "./Progress.ts"
import * as Push from "./Push.ts"
import * as Reports from "./Reports.ts"

export interface Replica extends Push.Replica {
  hubWatch: { readonly _tag: "Idle" } | { readonly _tag: "Expecting" | "Asked"; readonly counts: Counts }
}

export const idle: Replica["hubWatch"] = { _tag: "Idle" }

/** If this node is a leaf of a star, starts a timer within which the hub must report all items pushed so far. */
export const onPushed = (replica: Replica, delay: "restart" | "next delay" = "restart"): void => {
  if (replica.hubWatch._tag === "Idle" && roleOf(replica).replaceable) {
    replica.hubWatch = { _tag: "Expecting", counts: pushedCounts(replica) }
    startTimer(replica, { _tag: "hub" }, delay)
  }
}

export const onTimer = (replica: Replica): void => {
  const watch = replica.hubWatch
  const { replaceable, targets } = roleOf(replica)
  const hubLacks = (counts: Counts) => replaceable && targets.every(({ have }) => isAhead(counts, have))
  replica.hubWatch = idle
  if (watch._tag === "Idle" || !hubLacks(watch.counts)) {
    // The hub has reported the expected items, but may lack items that were pushed in the meantime.
    return hubLacks(pushedCounts(replica)) ? onPushed(replica) : undefined
  }
  if (watch._tag === "Expecting") {
    replica.hubWatch = { _tag: "Asked", counts: watch.counts }
    Confirmation.request(replica, oneOf(replica, targets.length > 0 ? targets : peersOf(replica)))
    return startTimer(replica, { _tag: "hub" }, "restart")
  }
  targets.filter(({ asked }) => asked !== undefined).forEach((hub) => suspect(replica, hub))
  const hasPushed = Push.push(replica)
  Confirmation.request(replica, oneOf(replica, peersOf(replica)))
  onPushed(replica, hasPushed ? "restart" : "next delay")
}

/**
 * Marks a hub as suspected, so the topology chooses the next hub. The next push repeats the items that the old hub
 * lacks. Long items are only offered (see `Offers`). A hub on a slow link is suspected again and again, and if each
 * suspicion sent those items again, the retransmissions would fill the link.
 */
const suspect = (replica: Replica, hub: Peer): void => {
  onSuspected(hub)
  const { targets } = roleOf(replica)
  if (Offers.itemsOrOffer(replica, hub).parts.length === 0) {
    Push.rewind(replica, hub.have)
  } else {
    for (const target of targets) {
      const { parts, runs } = Offers.itemsOrOffer(replica, target)
      Reports.send(replica, target, runs, parts)
    }
  }
  const text = `${hub.id} is out of reach, went on to ${targets.map(({ id }) => id).join(", ")}`
  emit(replica, { _tag: "Log", level: "Info", text })
}

const pushedCounts = ({ logs }: Replica): Counts => logs.all.map(({ pushed }) => pushed)
