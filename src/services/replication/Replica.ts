/** The state of a replica, the events that change it, and the actions that follow. `Step` has the protocol. */
import type { Schema } from "effect"
import type { NodeId } from "../../protocol/NodeId.ts"
import type { Incarnation } from "../Incarnation.ts"
import type { Flush, News } from "./Flush.ts"
import { murmurMix } from "./hash.ts"
import * as ReplicaLogs from "./ReplicaLogs.ts"
import type { Gossip, LogName } from "./Gossip.ts"
import type { Topology } from "./Topology.ts"

export interface Settings {
  /** All nodes, in the same order at every node. */
  readonly nodeIds: ReadonlyArray<NodeId>
  readonly self: NodeId
  readonly topology: Topology
  /** The maximum number of items in a message. */
  readonly maxItems: number
  /** Whether a snapshot can replace items. Otherwise logs are never truncated. */
  readonly hasSnapshots: boolean
  /** Whether each push asks one of its receivers to confirm it at once. */
  readonly wantsConfirmation: boolean
}

/** How many items of each log a state includes. */
export type Included = ReadonlyArray<readonly [log: LogName, count: number]>

export type Items = ReadonlyArray<Schema.Json>

export type Event =
  /** The node has started. If it has a journal, it starts with a state and the items that followed it. */
  | {
      readonly _tag: "Started"
      readonly includes: Included
      readonly runs: ReadonlyArray<readonly [log: LogName, first: number, items: Items]>
    }
  /** This node appends an item. That schedules a flush, unless one is about to happen. */
  | { readonly _tag: "Appended"; readonly item: Schema.Json; readonly isFlushing?: boolean }
  /** The application has an item to append at the next flush. */
  | { readonly _tag: "FlushWanted" }
  /** The application waits until a peer has this many of the node's items. */
  | { readonly _tag: "ConfirmationWanted"; readonly count: number }
  /** The application waits until this node has caught up with its peers. */
  | { readonly _tag: "CatchUpWanted" }
  | { readonly _tag: "Received"; readonly src: NodeId; readonly message: Gossip }
  /** A snapshot of a peer's state has arrived. The peer sent it in the incarnation `from`. */
  | {
      readonly _tag: "Fetched"
      readonly src: NodeId
      readonly from: Incarnation
      readonly includes: Included
      readonly elements: Items
    }
  | { readonly _tag: "TimerFired"; readonly timer: Timer }

export type Action =
  | { readonly _tag: "Send"; readonly to: NodeId; readonly message: Gossip }
  | { readonly _tag: "FetchSnapshot"; readonly from: NodeId }
  | { readonly _tag: "Deliver"; readonly log: LogName; readonly first: number; readonly items: Items }
  | { readonly _tag: "Merge"; readonly elements: Items }
  /** All nodes agree on the present logs, and have all items of the closed logs. */
  | { readonly _tag: "Settled"; readonly present: ReadonlyArray<LogName>; readonly closed: ReadonlyArray<LogName> }
  /** A peer has this many of the items that this node has appended since it started. */
  | { readonly _tag: "Confirmed"; readonly count: number }
  | { readonly _tag: "CaughtUp" }
  /** Fires the timer `flush` when the flush policy says so. */
  | { readonly _tag: "Flush"; readonly as: keyof Flush; readonly news: News }
  /** Fires a timer after the next delay of its schedule. With `anew`, the schedule starts again. */
  | { readonly _tag: "Arm"; readonly timer: Exclude<Timer, "flush">; readonly anew: boolean }
  | { readonly _tag: "Log"; readonly level: "Info" | "Warn"; readonly text: string }

/**
 * - `flush`: new items are pushed.
 * - `confirm`: a target should have confirmed the last push by now.
 * - `gap 3`: items that the peer with the index 3 has reported should have arrived by now.
 * - `quiet`: no new items arrived for a while, so counts are compared with a peer.
 * - `repair`: lost items have been found, so counts are compared with more peers.
 * - `start`: the peer that was asked after the start should have replied by now.
 * - `catch up`: all peers should have replied by now, while the application waits.
 *
 * `Replication` has the delays. A timer that fires early or late costs messages or time, and nothing else.
 */
export type Timer = "flush" | "confirm" | `gap ${number}` | "quiet" | "repair" | "start" | "catch up"

/** This replica's knowledge of a peer. Reset when the peer restarts. */
const newPeer = () => ({
  /** The peer's last report: how many items it has of each log, and the id of its view. */
  have: [] as ReplicaLogs.Counts,
  view: undefined as number | undefined,
  /** The last view that the peer has sent in full, with the names of all logs. */
  receivedView: undefined as ReplicaLogs.View | undefined,
  /** The id of the last view that this replica has sent to the peer in full. */
  sentView: undefined as number | undefined,
  /** The peer's first report that names this node's present log, and so was sent after this node's start. */
  firstReport: undefined as ReplicaLogs.Counts | undefined,
  /**
   * Why and when the peer was asked for a reply, if it has sent nothing since. After a `loss`, items in the reply are
   * known to have been lost. Otherwise they may just have been in flight.
   */
  asked: undefined as "loss" | "other" | undefined,
  askedAt: -Infinity,
  /** Whether the topology avoids the peer, because it did not reply although other nodes depend on it. */
  isSuspected: false,
  /** The id of the last view that the peer has reported as shared by all nodes. */
  settled: undefined as number | undefined,
  sentStableAt: -Infinity
})

export interface Peer extends ReturnType<typeof newPeer> {
  readonly id: NodeId
  readonly index: number
}

const newReplica = (settings: Settings, seed: number, now: number) => ({
  settings,
  /** The index of this node. */
  self: settings.nodeIds.indexOf(settings.self),
  peers: new Map<NodeId, Peer>(
    settings.nodeIds.flatMap((id, index) => (id === settings.self ? [] : [[id, { id, index, ...newPeer() }]]))
  ),
  logs: ReplicaLogs.make(),
  /**
   * The positions of this node's logs since it started. It appends to the last one. There is more than one only if the
   * node's clock was set back before it started.
   */
  own: [] as Array<number>,

  /** The time, the actions and the random state of the present step. */
  now,
  actions: [] as Array<Action>,
  random: seed,
  /** The timers that are running. */
  armed: new Set<Timer>(),

  /** How many of this node's items a peer has, and for how many the application waits. */
  confirmed: 0,
  awaited: 0,
  /** The counts that a target should report before the timer `confirm` fires, and whether it was asked to. */
  expected: undefined as { readonly counts: ReplicaLogs.Counts; readonly isAsked: boolean } | undefined,

  /** The counts after the last repair, and how many more comparisons follow it. */
  repaired: [] as ReplicaLogs.Counts,
  comparisonsLeft: 0,
  /** When the timer `quiet` was last restarted. */
  quietSince: -Infinity,

  /** Whether the application waits until this node has caught up with its peers. */
  catchUp: "not wanted" as "not wanted" | "wanted" | "done",
  /** How often peers were asked for items that this node may have missed. */
  attempts: 0,

  /** The id of the last view that all nodes were in. */
  settled: undefined as number | undefined,
  /** The id of the last view that was multicast. Peers that have not reported are likely to know it. */
  multicastView: undefined as number | undefined,
  /** When this node has last reported to the collector, and when it has last dropped items. */
  reportedAt: now,
  truncatedAt: now
})

export interface Replica extends ReturnType<typeof newReplica> {}

/** A replica that knows only its own empty log. */
export const make = (settings: Settings, incarnation: Incarnation, seed: number, now: number): Replica => {
  const replica = newReplica(settings, seed, now)
  replica.own.push(learn(replica, [replica.self, incarnation]))
  return replica
}

/** The log to which this node appends. */
export const ownLog = ({ logs, own }: Replica): ReplicaLogs.Log => logs.all[own.at(-1)!]!

/** How many items this node has appended since it started. */
export const appendedCount = ({ logs, own }: Replica): number =>
  own.reduce((sum, position) => sum + logs.all[position]!.count, 0)

/** How many items of each log this replica has. */
export const includes = ({ logs }: Replica): Included => logs.all.map((log) => [ReplicaLogs.nameOf(log), log.count])

/**
 * How many items of a log this replica reports. Its own new items count once they are pushed: otherwise peers would
 * request them instead of waiting for the next batch.
 */
export const reportedCount = ({ logs, own }: Replica, position: number): number =>
  position === own.at(-1) ? logs.all[position]!.pushed : logs.all[position]!.count

/**
 * The position of the log with this name. If it is a newer log of a peer, the peer has restarted and may have lost
 * everything, so its earlier reports are forgotten.
 */
export const learn = ({ logs, peers, settings }: Replica, name: LogName): number => {
  const [node] = name
  const newest = logs.newest[node]
  const position = ReplicaLogs.positionOf(logs, name)
  const peer = peers.get(settings.nodeIds[node]!)
  if (peer !== undefined && newest !== undefined && newest !== logs.newest[node]) {
    Object.assign(peer, newPeer())
  }
  return position
}

export const peersOf = ({ peers }: Replica): ReadonlyArray<Peer> => [...peers.values()]

/** Whether all nodes are in this replica's view, so no further item of a closed log can arrive. */
export const isSettled = ({ logs, settled }: Replica): boolean => settled === ReplicaLogs.currentView(logs).id

/**
 * The first node, which collects the reports of all others to find out which items are stable. Undefined at that node.
 * No other node has to take its place while it is down: it lacks all new items, so none of them can be stable.
 */
export const collectorOf = ({ peers, settings }: Replica): Peer | undefined => peers.get(settings.nodeIds[0]!)

/** The node's current role in the topology, without targets that are not in the cluster. */
export const roleOf = (replica: Replica) => {
  const { nodeIds, self, topology } = replica.settings
  const isSuspected = (node: NodeId) => replica.peers.get(node)?.isSuspected === true
  const role = topology({ self, nodeIds, isSuspected })
  return { ...role, targets: role.targets.flatMap((id) => replica.peers.get(id) ?? []) }
}

/** A random choice. */
export const oneOf = <A>(replica: Replica, choices: ReadonlyArray<A>): A => {
  // SplitMix: a sequence of equal steps whose bits are mixed.
  replica.random = (replica.random + 0x9e3779b9) | 0
  return choices[murmurMix(replica.random) % choices.length]!
}

/** Up to `count` different random choices. */
export const someOf = <A>(replica: Replica, choices: ReadonlyArray<A>, count: number): ReadonlyArray<A> => {
  const left = [...choices]
  return Array.from({ length: Math.min(count, left.length) }, () => {
    const choice = oneOf(replica, left)
    left.splice(left.indexOf(choice), 1)
    return choice
  })
}

export const emit = ({ actions }: Replica, action: Action) => void actions.push(action)

export const log = (replica: Replica, level: "Info" | "Warn", text: string) =>
  emit(replica, { _tag: "Log", level, text })

/**
 * Starts a timer with the first delay of its schedule, even if it is running, or only `if idle`. With `next`, starts it
 * with the next delay, unless it is running.
 */
export const arm = (
  replica: Replica,
  timer: Exclude<Timer, "flush">,
  when: "anew" | "next" | "if idle" = "anew"
): void => {
  if (when === "anew" || !replica.armed.has(timer)) {
    replica.armed.add(timer)
    emit(replica, { _tag: "Arm", timer, anew: when !== "next" })
  }
}
