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
  /** Whether an amount has reached a limit. A test can count how often it has, see {@link makeLimits}. */
  isReached(limit: LimitName | Own, amount: number): boolean
  /** Reports that a limit was reached, where something other than `isReached` enforces it. */
  reached(limit: LimitName | Own): void
  /** Adds the limits of a solution, with a test's changes. */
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
   * The characters of the items in one message. A longer item has a message to itself. Far below `maxLineLength`,
   * because several messages may wait for one node, and delay everything behind them.
   */
  messageCharacters: 2 << 20,
  /** The size of the output at which senders wait, and no further input is read. */
  outputCharacters: 1 << 20,
  /** The size of the output at which buffered input is paused too. */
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
  /** The characters in those requests. Requests that wait for the start, and unencoded replies, get as many. */
  waitingCharacters: 64 << 20,

  // Journals

  /** The records that wait for the disk. A healthy disk writes that many in one sync, so a burst is not refused. */
  unwrittenRecords: 100_000,
  /** A journal with fewer records is not compacted. A starting node reads that many quickly. */
  journalRecords: 1_000,
  /** The characters in the records that wait for the disk. */
  unwrittenCharacters: 64 << 20,
  /** A journal with fewer characters is not compacted, and neither is the log of Raft. */
  journalCharacters: 16 << 20,
  /** A write is full at this size. */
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
  /** Once this many items of a node are unconfirmed, its pushes ask for a confirmation. */
  unconfirmedItems: 2_500,
  /** A node with this many peers abbreviates its pushes and their causes. With fewer, that saves next to nothing. */
  abbreviatedPeers: 8,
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
  /** A new snapshot is worth writing after this many applied entries. */
  raftSnapshotEntries: 1_000,
  /** The commands of a node's clients that wait, and likewise the reads. */
  raftWaiters: 10_000,
  /** The events that wait for the server. Waiting commands and reads leave room for the messages of peers. */
  raftEvents: 30_000,
  /** The messages that wait in an outbox. */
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
      isReached: (limit, amount) => {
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
