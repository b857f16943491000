import { UniqueIds } from "glomers/protocol"
import { it } from "glomers/vitest"
import { layer } from "./node.ts"

/** Sends one request to a node on its own. */
it.cluster("answers", layer, { size: 1 }, ({ nodes: [node] }) => node.call(UniqueIds.generate, {}))

/** Runs the challenge in simulated time: it takes a moment, and a failure can be repeated by its seed. */
it.simulate("solves the challenge", layer, {
  workload: "unique-ids",
  nodeCount: 3,
  nemesis: ["partition"],
  seeds: 5
})
