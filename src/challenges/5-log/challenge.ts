/**
 * Challenges 5a to 5c: append-only logs like Kafka's, on one node, on several nodes over a store, and with as few
 * messages as possible.
 */
import { Layer } from "effect"
import { Durability, LinKv, SeqKv } from "../../services/index.ts"
import type { Challenge } from "../Challenge.ts"
import { official } from "../Official.ts"
import * as cas from "./published/cas.ts"
import * as leaderless from "./leaderless.ts"
import * as leader from "./published/leader.ts"
import * as primary from "./published/primary.ts"
import * as raft from "./further/raft.ts"
import * as readReplicas from "./published/readReplicas.ts"
import * as replicated from "./further/replicated.ts"
import * as simple from "./simple.ts"
import * as inMemory from "./inMemory.ts"
import * as sharded from "./sharded.ts"

/** 5a: one node. */
export const challenge5a: Challenge = {
  id: "5a",
  title: "Single-node log",
  ...official["5a"],
  strategies: { "in-memory": { summary: "keeps records in memory", layer: inMemory.layer } }
}

/** 5b: two nodes over `lin-kv`. */
export const challenge5b: Challenge = {
  id: "5b",
  title: "Multi-node log",
  ...official["5b"],
  strategies: {
    sharded: {
      summary: "each log has an owner, by rendezvous hashing, which stores segments in lin-kv",
      layer: sharded.layer,
      survivesCrash: true
    },
    simple: {
      summary: "the first node keeps all logs in memory, the others forward requests to it",
      layer: simple.layer,
      ignoresDurability: true
    },
    "read-replicas": {
      summary: "the first node makes all changes, and every node reads from its copy, which may be stale",
      layer: readReplicas.layer,
      ignoresDurability: true
    },
    leader: {
      summary: "the first node owns all logs and stores segments in lin-kv",
      layer: leader.layer,
      survivesCrash: true
    },
    cas: {
      summary: "logs have no owner; nodes write segments to lin-kv by compare-and-set",
      layer: cas.layer,
      survivesCrash: true
    },
    primary: {
      summary: "the first node writes all logs to lin-kv, every node reads them there",
      layer: primary.layer(LinKv),
      survivesCrash: true,
      isPublished: true
    }
  }
}

/** 5c: the same, judged by efficiency. */
export const challenge5c: Challenge = {
  id: "5c",
  title: "Efficient log",
  ...official["5c"],
  strategies: {
    leaderless: {
      summary: "logs have no owner; nodes derive offsets from Lamport clocks and replicate in batches",
      layer: leaderless.layer
    },
    replicated: {
      summary: "each log has an owner, which acknowledges at once and replicates in batches",
      layer: replicated.layer
    },
    raft: { summary: "one log of records for all keys, by Raft", layer: raft.layer },
    "primary-seq": {
      summary: "5b's primary, with committed offsets in seq-kv",
      layer: primary.layer(SeqKv),
      survivesCrash: true,
      isPublished: true
    }
  },
  formerStrategies: {
    durable: {
      summary: "acknowledges once a second node has the records",
      replacement: "--strategy replicated --durability replicated",
      layer: Layer.provide(replicated.layer, Layer.succeed(Durability, "replicated")),
      ignoresDurability: true
    }
  }
}
