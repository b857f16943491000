/**
 * Topologies: line, grid, trees, total. Nodes receive their neighbours and may ignore them.
 *
 * After `maelstrom.workload.broadcast`.
 */
import type { NodeId } from "../../../src/protocol/NodeId.ts"

export interface Neighbours {
  readonly [node: string]: ReadonlyArray<NodeId>
}

type Arrangement = (nodes: ReadonlyArray<NodeId>) => Neighbours

/** The neighbours are the previous and the next node. A single node has no entry at all, as in Maelstrom. */
const line: Arrangement = (nodes) => (nodes.length < 2 ? {} : arrange(nodes, (index) => [index - 1, index + 1]))

/** The nodes fill the rows of a square. The neighbours are below, above, right and left. */
const grid: Arrangement = (nodes) => {
  const side = Math.ceil(Math.sqrt(nodes.length))
  return arrange(nodes, (index) => {
    const column = index % side
    const right = column + 1 < side ? [index + 1] : []
    const left = column > 0 ? [index - 1] : []
    return [index + side, index - side, ...right, ...left]
  })
}

/**
 * A tree filled level by level, with up to `branches` children for each node. The neighbours are the parent and the
 * children.
 */
const tree =
  (branches: number): Arrangement =>
  (nodes) =>
    arrange(nodes, (index) => [
      Math.floor((index - 1) / branches),
      ...Array.from({ length: branches }, (_, child) => index * branches + child + 1)
    ])

const total: Arrangement = (nodes) => arrange(nodes, (index) => [...nodes.keys()].filter((other) => other !== index))

export const topologies = { line, grid, tree: tree(2), tree2: tree(2), tree3: tree(3), tree4: tree(4), total } as const
export type Topology = keyof typeof topologies

/** Converts indexes of neighbours to nodes, leaving out indexes without a node. */
const arrange = (nodes: ReadonlyArray<NodeId>, neighbours: (index: number) => ReadonlyArray<number>): Neighbours =>
  Object.fromEntries(
    nodes.map((node, index) => [node, neighbours(index).flatMap((place) => nodes[place] ?? [])] as const)
  )
