import { UniqueIds } from "glomers/protocol"
import { it } from "glomers/vitest"
import { layer } from "./node.ts"

/** Sends one request to a node on its own. */
it.cluster("answers", layer, { size: 1 }, ({ nodes: [node] }) => node.call(UniqueIds.generate, {}))

/** Runs the challenge with its official flags, in simulated time. A failure can be repeated by its seed. */
it.simulate("solves the challenge", layer, {
  workload: "unique-ids",
  nodeCount: 3,
  rate: 1000,
  timeLimit: "30 seconds",
  // The challenge has no latency, but a simulated message would then take no time, which hides races.
  latency: "1 millis",
  nemesis: ["partition"],
  availability: "total",
  // A run with this load takes seconds, so the test has only the seed that `glomers test` uses.
  seeds: [5],
  timeout: 600_000
})
