/** The interface between a replica and its shell: the events that go in, and the actions that come out. */
import type { NodeId } from "../../../protocol/NodeId.ts"
import type { Incarnation } from "../../shared/Incarnation.ts"
import type { Flush, News } from "../Flush.ts"
import type { Gossip, LogName } from "./Gossip.ts"
import type { Included, Items } from "./Logs.ts"

export type Event =
  /** The node has started. If it has a journal, it starts with a state and the items that followed it. */
  | {
      readonly _tag: "Started"
      readonly includes: Included
      /** The logs among `includes` that the node had retired. */
      readonly retired?: Included
      readonly runs: ReadonlyArray<readonly [log: LogName, first: number, items: Items]>
    }
  /** This node appends an item. That schedules a flush, unless `isFlushing` says that a flush is happening now. */
  | { readonly _tag: "Appended"; readonly item: Items[number]; readonly isFlushing?: boolean }
  /** The application has an item to append at the next flush. */
  | { readonly _tag: "FlushWanted" }
  /** The application waits until a peer has this many of the node's items. */
  | { readonly _tag: "ConfirmationWanted"; readonly count: number }
  /** The application waits until this node has caught up with its peers. */
  | { readonly _tag: "CatchUpWanted" }
  | { readonly _tag: "Received"; readonly src: NodeId; readonly message: Gossip }
  /** The response to the action `FetchSnapshot`: a peer's state, which the peer sent in the incarnation `from`. */
  | {
      readonly _tag: "Fetched"
      readonly src: NodeId
      readonly from: Incarnation
      readonly includes: Included
      readonly elements: Items
    }
  /** A peer has requested a part of a snapshot. `characters` is the length of the whole snapshot. */
  | { readonly _tag: "SnapshotServed"; readonly characters: number }
  | { readonly _tag: "TimerFired"; readonly timer: Timer }

/** The events of one kind. */
export type Of<Tag extends Event["_tag"]> = Extract<Event, { readonly _tag: Tag }>

export type Action =
  | { readonly _tag: "Send"; readonly to: NodeId; readonly message: Gossip }
  | { readonly _tag: "FetchSnapshot"; readonly from: NodeId }
  /** Applies the next items of a log to the application's state, or merges a peer's snapshot into that state. */
  | { readonly _tag: "Deliver"; readonly log: LogName; readonly first: number; readonly items: Items }
  | { readonly _tag: "Merge"; readonly elements: Items }
  /** No further item of this closed log, which an earlier incarnation wrote, can arrive. */
  | { readonly _tag: "Retired"; readonly log: LogName }
  /** All nodes agree on the current logs, and have all items of the closed logs. */
  | { readonly _tag: "Settled"; readonly current: ReadonlyArray<LogName> }
  /** Some peer has confirmed `count` of the items that this node has appended since it started. */
  | { readonly _tag: "Confirmed"; readonly count: number }
  | { readonly _tag: "CaughtUp" }
  /** Fires the timer `flush` after the delay that the flush policy has for this node's role and this kind of news. */
  | { readonly _tag: "Flush"; readonly as: keyof Flush; readonly news: News }
  /** Fires a timer once, after the next delay of its schedule. With `isRestart`, the schedule starts again. */
  | { readonly _tag: "StartTimer"; readonly timer: Scheduled; readonly isRestart: boolean }
  | { readonly _tag: "Log"; readonly level: "Info" | "Warn"; readonly text: string; readonly details?: Items }

/**
 * The timers of a replica. Each is started and handled by one mechanism, which explains it. `flush` follows the flush
 * policy, and `ReplicaTimers` has the other schedules. A timer that fires early or late only costs messages or time.
 */
export type Timer = { readonly _tag: "flush" } | Scheduled
export type Scheduled =
  /** Convergence depends on the timers of `Repair`. */
  | { readonly _tag: "quiet" | "period" }
  | { readonly _tag: "gap"; readonly peer: number }
  /** These repeat a request while the application waits. */
  | { readonly _tag: "confirm" | "catch up" }
  /** These only make items arrive sooner. */
  | { readonly _tag: "hub" | "follow-up" | "start" }

/** The name of a timer. At most one timer of each name is running. */
export const nameOf = (timer: Timer): TimerName => (timer._tag === "gap" ? `gap ${timer.peer}` : timer._tag)
export type TimerName = Exclude<Timer["_tag"], "gap"> | `gap ${number}`
