/**
 * The limits of a node's messages, batches, queues and journals. They are far above what Maelstrom's load needs, so a
 * test that wants to reach one replaces it. All nodes of a cluster must have the same limits.
 *
 * ```ts
 * Layer.succeed(NodeLimits, makeLimits({ messageCharacters: 1_000 }))
 * ```
 *
 * The fixed limits of the protocol, such as the length of a line, are in `protocol/Limits.ts`. A solution keeps its own
 * limits beside its code, and reads them through `including`.
 */
import { Context, Function } from "effect"

export type NodeLimits<Own extends string = never> = { readonly [Name in LimitName | Own]: number } & {
  /** Whether `amount` has reached the named limit. If so, it reports that to `onReached`, see {@link makeLimits}. */
  markIfReached(limit: LimitName | Own, amount: number): boolean
  /** Reports to `onReached` that a limit was reached. For limits that are enforced without `markIfReached`. */
  reached(limit: LimitName | Own): void
  /** Returns these limits together with a solution's `own` limits. The changes that a test has made apply to both. */
  including<Name extends string>(own: Readonly<Record<Name, number>>): NodeLimits<Name>
}

/** The limits of this node. A layer reads them once, when it is built. */
export const NodeLimits = Context.Reference<NodeLimits>("glomers/services/NodeLimits", {
  defaultValue: () => defaultLimits
})

export type LimitName = keyof typeof sizes

export type Sizes = { readonly [Name in LimitName]: number }

const sizes = {
  // Messages and requests

  /**
   * The maximum number of characters in the items of one message. A longer item gets a message of its own. This is far
   * below `maxLineLength`, because several messages may wait for one node, and delay everything behind them.
   */
  messageCharacters: 2 << 20,
  /** The number of characters waiting for stdout at which senders are blocked, and no further input is read. */
  outputCharacters: 1 << 20,
  /** The number of characters waiting for stdout at which the node also stops handling input that it has read. */
  overfullCharacters: 16 << 20,
  /** The maximum number of messages, other than replies, that wait while stdout is overfull. Further ones are lost. */
  blockedMessages: 10_000,
  /** The maximum number of requests that wait for their node to start. Before the first refusal, the input pauses. */
  startingRequests: 10_000,
  /** The maximum number of requests in one queue, such as the queue for a store that does not answer. */
  queuedRequests: 10_000,
  /** The maximum number of characters in the requests of one queue, including the batch that is being stored. */
  queuedCharacters: 64 << 20,
  /** The maximum number of requests whose handlers wait. It leaves room for a full queue and a batch of that size. */
  waitingRequests: 20_000,
  /** The maximum characters in requests whose handlers wait. It also bounds starting requests and waiting replies. */
  waitingCharacters: 64 << 20,

  // Journals

  /** The maximum number of records that wait for the disk. One sync writes that many, so a burst is not refused. */
  unwrittenRecords: 100_000,
  /** The number of records below which a journal is not compacted. A starting node reads that many quickly. */
  journalRecords: 1_000,
  /** The maximum number of characters in the records that wait for the disk. */
  unwrittenCharacters: 64 << 20,
  /** The number of characters below which a journal, or the log of Raft, is not compacted. */
  journalCharacters: 16 << 20,
  /** The number of characters at which one write to the disk takes no further records. */
  writeCharacters: 16 << 20,

  // Replicated logs

  /** The maximum items in a gossip message, and elements in a part of a snapshot, unless a `RepairPolicy` sets them. */
  gossipItems: 1_000,
  /** The maximum number of messages with items that a peer is sent at once. A peer that lacks more items asks again. */
  gossipParts: 10,
  /** The maximum number of items of one log that a replica keeps for its peers, if snapshots can replace the items. */
  retainedItems: 100_000,
  /** The maximum characters in the items of one log that are kept for peers, and in the items kept after a gap. */
  retainedCharacters: 64 << 20,
  /** The maximum number of separate runs of items that a log keeps behind gaps. Further runs are requested again. */
  earlyItems: 10_000,
  /** The number of a node's items unconfirmed by peers at which the node's pushes start to ask for a confirmation. */
  unconfirmedItems: 2_500,
  /** The number of peers from which a node abbreviates its pushes and their causes. With fewer, that saves little. */
  abbreviatedPeers: 8,
  /** How many of its reported views (lists of logs) a replica remembers, since peers refer to recent views by name. */
  keptViews: 8,
  /** The milliseconds for which a snapshot and the items after it are kept, once no peer asks for them. */
  snapshotMillis: 30_000,

  // Raft

  /** The maximum number of entries in a Raft message, and of elements in a part of a snapshot. */
  raftItems: 500,
  /** The maximum number of full messages that a leader sends to a peer without having received their responses. */
  raftMessagesAhead: 8,
  /** The maximum characters that a leader sends to a peer, or a node proposes to the leader, without a response. */
  raftWindowCharacters: 1 << 20,
  /** The maximum number of uncommitted commands in a leader's log. */
  raftUncommitted: 10_000,
  /** The number of applied entries after which a new snapshot is worth writing. */
  raftSnapshotEntries: 1_000,
  /** The maximum number of clients' commands that wait on one node. The same limit applies to waiting reads. */
  raftWaiters: 10_000,
  /** The maximum number of events queued for the Raft server. It leaves room for peers' messages beside the waiters. */
  raftEvents: 30_000,
  /** The maximum number of messages that wait in an outbox of Raft. */
  raftOutbox: 10_000
}

/** The default limits with some changes. `onReached` is called whenever the node reaches a limit. */
export const makeLimits = (
  changes: Readonly<Record<string, number>> = {},
  onReached: (limit: string) => void = Function.constVoid
): NodeLimits => {
  const including = Function.memoize((own: object): NodeLimits => {
    const all: Sizes = { ...sizes, ...own, ...changes }
    return {
      ...all,
      including,
      reached: onReached,
      markIfReached: (limit, amount) => {
        if (amount < all[limit]) {
          return false
        }
        onReached(limit)
        return true
      }
    }
  }) as unknown as NodeLimits["including"]
  return including({})
}

export const defaultLimits: NodeLimits = makeLimits()

/**
 * The limits in a user's tests, with which a few dozen commands reach an application's snapshots. They only make a node
 * take and fetch snapshots sooner, and refuse nothing.
 */
export const earlySnapshots: NodeLimits = makeLimits({
  journalRecords: 8,
  raftSnapshotEntries: 8,
  repairedItems: 8,
  smallStateElements: 200
})

/**
 * Whether a state with this many elements is written at a fixed interval. A larger state waits longer, to amortise its
 * cost. Only {@link earlySnapshots} has small states, so that the late commands of a test reach a snapshot too.
 */
export const isSmallState = (limits: NodeLimits, elements: number): boolean =>
  elements < limits.including(noSmallStates).smallStateElements

const noSmallStates = { smallStateElements: 0 }
