/**
 * The store of `raft.ts`, in which a leader answers reads without asking a majority each time.
 *
 * Why it is correct: a node that answers a leader votes for no other node for an election timeout. So a leader that a
 * majority has answered is the only one for that long, and its commit index is the latest.
 *
 * Cost: a read takes two messages, and none at the leader.
 *
 * Not guaranteed: linearizable reads if one clock runs 10 % faster than another. The limits of `raft.ts` apply too.
 */
import type { Layer } from "effect"
import type { Node, RpcServer, Storage, StorageError, Timers } from "../../index.ts"
import * as raft from "./raft.ts"

export const layer: Layer.Layer<never, StorageError, RpcServer | Node | Timers | Storage> = raft.layer({
  hasLeases: true
})
