/**
 * Finds out when all nodes share a view (see `Logs`), so that no further item of a closed log can arrive anywhere.
 * Without it, an application could never retire a closed log, nor trust the watermarks of a node that has restarted.
 */
import { type Common, emit, peersOf } from "./Common.ts"
import * as Logs from "./Logs.ts"
import type { Peer, Report } from "./Progress.ts"

export interface Replica extends Common {
  /** For each node, including this one, the id of the last view of which it knows that all nodes have shared it. */
  readonly settled: Array<Logs.ViewId | undefined>
}

export const make = ({ settings }: Common): Replica["settled"] => settings.nodeIds.map(() => undefined)

export const forget = ({ settled }: Replica, peer: Peer): void => void (settled[peer.index] = undefined)

/** Whether this replica's view is settled, as far as the node with this index knows. */
export const isSettled = ({ logs, self, settled }: Replica, node: number = self): boolean =>
  settled[node] === Logs.currentView(logs).id

export const isNewsTo = (replica: Replica, peer: Peer): boolean => isSettled(replica) && !isSettled(replica, peer.index)

export const isAwaited = (replica: Replica): boolean => replica.settings.awaitsSettling === true && !isSettled(replica)

/** Settles this replica's view if all peers have reported it, or if this peer says that all nodes share it. */
export const onReport = (replica: Replica, peer: Peer, report: Report): void => {
  if (report.isSettled && report.route !== "brief") {
    replica.settled[peer.index] = report.view.id
  }
  const { id } = Logs.currentView(replica.logs)
  if (!isSettled(replica) && (isSettled(replica, peer.index) || peersOf(replica).every(({ view }) => view === id))) {
    settle(replica)
  }
}

export const settle = (replica: Replica): void => {
  const { all } = replica.logs
  const { closed, current, id } = Logs.currentView(replica.logs)
  const nameAt = (position: Logs.Position) => Logs.nameOf(all[position]!)
  replica.settled[replica.self] = id
  closed.forEach(([position]) => Logs.seal(all[position]!))
  emit(replica, { _tag: "Settled", current: current.map(nameAt), closed: closed.map(([position]) => nameAt(position)) })
}
