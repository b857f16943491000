/** Other authors' designs, for comparison with ours. Only `flood` and `jittered-batches` lose values in partitions. */
import type { Strategy } from "../../Challenge.ts"
import * as Guarantees from "../../Guarantees.ts"
import * as ackedFlood from "./ackedFlood.ts"
import * as ackedTree from "./ackedTree.ts"
import * as batchedTree from "./batchedTree.ts"
import * as flood from "./flood.ts"
import * as floodSync from "./floodSync.ts"
import * as jitteredBatches from "./jitteredBatches.ts"
import * as periodicSync from "./periodicSync.ts"
import * as primaryBackup from "./primaryBackup.ts"
import * as queues from "./queues.ts"
import * as vectorGossip from "./vectorGossip.ts"
import * as workerPool from "./workerPool.ts"

const overAnyLink: Guarantees.Guarantees = Guarantees.eventual(10, "any route")

const overFixedLinks = Guarantees.except(Guarantees.eventual(10, "every link"), {
  faults: ["crashStop"],
  waives: ["durability", "convergence"],
  consequence: "A value never arrives if its only route leads through that node."
})

const acknowledged = Guarantees.except(overFixedLinks, Guarantees.forgets("freshness", "durability", "convergence"))

const unrepaired = Guarantees.except(acknowledged, {
  faults: ["partition", "loss", "lastingPartition", "multiwayPartition", "linkFailure", "asymmetricPartition"],
  waives: ["freshness", "durability", "convergence"],
  consequence: "Values are lost."
})

const renumbering = Guarantees.except(overAnyLink, {
  faults: ["restart"],
  waives: ["freshness", "durability", "convergence"],
  consequence: "The node numbers its values from 0 again, so the others ignore them."
})

const keepsAsking = Guarantees.except(renumbering, {
  faults: ["crashStop"],
  waives: ["durability", "convergence"],
  consequence: "The nodes keep asking the silent node, and in a small cluster no other."
})

const design = (layer: Strategy["layer"], guarantees: Guarantees.Guarantees, summary: string): Strategy => ({
  summary,
  layer,
  ...guarantees,
  keepsFlaws: true
})

export const ofOtherAuthors = {
  flood: design(flood.layer, unrepaired, "every new value to all neighbours of Maelstrom's topology, nothing repaired"),
  "acked-flood": design(ackedFlood.layer, acknowledged, "flood, with every message repeated until it is acknowledged"),
  "flood-sync": design(floodSync.layer, overFixedLinks, "flood, and all values to all neighbours every second"),
  "worker-pool": design(
    workerPool.layer,
    acknowledged,
    "along Maelstrom's topology by a pool of workers, queued again if there is no reply in 100 ms"
  ),
  "jittered-batches": design(
    jitteredBatches.layer,
    unrepaired,
    "new values to all neighbours, each node by its own timer of 250 to 750 ms, nothing repaired"
  ),
  "acked-tree": design(
    ackedTree.layer,
    acknowledged,
    "along a tree of four branches, every message repeated until it is acknowledged"
  ),
  "batched-tree": design(
    batchedTree.layer,
    acknowledged,
    "a second's values in one message along a tree of four branches, repeated until it is acknowledged"
  ),
  queues: design(
    queues.layer(),
    acknowledged,
    "along Maelstrom's topology, with a queue for each neighbour, sent every 150 ms until it is acknowledged"
  ),
  "queues-5": design(queues.layer(5), acknowledged, "queues that are also sent as soon as they hold five values"),
  "periodic-sync": design(
    periodicSync.layer(periodicSync.toAll),
    overAnyLink,
    "all values to all nodes every half a second"
  ),
  "periodic-sync-few": design(
    periodicSync.layer(periodicSync.toFew),
    overAnyLink,
    "all values to log n random nodes every half a second"
  ),
  "primary-backup": design(
    primaryBackup.layer({ repeat: "all", sync: periodicSync.toAll }),
    overAnyLink,
    "every value straight to every node, forwarded again by a random one, and a full sync every three seconds"
  ),
  "primary-backup-few": design(
    primaryBackup.layer({ repeat: "all", sync: periodicSync.toFew }),
    overAnyLink,
    "primary-backup, with its full sync to log n random nodes"
  ),
  "primary-backup-asks": design(
    primaryBackup.layer({ repeat: "missing", sync: periodicSync.toAll }),
    overAnyLink,
    "primary-backup, but the random node asks three others first what they lack"
  ),
  "vector-gossip": design(
    vectorGossip.layer("random"),
    renumbering,
    "a vector clock to half of the nodes every 400 ms, answered by what it lacks"
  ),
  "vector-gossip-silent": design(
    vectorGossip.layer("silent"),
    { ...keepsAsking, readAge: overFixedLinks.readAge },
    "a vector clock to the half of the nodes that has been silent for longest, answered by what it lacks"
  )
}
