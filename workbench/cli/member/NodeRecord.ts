/** The record of a node's folder. The folder has it in `node.json`, and the server has a copy, which may be older. */
import { Schema } from "effect"
import { versioned } from "../../data/versioned.ts"

/** A `replica` gets its data back from its peers. A folder has the first of these kinds that any journal in it has. */
export const Kind = Schema.Literals(["raft", "local", "replica"])

export const NodeRecord = Schema.Struct({
  /** The id of the cluster in which the node last ran, and the addresses of its servers. */
  cluster: Schema.String,
  servers: Schema.Array(Schema.String),
  /** The id of the cluster in which the data began. It is unknown for a folder that had data before it had a record. */
  origin: Schema.NullOr(Schema.String),
  /** The machine and the directory, for messages. */
  place: Schema.String,
  kind: Kind,
  hasWrites: Schema.Boolean,
  /** The starts that led to this folder, the oldest first: the id of each lease, and the journals' last progress. */
  starts: Schema.Array(Schema.Struct({ id: Schema.String, progress: Schema.Natural })).check(Schema.isMinLength(1))
})
export interface NodeRecord extends Schema.Schema.Type<typeof NodeRecord> {}

export const Stored = versioned({ name: "node", version: 1, since: "0.13.0" }, NodeRecord)
