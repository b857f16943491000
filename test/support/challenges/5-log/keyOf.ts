import { Array } from "effect"
import { rendezvous } from "../../../../src/challenges/5-log/Ownership.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"

/** The key of a log that this node owns. */
export const keyOf = (owner: string, nodeIds: ReadonlyArray<string>): string =>
  Array.makeBy(100, String).find((key) => rendezvous(nodeIds.map((id) => NodeId.make(id)))(key) === owner)!
