/**
 * Challenges 3a to 3e: broadcast on one node, on several, during partitions, and as cheaply as possible.
 *
 * 3d and 3e have the same network, 25 nodes with 100 ms a hop. 3d asks for low latency, 3e for few messages. Our
 * strategies for them differ only in topology and flush.
 */
import { Record, Struct } from "effect"
import * as Flush from "../../services/replication/Flush.ts"
import * as Topology from "../../services/replication/Topology.ts"
import type { Challenge, Strategy } from "../Challenge.ts"
import { official } from "../Official.ts"
import * as Broadcast from "./Broadcast.ts"
import * as AckedTree from "./published/ackedTree.ts"
import * as BatchedTree from "./published/batchedTree.ts"
import * as Flood from "./published/flood.ts"
import * as PeriodicSync from "./published/periodicSync.ts"
import * as PrimaryBackup from "./published/primaryBackup.ts"
import * as Queues from "./published/queues.ts"
import * as VectorGossip from "./published/vectorGossip.ts"
import * as simple from "./simple.ts"

/** 3a: a single node, which only stores values. */
export const challenge3a: Challenge = {
  id: "3a",
  title: "Single-node broadcast",
  ...official["3a"],
  strategies: { "single-node": { summary: "remembers every value", layer: Broadcast.singleNode } }
}

const replicated: Strategy = {
  summary: "along Maelstrom's topology at once, repaired by anti-entropy",
  layer: Broadcast.layer({ topology: "given", flush: Flush.immediately })
}

const acknowledged: Strategy = {
  summary: "every value straight to every node, twice a second until it is acknowledged",
  layer: simple.layer,
  ignoresDurability: true
}

/** Published designs, for comparison with ours. Only `flood` loses values in partitions. */
const published = Record.map(
  {
    flood: {
      summary: "every new value to all neighbours of Maelstrom's topology, nothing repaired",
      layer: Flood.layer
    },
    "acked-tree": {
      summary: "along a tree of four branches, every message repeated until it is acknowledged",
      layer: AckedTree.layer
    },
    "batched-tree": {
      summary: "a second's values in one message along a tree of four branches, repeated until it is acknowledged",
      layer: BatchedTree.layer
    },
    queues: {
      summary:
        "along Maelstrom's topology, with a queue for each neighbour, sent every 150 ms until it is acknowledged",
      layer: Queues.layer()
    },
    "queues-5": { summary: "queues that are also sent as soon as they hold five values", layer: Queues.layer(5) },
    "periodic-sync": {
      summary: "all values to all nodes every half a second",
      layer: PeriodicSync.layer(PeriodicSync.toAll)
    },
    "periodic-sync-few": {
      summary: "all values to log n random nodes every half a second",
      layer: PeriodicSync.layer(PeriodicSync.toFew)
    },
    "primary-backup": {
      summary: "every value straight to every node, repeated by a random one, and a full sync every six seconds",
      layer: PrimaryBackup.layer({ repeat: "all", sync: PeriodicSync.toAll })
    },
    "primary-backup-few": {
      summary: "primary-backup, with its full sync to log n random nodes",
      layer: PrimaryBackup.layer({ repeat: "all", sync: PeriodicSync.toFew })
    },
    "primary-backup-asks": {
      summary: "primary-backup, but the random node asks three others first what they lack",
      layer: PrimaryBackup.layer({ repeat: "missing", sync: PeriodicSync.toAll })
    },
    "vector-gossip": {
      summary: "a vector clock to half of the nodes every 400 ms, answered by what it lacks",
      layer: VectorGossip.layer("random")
    },
    "vector-gossip-silent": {
      summary: "a vector clock to the half of the nodes that has been silent for longest, answered by what it lacks",
      layer: VectorGossip.layer("silent")
    }
  } satisfies Challenge["strategies"],
  (strategy): Strategy => ({ ...strategy, ignoresDurability: true, isPublished: true })
)

/** 3b: five nodes on a reliable network. */
export const challenge3b: Challenge = {
  id: "3b",
  title: "Multi-node broadcast",
  ...official["3b"],
  strategies: { replicated, simple: acknowledged, ...published }
}

/** 3c: 3b with partitions. */
export const challenge3c: Challenge = {
  id: "3c",
  title: "Fault-tolerant broadcast",
  ...official["3c"],
  strategies: { replicated, simple: acknowledged, ...Struct.omit(published, ["flood"]) }
}

/** 3d: 25 nodes with 100 ms a hop. Below 30 messages per operation and 400 ms in the median. */
export const challenge3d: Challenge = {
  id: "3d",
  title: "Efficient broadcast, part 1",
  ...official["3d"],
  strategies: {
    direct: {
      summary: "every value straight to every node, at once",
      layer: Broadcast.layer({ topology: Topology.direct, flush: Flush.immediately })
    },
    tree: {
      summary: "every value along a tree of four branches, at once",
      layer: Broadcast.layer({ topology: Topology.tree(4), flush: Flush.immediately })
    },
    ...Struct.pick(published, ["acked-tree", "primary-backup", "primary-backup-few", "primary-backup-asks"])
  }
}

/** `hub-<ms>`: a shorter period costs more messages, a longer period adds latency. */
const hub = (millis: number): Strategy => ({
  summary: `through a hub, on a time grid of ${millis} ms`,
  layer: Broadcast.layer({ topology: Topology.star, flush: Flush.onGrid(millis) }),
  parameter: { set: hub, samples: [100, 200, 240, 350, 450, 500, 700, 850, 1000, 1200, 1400, 1600] }
})

/** 3e: the same network. Below 20 messages per operation and 1 s in the median. */
export const challenge3e: Challenge = {
  id: "3e",
  title: "Efficient broadcast, part 2",
  ...official["3e"],
  strategies: {
    // Fewer messages than every published result, and a lower median latency than every design that batches.
    "hub-300": hub(300),
    "hub-jittered": {
      summary: "through a hub, each node about twice a second by its own timer",
      layer: Broadcast.layer({ topology: Topology.star, flush: Flush.jittered("500 millis") })
    },
    hubs: {
      summary: "through a hub on a time grid of 300 ms, which sends to √n nodes, and each of these to √n others",
      layer: Broadcast.layer({ topology: Topology.hubs, flush: Flush.onGrid("300 millis") })
    },
    ...Struct.omit(published, ["flood", "acked-tree", "primary-backup", "primary-backup-few", "primary-backup-asks"])
  }
}
