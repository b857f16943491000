/**
 * The messages of Raft. All are one-way: a response is a message of its own, and lost messages are sent again.
 *
 * Names are those of Ongaro's thesis, "Consensus: Bridging Theory and Practice" (2014).
 */
import { Record, Schema } from "effect"
import { Json } from "../../protocol/Json.ts"
import { Incarnation } from "../shared/Incarnation.ts"
import { Snapshot } from "./Persistent.ts"
import { Entry, Position } from "./RaftLog.ts"
import { RequestId } from "./Sessions.ts"

// `Natural` is not destructured: the bundler would then keep all of `Schema`, and nodes would start more slowly.
const Natural = Schema.Natural

/** The client reads of one incarnation of a node, which are numbered, up to the number `upTo`. */
const ReadRange = Schema.Struct({ incarnation: Incarnation, upTo: Natural })
export interface ReadRange extends Schema.Schema.Type<typeof ReadRange> {}

/** A command, and the id of the client's request that submitted it. */
const Proposal = Schema.Struct({ request: RequestId, command: Json })
export interface Proposal extends Schema.Schema.Type<typeof Proposal> {}

/** The leader's answer to `ReadIndex`: these reads may be answered once the entry at `index` is applied. */
const ReadAnswer = Schema.Struct({ reads: ReadRange, index: Natural })
export interface ReadAnswer extends Schema.Schema.Type<typeof ReadAnswer> {}

/** A payload that gets its tag when it is decoded. The encoded form has no tag, because the message type implies it. */
const tagged = <const Tag extends string, const Fields extends Schema.Struct.Fields>(tag: Tag, fields: Fields) =>
  Schema.Struct({ _tag: Schema.tagDefaultOmit(tag), ...fields })

const payloads = {
  /** Asks for a vote, or (`isPreVote`) whether the vote would be granted. `last` is the end of the candidate's log. */
  RequestVote: tagged("RequestVote", { term: Natural, isPreVote: Schema.Boolean, last: Position }),

  /** The response to `RequestVote`. A granted vote has the term of the request, and a refusal the voter's own term. */
  Vote: tagged("Vote", { term: Natural, isPreVote: Schema.Boolean, isGranted: Schema.Boolean }),

  /**
   * The entries after `previous`, and the leader's commit index. `round` numbers the leader's current round of
   * messages, see `Rounds`. A message without entries is a heartbeat.
   */
  AppendEntries: tagged("AppendEntries", {
    term: Natural,
    previous: Position,
    entries: Schema.Array(Entry),
    commit: Natural,
    round: Natural
  }),

  /**
   * The response to `AppendEntries`: the follower's log equals the leader's up to `index`. With `isRefused`, the
   * follower has no matching entry at `previous`, and its log can equal the leader's at most up to `index`.
   */
  Appended: tagged("Appended", {
    term: Natural,
    index: Natural,
    previous: Natural,
    isRefused: Schema.Boolean,
    round: Natural
  }),

  /** One part of a snapshot that has `size` elements in all. The part begins with the element numbered `first`. */
  InstallSnapshot: tagged("InstallSnapshot", {
    term: Natural,
    snapshot: Snapshot,
    first: Natural,
    size: Natural,
    round: Natural
  }),

  /** The response to `InstallSnapshot`: how many elements of the snapshot at `index` have been received. */
  SnapshotReceived: tagged("SnapshotReceived", { term: Natural, index: Natural, received: Natural, round: Natural }),

  /** Commands for the leader to append. */
  Propose: tagged("Propose", { commands: Schema.Array(Proposal) }),

  /**
   * Asks the leader about `count` commands of a node, from the number `first` on. `sent` is the total number of
   * characters that the node has proposed before this message.
   */
  Inquire: tagged("Inquire", {
    node: Natural,
    incarnation: Incarnation,
    first: Natural,
    count: Natural,
    sent: Natural
  }),

  /** The response to `Inquire`: the numbers of the commands that the leader lacks, and the inquiry's `sent`. */
  Missing: tagged("Missing", { incarnation: Incarnation, numbers: Schema.Array(Natural), sent: Natural }),

  /** Asks the leader which index must be applied before these reads may be answered. */
  ReadIndex: tagged("ReadIndex", { reads: ReadRange }),

  /**
   * Tells a waiting node that the entry at `commit` is committed, without waiting for the next entries. The message may
   * also answer a `ReadIndex`, or announce that the next message is long. A follower sends it for that alone.
   */
  Committed: tagged("Committed", {
    commit: Position,
    answer: Schema.optionalKey(ReadAnswer),
    isNextLong: Schema.optionalKey(Schema.Boolean)
  }).pipe(Schema.encodeKeys({ commit: "place" }))
}

type Payloads = typeof payloads

/** A message as the state machine sees it. */
export type RaftMessage = Payloads[keyof Payloads]["Type"]

/** The messages of one kind. */
export type Of<Tag extends RaftMessage["_tag"]> = Extract<RaftMessage, { readonly _tag: Tag }>

/** The messages of the replicated log called `name`, by tag. */
export const messages = (
  name: string
): Record<keyof Payloads, { readonly type: string; readonly payload: Payloads[keyof Payloads] }> =>
  Record.map(payloads, (payload, tag) => ({ type: `${name} ${tag}`, payload }))
