/**
 * The server's record of a cluster's history: the origins that all admitted folders share, and the nodes of those
 * folders.
 */
import { Schema } from "effect"
import { versioned } from "../../data/versioned.ts"
import { Counts } from "./NodeRecord.ts"

/** A folder of Raft as a node has brought it from another cluster. */
const Brought = Schema.Struct({ lastStart: Schema.NullOr(Schema.String), counts: Counts, hasCommands: Schema.Boolean })
export type Brought = typeof Brought.Type

const Member = Schema.Struct({
  /** The id of the lease with which the node last started. It is null until the node has started. */
  owner: Schema.NullOr(Schema.String),
  brought: Schema.NullOr(Brought)
})

export const Origins = Schema.Struct({
  origins: Schema.Array(Schema.String),
  members: Schema.Record(Schema.String, Member)
})
export interface Origins extends Schema.Schema.Type<typeof Origins> {}

export const Stored = versioned({ name: "origins", version: 1, since: "0.14.0" }, Origins)
