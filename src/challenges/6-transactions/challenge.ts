/**
 * Challenges 6a to 6c: transactions over registers, on one node, and on several nodes that stay available during
 * partitions.
 */
import type { Challenge } from "../Challenge.ts"
import { official } from "../Official.ts"
import { abortable } from "./AbortRate.ts"
import * as raft from "./further/raft.ts"
import * as replicated from "./replicated.ts"
import * as simple from "./simple.ts"
import * as totalOrder from "./further/totalOrder.ts"
import * as unreplicated from "./unreplicated.ts"

/** 6a: one node. */
export const challenge6a: Challenge = {
  id: "6a",
  title: "Single-node transactions",
  ...official["6a"],
  strategies: { local: { summary: "one after another, each in one step", layer: unreplicated.layer } }
}

const strategies: Challenge["strategies"] = {
  replicated: {
    summary: "on each node's copy at once, replicated in causal order, last writer wins",
    layer: replicated.layer,
    consistencyModels: ["causal", "causal-cerone"]
  },
  simple: {
    summary: "on each node's copy at once, sent to the others until they acknowledge it, last writer wins",
    layer: abortable(simple.layer),
    consistencyModels: ["read-atomic"],
    ignoresDurability: true
  },
  "total-order": {
    summary: "strictly serializable through one value in lin-kv, by compare-and-set",
    layer: totalOrder.layer,
    consistencyModels: ["strict-serializable"],
    survivesCrash: true
  },
  raft: {
    summary: "strictly serializable, as commands of one log by Raft",
    layer: raft.layer,
    consistencyModels: ["strict-serializable"]
  },
  "no-replication": {
    summary: "on each node's copy, without replication: valid, but useless",
    layer: unreplicated.layer
  }
}

/** 6b: two nodes, read uncommitted, totally available during partitions. */
export const challenge6b: Challenge = {
  id: "6b",
  title: "Totally available, read-uncommitted transactions",
  ...official["6b"],
  strategies
}

/** 6c: the same, read committed. */
export const challenge6c: Challenge = {
  id: "6c",
  title: "Totally available, read-committed transactions",
  ...official["6c"],
  strategies
}
