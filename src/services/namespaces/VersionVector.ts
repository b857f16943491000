/** A version vector: how many items a node has of each node's log, counted from its beginning. */
export * from "../replication/VersionVector.ts"
export * from "../deprecated/VersionVector.ts"
