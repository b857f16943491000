/** Lets a test of `it.cluster` restart a node with another layer. */
import { Effect, Layer, type Types } from "effect"
import { Node } from "../../../src/services/Node.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import type { Nodes, SimulatedCluster, SimulatedNode } from "../../run/Simulation.ts"
import type { NodeFailed } from "../../world/hosts/NodeHost.ts"
import { isLayer } from "./NodeSettings.ts"

export interface ClusterNode extends SimulatedNode {
  /** Crashes the node if it runs, and restarts it with its disk and with this layer, which later restarts keep. */
  restartWith(layer: NodeLayer): Effect.Effect<void, NodeFailed>
}

export interface Cluster<Size extends number = number> extends Omit<SimulatedCluster<Size>, "nodes"> {
  /** The nodes `n0`, `n1`, … They are a tuple if `size` is a literal. */
  readonly nodes: Readonly<Types.TupleOf<Size, ClusterNode>>
}

interface Upgrades {
  /** Starts each node with its latest layer. */
  readonly behaviour: Nodes
  readonly extend: <Size extends number>(cluster: SimulatedCluster<Size>) => Cluster<Size>
}

/** Makes the upgrades of one run, whose nodes begin as `first`. */
export const make = (first: Nodes): Upgrades => {
  const layers = new Map<string, NodeLayer>()
  const upgradable = (node: SimulatedNode): ClusterNode => ({
    ...node,
    restartWith: Effect.fnUntraced(function* (layer) {
      if (!isLayer(first)) {
        return yield* Effect.die(new TypeError("restartWith requires a cluster that has started with a layer"))
      }
      yield* node.crash
      layers.set(node.id, layer)
      yield* node.restart
    })
  })
  return {
    behaviour: isLayer(first) ? Layer.unwrap(Effect.map(Node, ({ id }) => layers.get(id) ?? first)) : first,
    extend: <Size extends number>(cluster: SimulatedCluster<Size>) => {
      const nodes: ReadonlyArray<SimulatedNode> = cluster.nodes
      return { ...cluster, nodes: nodes.map(upgradable) as Types.TupleOf<Size, ClusterNode> }
    }
  }
}
