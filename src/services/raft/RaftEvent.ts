/** The interface between a Raft server and its shell: the events that go in, and the actions that come out. */
import type { Schema } from "effect"
import type { NodeId } from "../../protocol/NodeId.ts"
import type { Change } from "./Persistent.ts"
import type { RaftMessage } from "./RaftMessage.ts"

export type Event =
  | { readonly _tag: "Started" }
  | { readonly _tag: "Received"; readonly from: NodeId; readonly message: RaftMessage }
  | { readonly _tag: "TimerFired"; readonly timer: Timer }
  /** The response to the action `Sync`: the log is on the disk up to this index. */
  | { readonly _tag: "Synced"; readonly term: number; readonly index: number }
  /** The disk has failed to store the last `Checkpoint`, and syncs nothing until it has stored another one. */
  | { readonly _tag: "CheckpointFailed" }
  /** The response to the action `TakeSnapshot`, with the application's state as elements. */
  | { readonly _tag: "SnapshotTaken"; readonly elements: ReadonlyArray<Schema.Json> }
  /** A client of this node submits a command. Commands arrive in the order of their numbers. */
  | { readonly _tag: "Submitted"; readonly number: number; readonly command: Schema.Json }
  /** The client stops waiting for this command. If the command is still pending, the action `Fail` follows. */
  | { readonly _tag: "GivenUp"; readonly number: number }
  /** A client of this node wants to read. Reads are numbered from 1. */
  | { readonly _tag: "ReadWanted"; readonly number: number }

/** What a step asks the shell to do. The shell performs the actions of a step in order. */
export type Action =
  /**
   * Sends a message. A message that makes a promise, such as a vote, has `afterSync`: it is sent only after all earlier
   * changes are on the disk, and not at all if the disk fails. With `unlessSyncing`, it is also dropped if a sync is
   * already under way.
   */
  | {
      readonly _tag: "Send"
      readonly to: NodeId
      readonly message: RaftMessage
      readonly afterSync: boolean
      readonly unlessSyncing?: true
    }
  /** Stores a change of the persistent state. */
  | { readonly _tag: "Store"; readonly change: Change }
  /** Replaces all changes on the disk by these changes, which describe the whole persistent state. */
  | { readonly _tag: "Checkpoint"; readonly changes: ReadonlyArray<Change> }
  /** Requests the event `Synced` with this term and index after everything stored so far is on the disk. */
  | { readonly _tag: "Sync"; readonly term: number; readonly index: number }
  /** Applies the command at an index of the log. `number` is set if a client of this node waits for the result. */
  | {
      readonly _tag: "Apply"
      readonly index: number
      readonly command: Schema.Json
      readonly number: number | undefined
    }
  /** Replaces the application's state with the state in a snapshot. */
  | { readonly _tag: "Restore"; readonly elements: ReadonlyArray<Schema.Json> }
  /** Requests the application's current state, as the event `SnapshotTaken` before any other event, or not at all. */
  | { readonly _tag: "TakeSnapshot" }
  /** Fails the command with this number, which a client of this node has submitted. */
  | { readonly _tag: "Fail"; readonly number: number; readonly reason: Failure }
  /** The reads with the numbers from `first` to `last` may now be answered from the application's state. */
  | { readonly _tag: "Readable"; readonly first: number; readonly last: number }
  /** Starts a timer's schedule from its beginning. With `isEager`, the timer first fires almost at once. */
  | { readonly _tag: "StartTimer"; readonly timer: Timer; readonly isEager: boolean }
  | { readonly _tag: "StopTimer"; readonly timer: Timer }
  | { readonly _tag: "Log"; readonly level: "Info" | "Warn"; readonly text: string }

/**
 * The timers of a server. `election` runs while the server does not lead, `heartbeat` while it leads, and `retry` while
 * its clients wait. `Timing` has their schedules.
 */
export type Timer = "election" | "heartbeat" | "retry"

/**
 * Why a client's command has no result:
 * - `never sent`: the command has not left this node, so it will never be applied.
 * - `in doubt`: a leader may have the command, and may still commit it.
 * - `result lost`: the command was applied, but this node received its effect in a snapshot.
 */
export type Failure = "never sent" | "in doubt" | "result lost"
