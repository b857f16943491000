/**
 * The messages of Raft. All are one-way: a response is a message of its own, and lost messages are sent again.
 *
 * Names are those of Ongaro's thesis, "Consensus: Bridging Theory and Practice" (2014).
 */
import { Record, Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import { Incarnation } from "../Incarnation.ts"
import { Count, Entry, Place, RequestId, Snapshot } from "./Log.ts"

/** The numbered reads of a node's incarnation, up to a given number. */
export const Reads = Schema.Struct({ incarnation: Incarnation, upTo: Count })
export interface Reads extends Schema.Schema.Type<typeof Reads> {}

/** A payload that gets its tag when it is decoded. The encoded form has no tag, because the message type implies it. */
const tagged = <const Tag extends string, const Fields extends Schema.Struct.Fields>(tag: Tag, fields: Fields) =>
  Schema.Struct({ _tag: Schema.tagDefaultOmit(tag), ...fields })

const payloads = {
  /** Asks for a vote, or (`isPreVote`) whether the vote would be granted. `last` is the end of the candidate's log. */
  RequestVote: tagged("RequestVote", { term: Count, isPreVote: Schema.Boolean, last: Place }),

  /** The response to `RequestVote`, with the term of the request. A refusal has the term of the voter. */
  Vote: tagged("Vote", { term: Count, isPreVote: Schema.Boolean, isGranted: Schema.Boolean }),

  /**
   * The entries after `previous`, and the leader's commit index. `round` is the leader's round of messages that it
   * belongs to. Without entries it is a heartbeat.
   */
  AppendEntries: tagged("AppendEntries", {
    term: Count,
    previous: Place,
    entries: Schema.Array(Entry),
    commit: Count,
    round: Count
  }),

  /**
   * The response to `AppendEntries`: the log equals the leader's up to `index`. Or (`isRefused`) it has no entry at
   * `previous`, and may equal the leader's up to `index`.
   */
  Appended: tagged("Appended", { term: Count, index: Count, previous: Count, isRefused: Schema.Boolean, round: Count }),

  /** Part of a snapshot of `size` elements: some of them, starting with number `first`. */
  InstallSnapshot: tagged("InstallSnapshot", {
    term: Count,
    snapshot: Snapshot,
    first: Count,
    size: Count,
    round: Count
  }),

  /** The response to `InstallSnapshot`: how many elements of the snapshot at `index` have been received. */
  SnapshotReceived: tagged("SnapshotReceived", { term: Count, index: Count, received: Count, round: Count }),

  /** Commands for the leader to append. */
  Propose: tagged("Propose", { commands: Schema.Array(Schema.Struct({ request: RequestId, command: Json })) }),

  /** Asks the leader which index must be applied before these reads may be answered. */
  ReadIndex: tagged("ReadIndex", { reads: Reads }),

  /**
   * Notifies a waiting node ahead of the next entries: that the entry at `place` is committed, or that reads may be
   * answered once the entry at `index` is applied.
   */
  Committed: tagged("Committed", {
    place: Place,
    answer: Schema.optionalKey(Schema.Struct({ reads: Reads, index: Count }))
  })
}

type Payloads = typeof payloads

/** A message as the state machine sees it. */
export type Message = Payloads[keyof Payloads]["Type"]

/** The messages of one kind. */
export type Of<Tag extends Message["_tag"]> = Extract<Message, { readonly _tag: Tag }>

/** The messages of the replicated log called `name`, by tag. */
export const messages = (name: string) => Record.map(payloads, (payload, tag) => ({ type: `${name} ${tag}`, payload }))
