/**
 * The limits of a node's messages, batches, queues and journals. They are far above what Maelstrom's load needs, so a
 * test that wants to reach one replaces it. All nodes of a cluster must have the same limits.
 *
 * ```ts
 * Layer.succeed(NodeLimits, makeLimits({ messageCharacters: 1_000 }))
 * ```
 *
 * The fixed limits of the protocol, such as the length of a line, are in `protocol/Limits.ts`.
 */
import { Context, Function } from "effect"

export interface NodeLimits extends Sizes {
  /** Whether an amount has reached a limit. A test can count how often it has, see {@link makeLimits}. */
  isReached(limit: LimitName, amount: number): boolean
  /** Reports that a limit was reached, where something other than {@link isReached} enforces it. */
  reached(limit: LimitName): void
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
   * The characters of the items in one message. A longer item has a message to itself. Far below `maxLineLength`,
   * because several messages may wait for one node, and delay everything behind them.
   */
  messageCharacters: 2 << 20,
  /** The characters that wait for stdout before senders and further input have to wait as well. */
  outputCharacters: 1 << 20,
  /** The characters that wait for stdout before even the input that is read already has to wait. */
  overfullCharacters: 16 << 20,
  /** The messages other than replies that wait while stdout is overfull. */
  blockedMessages: 10_000,
  /** The requests that wait for their node to start. */
  startingRequests: 10_000,
  /** The requests that wait in one queue, such as for a store that does not answer. */
  queuedRequests: 10_000,
  /** The characters of the requests in such a queue, including the batch that is being stored. */
  queuedCharacters: 64 << 20,
  /** The requests whose handlers wait, for any reason. It leaves room for a full queue and a batch of that size. */
  waitingRequests: 20_000,
  /** The characters in the requests whose handlers wait, and likewise in those that wait for their node to start. */
  waitingCharacters: 64 << 20,
  /** The calls that one request has in flight, if it needs a call for each of its keys. */
  callsOfRequest: 1_000,

  // Journals

  /** The records that wait for the disk. A healthy disk writes that many in one sync, so a burst is not refused. */
  unwrittenRecords: 100_000,
  /** The records up to which a journal is not compacted. A starting node reads that many quickly. */
  journalRecords: 1_000,
  /** The characters in the records that wait for the disk. */
  unwrittenCharacters: 64 << 20,
  /** The characters up to which a journal is not compacted, and likewise the log of Raft. */
  journalCharacters: 16 << 20,
  /** The characters from which a write takes no further record. */
  writeCharacters: 16 << 20,

  // Replicated logs

  /** The items in a message, and the elements in a part of a snapshot, unless a `RepairPolicy` is given. */
  gossipItems: 1_000,
  /** The messages with items that a peer is sent at once. A peer that lacks more asks for them. */
  gossipParts: 10,
  /** The items of one log that a replica keeps for its peers, if snapshots can replace them. */
  retainedItems: 100_000,
  /** The characters of those items, and likewise of the items that have arrived after a gap. */
  retainedCharacters: 64 << 20,
  /** How far after a gap the items of a log are kept. Items further ahead are requested again. */
  earlyItems: 10_000,
  /** The views that a replica remembers having reported. Peers refer to recent views. */
  keptViews: 8,
  /** The milliseconds for which a snapshot and the later items are kept after the last request for them. */
  snapshotMillis: 30_000,

  // Raft

  /** The entries in a message, and the elements in a part of a snapshot. */
  raftItems: 500,
  /** The full messages that a leader sends ahead of their responses. */
  raftMessagesAhead: 8,
  /** The characters that a leader sends ahead of a peer's responses, and that a node proposes ahead of the leader's. */
  raftWindowCharacters: 1 << 20,
  /** The uncommitted commands in a leader's log. */
  raftUncommitted: 10_000,
  /** The applied entries after which a new snapshot is worth writing. */
  raftSnapshotEntries: 1_000,
  /** The commands of a node's clients that wait, and likewise the reads. */
  raftWaiters: 10_000,
  /** The events that wait for the server. Waiting commands and reads leave room for the messages of peers. */
  raftEvents: 30_000,
  /** The messages that wait in an outbox. */
  raftOutbox: 10_000,

  // The logs of challenge 5

  /** The records in the reply to a poll. */
  pollRecords: 4_096,
  /** The records of one log in the reply to a poll. */
  pollRecordsPerLog: 512,
  /** The requests in a batch of `sharded`, and so the records in a segment. */
  batchRequests: 256,
  /** The segments in a block of `sharded`. The keys in the store depend on it. */
  blockSegments: 64,
  /** The concurrent reads with which `sharded` replays a log, and `total-order` its pages. */
  readAhead: 32,
  /** The records in a segment of `cas`. The offsets in the store depend on it, and on `messageCharacters`. */
  chainRecords: 64,
  /** The changes that the leader of `read-replicas` sends at a time. */
  fetchedRecords: 1_000,
  /**
   * The items of an owner in `replicated` that no peer has reported. A crash loses no more than these, so an owner
   * skips this many offsets for each of its restarts. That leaves room for incarnations that sent nothing at all.
   */
  unconfirmedRecords: 10_000,

  // The registers of `total-order`

  /** The batches in a root. It must be even. */
  rootBatches: 16,
  /** The batches or writes at which a page is full. */
  pageEntries: 512,
  /** The characters in the batches of a root. A page with more characters is full. */
  pageCharacters: 1 << 20
}

/** The default limits with some changes. `onReached` is called whenever the node reaches a limit. */
export const makeLimits = (
  changes: Partial<Sizes> = {},
  onReached: (limit: LimitName) => void = Function.constVoid
): NodeLimits => {
  const all: Sizes = { ...sizes, ...changes }
  return {
    ...all,
    reached: onReached,
    isReached: (limit, amount) => {
      if (amount < all[limit]) {
        return false
      }
      onReached(limit)
      return true
    }
  }
}

export const defaultLimits: NodeLimits = makeLimits()
