/** The record of a node's folder. The folder has it in `node.json`, and the server has a copy, which may be older. */
import { Schema, SchemaGetter } from "effect"
import { versioned } from "../../data/versioned.ts"

/** A `replica` gets its data back from its peers. A folder has the first of these kinds that any journal in it has. */
export const Kind = Schema.Literals(["raft", "local", "replica"])

/** For each node of Raft, the number of its starts that a folder has recorded. */
export const Counts = Schema.Record(Schema.String, Schema.Natural)
export type Counts = typeof Counts.Type

const common = {
  /** The id of the cluster in which the node last ran, and the addresses of its servers. */
  cluster: Schema.String,
  servers: Schema.Array(Schema.String),
  /** The machine and the directory, for messages. */
  place: Schema.String,
  kind: Kind,
  hasWrites: Schema.Boolean,
  /** The starts that led to this folder, the oldest first: the id of each lease, and the journals' last progress. */
  starts: Schema.Array(Schema.Struct({ id: Schema.String, progress: Schema.Natural })).check(Schema.isMinLength(1))
}

export const NodeRecord = Schema.Struct({
  ...common,
  /** The node that last ran in the folder. Releases before 0.14.0 did not record it. */
  node: Schema.NullOr(Schema.String),
  /** The possible origins of the data, as `History` names them. */
  origins: Schema.Array(Schema.String),
  counts: Counts
})
export interface NodeRecord extends Schema.Schema.Type<typeof NodeRecord> {}

/** Version 1 has one origin, which is null if the folder had data before it had a record. */
const Version1 = Schema.Struct({ ...common, origin: Schema.NullOr(Schema.String) }).pipe(
  Schema.decodeTo(NodeRecord, {
    decode: SchemaGetter.transform(({ origin, ...rest }) => ({
      ...rest,
      node: null,
      origins: [origin ?? rest.cluster],
      counts: {}
    })),
    encode: SchemaGetter.forbidden(() => "version 1 is only read")
  })
)

export const Stored = versioned({ name: "node", version: 2, since: "0.14.0" }, Schema.Union([NodeRecord, Version1]))
