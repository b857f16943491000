/** The settings that `it.cluster` and `it.simulate` give to a node's layer. */
import { Layer } from "effect"
import { earlySnapshots, NodeLimits } from "../../../src/services/shared/NodeLimits.ts"
import { Durability, type DurabilityLevel, durabilityLevels } from "../../../src/services/storage/Storage.ts"
import type { Nodes } from "../../run/Simulation.ts"

export interface Options {
  /** When the nodes acknowledge a write, as with `--durability`. With `synced`, they use their simulated disks. */
  readonly durability?: DurabilityLevel | undefined
}

/**
 * Gives a layer its `durability`, and limits with which a few dozen commands reach its snapshots. If a test measures
 * the cost of the nodes, they keep their real limits. Throws if `durability` is unknown, or is given for a program.
 */
export const apply = (nodes: Nodes, { durability }: Options, { measuresCost = false } = {}): Nodes => {
  if (durability !== undefined && !durabilityLevels.includes(durability)) {
    throw new TypeError(`durability is ${durability}, expected one of ${durabilityLevels.join(", ")}`)
  }
  if (typeof nodes !== "function" && !("program" in nodes)) {
    return Layer.provide(nodes, [
      durability === undefined ? Layer.empty : Layer.succeed(Durability, durability),
      measuresCost ? Layer.empty : Layer.succeed(NodeLimits, earlySnapshots)
    ])
  }
  if (durability !== undefined) {
    throw new TypeError("durability requires a layer: a program decides by itself how it uses its disk")
  }
  return nodes
}
