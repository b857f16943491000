/** The seeds that both forms of the gate run, by strategy. A change to what is drawn gives them other conditions. */

type Seeds = { readonly [subject: string]: ReadonlyArray<string> }

/** Each of these has found a bug. */
export const found: Seeds = {
  "3d tree": ["6", "5005"],
  "3e hubs": ["1010"],
  "5b leader": ["7103"],
  "5b sharded": ["8", "18", "5003", "9011", "9145"],
  "5c raft": ["13", "4026", "6012"],
  "6c raft": ["9128"],
  "append raft": ["10", "17", "8011"],
  "append-available leaderless": ["26"],
  "lin-kv raft": ["3", "29"],
  "pn-counter shared-totals": ["5028", "7104"]
}

/** With the others, these reach every limit and have every fault. */
export const reaching: Seeds = {
  "3e hub-jittered": ["7", "14"],
  "5b cas": ["8"],
  "5b leader": ["13"],
  "5b read-replicas": ["17"],
  "5c raft": ["18"],
  "5c replicated": ["12"],
  "6c total-order": ["15"],
  "append datomic": ["12"],
  "append raft": ["18"]
}
