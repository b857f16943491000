/** The transactional lists of Maelstrom's guide, which builds them like Datomic. */
import type { Challenge } from "../Challenge.ts"
import * as Guarantees from "../Guarantees.ts"
import * as datomic from "./datomic.ts"
import * as leaderless from "./leaderless.ts"
import * as raft from "./raft.ts"
import * as single from "./single.ts"

/** With the flags of the guide, on three nodes: https://github.com/jepsen-io/maelstrom/tree/main/doc/05-datomic. */
export const append: Challenge = {
  id: "append",
  title: "Strictly serializable lists",
  workload: "txn-list-append",
  flags: { nodeCount: 3, concurrency: "10n", rate: 100, timeLimit: 30 },
  strategies: {
    raft: {
      summary: "commands of one log by Raft, which all nodes run in the same order",
      layer: raft.layer,
      ...Guarantees.raft
    },
    datomic: {
      summary: "a tree of immutable nodes in lww-kv, and its root in lin-kv by compare-and-set",
      layer: datomic.layer,
      ...Guarantees.racing
    },
    single: {
      summary: "one after another on the first node, to which others pass them on",
      layer: single.layer,
      ...Guarantees.local,
      ...Guarantees.upToDate("the first node"),
      exceptions: [
        { ...Guarantees.forgets("monotonicReads"), onlyAt: ["memory"] },
        Guarantees.appliesTwice("uniqueness", "consistency")
      ]
    }
  }
}

/** The same lists with total availability: a node may not wait for another. The counterpart of 6c for lists. */
export const availableAppend: Challenge = {
  id: "append-available",
  title: "Totally available lists",
  workload: "txn-list-append",
  flags: { ...append.flags, nemesis: "partition", availability: "total", consistencyModels: "read-committed" },
  strategies: {
    leaderless: {
      summary:
        "on each node's replica, ordered without a leader; an append is visible once all nodes have confirmed it",
      layer: leaderless.layer,
      ...Guarantees.leaderless("write")
    }
  }
}
