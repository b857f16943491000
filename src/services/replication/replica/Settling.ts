/**
 * Finds out when all nodes share a view (see `Logs`), so that no further item of a closed log can arrive anywhere.
 * Without it, an application could never retire a closed log, nor trust the watermarks of a node that has restarted.
 */
import { type Common, emit, type Peer, peersOf } from "./Common.ts"
import * as Logs from "./Logs.ts"

export interface Replica extends Common {
  /** The id of the last view that all nodes are known to have shared. */
  settledView: Logs.ViewId | undefined
}

export const isSettled = ({ logs, settledView }: Replica): boolean => settledView === Logs.currentView(logs).id

/** Settles this replica's view if all peers have reported it, or if this peer says that all nodes share it. */
export const onReport = (replica: Replica, peer: Peer): void => {
  const { id } = Logs.currentView(replica.logs)
  if (!isSettled(replica) && (peer.settled === id || peersOf(replica).every(({ view }) => view === id))) {
    settle(replica)
  }
}

export const settle = (replica: Replica): void => {
  const { all } = replica.logs
  const { closed, current, id } = Logs.currentView(replica.logs)
  const nameAt = (position: Logs.Position) => Logs.nameOf(all[position]!)
  replica.settledView = id
  for (const [position, count] of closed) {
    all[position]!.stable = count
    Logs.dropEarly(all[position]!)
  }
  emit(replica, { _tag: "Settled", current: current.map(nameAt), closed: closed.map(([position]) => nameAt(position)) })
}
