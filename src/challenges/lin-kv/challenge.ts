/** The linearizable key-value store of Maelstrom's guide, which builds it over Raft. */
import type { Challenge } from "../Challenge.ts"
import * as Guarantees from "../Guarantees.ts"
import * as leases from "./leases.ts"
import * as proxy from "./proxy.ts"
import * as raft from "./raft.ts"

/**
 * With the flags at the end of the guide:
 * https://github.com/jepsen-io/maelstrom/blob/main/doc/06-raft/04-committing.md.
 */
export const linKv: Challenge = {
  id: "lin-kv",
  title: "Linearizable key-value store",
  workload: "lin-kv",
  flags: { nodeCount: 3, concurrency: "4n", rate: 30, timeLimit: 60, nemesis: "partition", nemesisInterval: 10 },
  strategies: {
    raft: {
      summary: "one log of writes by Raft; reads from a node's own replica, once the leader says how new it has to be",
      layer: raft.layer({ hasLeases: false }),
      ...Guarantees.raft
    },
    leases: {
      summary: "the same, where a leader trusts for a while that it still is the leader",
      layer: leases.layer,
      ...Guarantees.raft
    },
    proxy: {
      summary: "passes every request on to lin-kv",
      layer: proxy.layer,
      ...Guarantees.except(Guarantees.stored, Guarantees.appliesTwice("consistency"))
    }
  }
}
