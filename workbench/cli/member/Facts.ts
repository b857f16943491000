/** The facts about a starting node's folder and its cluster. */
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { NodeRecord } from "./NodeRecord.ts"
import type { Origins } from "./Origins.ts"

export interface Facts {
  readonly node: NodeId
  /** The id of the node's lease, once this process has taken it. */
  readonly owner: string | undefined
  /** The id of the cluster, and its number of nodes. */
  readonly cluster: { readonly id: string; readonly size: number }
  /** The history of the cluster, once a node has been admitted. */
  readonly history: Origins | undefined
  /** The server's record of the node. A node that has never opened a journal has none. */
  readonly recorded: NodeRecord | undefined
  /** The server's records of the other nodes. Only a folder of Raft and a marked folder need them. */
  readonly peers: ReadonlyArray<NodeRecord>
  readonly folder: Folder
  /** Whether another node runs whose record has writes. */
  readonly isPeerUp: boolean
  /** Whether any process runs that has joined the cluster's history. */
  readonly isAnyRunning: boolean
}

export interface Folder {
  readonly path: string
  /** Whether the operator has marked the folder as `replaced`. */
  readonly isMarked: boolean
  /** Whether the folder has a list of its journals, which releases before 0.13.0 did not write. */
  readonly hasList: boolean
  /** The folder's record, whose last start has the present progress. A folder without journals has none. */
  readonly record: NodeRecord | undefined
  readonly journals: (Pick<NodeRecord, "hasWrites" | "kind"> & { readonly progress: number }) | undefined
  /** The names of the files with logs of Raft, if there are any. */
  readonly raft: { readonly logs: ReadonlyArray<string>; readonly hasCommands: boolean } | undefined
  /** A digest of the logs of Raft, if they have commands, and the folder comes from another cluster. */
  readonly digest?: string | undefined
}
