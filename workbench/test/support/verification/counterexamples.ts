/** The runs that show why each exception is needed. Each run fails a check that an exception waives. */
import type { Fault } from "../../../../src/challenges/Guarantees.ts"
import type { Profile, Shape } from "../../../verification/swarm/Profiles.ts"

const run = (name: string, seed: number, shape: Shape, level: Profile["level"], ...faults: ReadonlyArray<Fault>) => ({
  name,
  seed,
  profile: { shape, level, faults }
})

export const counterexamples = [
  run("2 simple", 28, "returning", "memory", "restart", "clockSkew"),
  run("append datomic", 1, "contended", "memory"),
  run("3b flood", 1, "steady", "memory", "crashStop"),
  run("3b flood", 1, "steady", "memory", "restart"),
  run("3b flood", 1, "steady", "memory", "partition"),
  run("3b flood", 1, "steady", "memory", "loss"),
  run("3b flood", 1, "steady", "memory", "lastingPartition"),
  run("3b flood", 1, "steady", "memory", "multiwayPartition"),
  run("3b flood", 1, "steady", "memory", "linkFailure"),
  run("3b flood", 1, "steady", "memory", "asymmetricPartition"),
  run("3c replicated", 1, "steady", "replicated", "restart", "overlappingRestarts"),
  run("3e vector-gossip", 1, "steady", "memory", "restart"),
  run("3e vector-gossip-silent", 1, "steady", "memory", "crashStop"),
  run("4 simple", 3, "returning", "memory", "restart"),
  run("4 simple", 1, "steady", "memory", "restart"),
  run("4 simple", 4, "steady", "memory", "reorder"),
  run("4 shared-cas", 2, "steady", "memory", "reorder"),
  run("4 shared-totals", 123, "trickle", "memory", "crashStop"),
  run("4 shared-totals", 123, "trickle", "memory", "crashStop", "staleRead"),
  run("4 shared-cas", 1, "steady", "memory", "staleRead"),
  run("4 shared-cas", 7, "returning", "memory", "partition"),
  run("4 shared-cas", 1, "returning", "memory", "loss"),
  run("4 shared-cas", 1, "returning", "memory", "duplicate"),
  run("4 shared-cas", 1017, "steady", "memory", "pause"),
  run("4 shared-cas", 22, "returning", "memory", "restart"),
  run("4 shared-cas", 10, "returning", "memory", "storeStall"),
  run("4 shared-cas", 32, "returning", "memory", "lastingPartition"),
  run("4 shared-cas", 54, "returning", "memory", "multiwayPartition"),
  run("4 shared-cas", 49, "returning", "memory", "linkFailure"),
  run("4 shared-cas", 1, "returning", "memory", "asymmetricPartition"),
  run("4 shared-cas", 3, "returning", "memory", "storePartition"),
  run("4 shared-cas", 10, "bursts", "memory", "lastingPartition"),
  run("4 shared-cas", 1, "bursts", "memory", "multiwayPartition"),
  run("4 shared-cas", 10, "bursts", "memory", "linkFailure"),
  run("4 shared-cas", 1, "bursts", "memory", "asymmetricPartition"),
  run("4 shared-cas", 1, "bursts", "memory", "crashStop"),
  run("4 shared-cas", 5, "returning", "memory", "storePartition"),
  run("4 shared-cas", 444, "steady", "memory", "partition"),
  run("4 shared-cas", 1005, "steady", "memory", "pause"),
  run("4 shared-cas", 150, "steady", "memory", "restart"),
  run("pn-counter shared-cas", 606, "bursts", "memory", "crashStop"),
  run("pn-counter shared-cas", 623, "bursts", "memory", "staleRead"),
  run("5b sharded", 1, "contended", "memory", "multiwayPartition"),
  run("5b simple", 1, "returning", "memory", "restart"),
  run("5b read-replicas", 1, "returning", "memory", "restart"),
  run("5b read-replicas", 16, "steady", "memory", "crashStop"),
  run("5b simple", 2, "steady", "memory", "duplicate"),
  run("5c leaderless", 1, "steady", "memory", "crashStop"),
  run("5c leaderless", 5, "returning", "memory", "restart", "overlappingRestarts"),
  run("5c leaderless", 24, "returning", "memory", "restart", "overlappingRestarts"),
  run("5c leaderless", 37, "returning", "memory", "restart", "clockSkew"),
  run("5c leaderless", 107_019, "steady", "memory", "restart", "clockSkew", "partition"),
  run("5c leaderless", 159_589, "steady", "memory", "restart", "clockSkew", "partition", "lastingPartition"),
  run("append raft", 19, "idle", "memory", "restart", "clockSkew", "partition"),
  run("append raft", 22, "returning", "memory", "restart", "clockSkew", "partition"),
  run("5c raft", 9, "returning", "memory", "restart"),
  run("5c raft", 1, "steady", "memory", "restart", "overlappingRestarts", "loss"),
  run("5c raft", 2, "steady", "memory", "restart", "overlappingRestarts", "loss"),
  run("6c raft", 3, "returning", "memory", "restart", "overlappingRestarts"),
  run("5c primary-seq", 7, "steady", "memory", "staleRead"),
  run("6c replicated", 1, "returning", "memory", "restart"),
  run("6c replicated", 6, "steady", "replicated", "restart", "overlappingRestarts"),
  run("6c replicated", 5, "idle", "memory", "restart", "clockSkew"),
  run("6c replicated", 276, "steady", "memory", "restart", "clockSkew", "partition"),
  run("6c simple", 1, "steady", "memory", "restart"),
  run("6c simple", 80, "idle", "memory", "restart", "reorder"),
  run("6c simple", 9, "steady", "memory", "crashStop", "partition"),
  run("6c simple", 44, "steady", "memory", "crashStop", "loss"),
  run("6c simple", 2, "steady", "memory", "crashStop", "lastingPartition"),
  run("6c simple", 11, "steady", "memory", "crashStop", "multiwayPartition"),
  run("6c simple", 12, "steady", "memory", "crashStop", "linkFailure"),
  run("6c simple", 6, "steady", "memory", "crashStop", "asymmetricPartition"),
  run("append single", 1, "returning", "memory", "restart"),
  run("append single", 1, "steady", "memory", "duplicate"),
  run("lin-kv proxy", 43, "bursts", "memory", "duplicate")
]

const operation = (seconds: number, client: number, f: string, ...value: ReadonlyArray<unknown>) => ({
  time: Math.round(seconds * 1e9),
  client,
  f,
  value
})

/** Runs at the level `memory` whose timing the swarm test does not draw. The anomaly `finds` breaks the check. */
export const scripted = [
  {
    name: "5c replicated",
    faults: ["restart", "duplicate"],
    check: "uniqueness",
    finds: "duplicate",
    flags: { interventions: "repeat n1 n0 forward_send 1 2000, 0.51 crash n0, 0.6 restart n0" },
    operations: [
      operation(0.1, 0, "assign", "0"),
      operation(0.5, 1, "send", ["send", "0", 1]),
      operation(0.505, 0, "poll", ["poll"]),
      operation(4, 0, "poll", ["poll"])
    ]
  },
  {
    name: "6c simple",
    faults: ["restart", "reorder"],
    check: "isolation",
    finds: "observed-transaction-vanishes",
    flags: {
      "node-count": "3",
      "consistency-models": "read-atomic",
      interventions: "delay n0 n2 merge 1 3000, 0.7 crash n0, 0.8 restart n0"
    },
    operations: [
      operation(0.1, 0, "txn", ["w", 1, 1], ["w", 2, 1]),
      operation(1, 0, "txn", ["w", 1, 2], ["w", 3, 2]),
      operation(4, 1, "txn", ["r", 3, null], ["r", 1, null]),
      operation(4, 2, "txn", ["r", 2, null], ["r", 1, null])
    ]
  }
] as const
