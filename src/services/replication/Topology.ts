/** Topologies that new items are pushed along: direct, star, tree, ring, or neighbours that are given. */
import type { NodeId } from "../../protocol/NodeId.ts"

/** The role of a node in a topology. */
export interface Role {
  /** The nodes to which it pushes new items. */
  readonly targets: ReadonlyArray<NodeId>
  /** Whether it also pushes the items that it receives from others. */
  readonly relays: boolean
  /**
   * Whether all targets receive the items of `origin` directly from that node. These items are then relayed to a few
   * targets only, in case they were lost.
   */
  readonly isRedundant?: (origin: NodeId) => boolean
  /**
   * Whether other nodes receive its items only through its targets, as from a leaf of a star. A target that does not
   * confirm items is then suspected (`Cluster.isSuspected`), and the topology can choose another target.
   */
  readonly replaceable: boolean
  /**
   * The number of targets that it sends new items to. Each of them forwards the message to an equal share of the other
   * targets. By default, every target is sent the items that it lacks.
   */
  readonly branches?: number
}

/** The cluster, as seen by one of its nodes. */
export interface Cluster {
  readonly self: NodeId
  /** All nodes, in the same order at every node. */
  readonly nodeIds: ReadonlyArray<NodeId>
  /** Whether a node is suspected to be out of reach. */
  isSuspected(node: NodeId): boolean
}

/** Gives every node its role. It is called for each push, so roles can change. */
export type Topology = (cluster: Cluster) => Role

/** Every node sends its own items to all others: one hop, n − 1 messages per item. */
export const direct: Topology = ({ nodeIds, self }) => ({
  targets: nodeIds.filter((id) => id !== self),
  relays: false,
  replaceable: false
})

/**
 * All nodes send to the hub, and the hub sends to all nodes: two hops, and batches with items of many nodes. The hub is
 * the first node that is not suspected, so another node takes its place if it cannot be reached.
 *
 * The nodes do not agree on the hub. A leaf that suspects the hub sends its items to the next node. That node relays
 * them to the old hub, as leaves relay too, suspects it as well, and becomes the hub.
 */
export const star: Topology = ({ isSuspected, nodeIds, self }) => {
  const hub = nodeIds.find((id) => id === self || !isSuspected(id))!
  return hub === self
    ? { targets: nodeIds.filter((id) => id !== self), relays: true, replaceable: false }
    : { targets: [hub], relays: true, replaceable: true }
}

/**
 * Direct in clusters of up to five nodes, a star in larger clusters. If all n nodes have new items, they send n²
 * messages directly, but only 2n through a hub.
 */
export const directOrStar: Topology = (cluster) => (cluster.nodeIds.length > 5 ? star : direct)(cluster)

/**
 * A star for thousands of nodes. The hub sends to √n nodes, and each of them forwards the message to √n others: three
 * hops, and as many messages in total. The forwarding nodes are chosen anew for each message, so all nodes but the hub
 * share the work, and none of them is indispensable.
 */
export const hubs: Topology = (cluster) => {
  const role = star(cluster)
  return role.replaceable ? role : { ...role, branches: Math.ceil(Math.sqrt(role.targets.length)) }
}

/** Nodes form a tree in which each has up to `branches` children. New items are sent along all edges. */
export const tree =
  (branches: number): Topology =>
  ({ nodeIds, self }) => {
    // The tree is laid out like a heap in an array: the parent of i is at ⌊(i − 1) / b⌋, its children are from b·i + 1
    // on. It is complete, so as flat as possible, and the same at all nodes, as all have the same list.
    const index = nodeIds.indexOf(self)
    const parent = index === 0 ? [] : [nodeIds[Math.floor((index - 1) / branches)]!]
    const children = nodeIds.slice(branches * index + 1, branches * (index + 1) + 1)
    return flood([...parent, ...children])
  }

/** Each node sends to its two neighbours in a circle. */
export const ring: Topology = ({ nodeIds, self }) => {
  const { length } = nodeIds
  const index = nodeIds.indexOf(self)
  const around = [nodeIds[(index + 1) % length]!, nodeIds[(index + length - 1) % length]!]
  return flood([...new Set(around)].filter((id) => id !== self))
}

/** The neighbours that `get` returns for each push, such as those of Maelstrom's `topology` message. */
export const neighbours =
  (get: () => Neighbourhood): Topology =>
  () => {
    const { covering, targets } = get()
    return { ...flood(targets), isRedundant: (origin) => covering?.has(origin) === true }
  }

/** A node's neighbours, and the subset of them that are adjacent to all its other neighbours. */
export interface Neighbourhood {
  readonly targets: ReadonlyArray<NodeId>
  readonly covering?: ReadonlySet<NodeId>
}

/** The neighbourhood of a node in a graph, which names the neighbours of each node. */
export const neighbourhood = (
  graph: { readonly [node: NodeId]: ReadonlyArray<NodeId> },
  self: NodeId
): Neighbourhood => {
  // A node may be called `toString`, which every object has.
  const neighboursOf = (node: NodeId) => (Object.hasOwn(graph, node) ? graph[node] : undefined)
  const targets = neighboursOf(self) ?? []
  const own = new Set(targets)
  const isCovering = (node: NodeId) =>
    neighboursOf(node)?.filter((theirs) => own.has(theirs)).length === targets.length - 1
  return { targets, covering: new Set(targets.filter(isCovering)) }
}

const flood = (targets: ReadonlyArray<NodeId>): Role => ({ targets, relays: true, replaceable: false })
