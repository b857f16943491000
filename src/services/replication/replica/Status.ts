/** What an application may read of a running replica. `Replication` explains the values. */
import type { Incarnation } from "../../shared/Incarnation.ts"
import type { VersionVector } from "../VersionVector.ts"
import { appendedCount, reportedCount } from "./Common.ts"
import * as Confirmation from "./Confirmation.ts"

export interface Status {
  /** How many items this node has appended since it started. */
  appended(): number
  /** Whether a peer has the first `count` of those items. True at a node without peers. */
  isConfirmed(count: number): boolean
  unconfirmed(): number
  restarts(): number
  since(): Incarnation
  version(): VersionVector
  retained(): number
}

export const of = (replica: Confirmation.Replica): Status => {
  const { logs, own, peers, self, settings } = replica
  return {
    appended: () => appendedCount(replica),
    isConfirmed: (count) => peers.size === 0 || count <= Confirmation.confirmed(replica),
    unconfirmed: () => (peers.size === 0 ? 0 : Confirmation.unconfirmed(replica)),
    restarts: () => logs.all.filter(({ node, position }) => node === self && !own.includes(position)).length,
    since: () => logs.all.reduce((earliest, { incarnation }) => Math.min(earliest, incarnation), Infinity),
    version: () =>
      settings.nodeIds.map((_, node) => (node in logs.newest ? reportedCount(replica, logs.newest[node]!) : 0)),
    retained: () =>
      [...logs.all, ...logs.all.flatMap(({ early }) => early)].reduce((sum, { items }) => sum + items.length, 0)
  }
}
