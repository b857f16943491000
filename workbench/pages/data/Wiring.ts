/** The servers in the picture of a cluster, and the links between them. */
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import { isClient } from "../../record/isClient.ts"
import type { PageData } from "./PageData.ts"

export interface Wiring {
  readonly nodes: ReadonlyArray<string>
  readonly stores: ReadonlyArray<string>
  readonly links: ReadonlyArray<Link>
}

export type Link = readonly [string, string]

/** The links on which servers sent messages in a run. Without such messages, the nodes form a grid. */
export const used = ({ messages: { dest, src }, nodeCount, parties }: PageData): Wiring => {
  const servers = parties.filter((name) => !isClient(name as NodeId))
  const pairs = new Set(
    src.map((from, index) => Math.min(from, dest[index]!) * parties.length + Math.max(from, dest[index]!))
  )
  const links = [...pairs]
    .toSorted((left, right) => left - right)
    .map((pair): Link => [parties[Math.floor(pair / parties.length)]!, parties[pair % parties.length]!])
    .filter(([one, other]) => one !== other && !isClient(other as NodeId))
  const nodes = servers.slice(0, nodeCount)
  return links.length === 0 ? grid(nodes) : { nodes, stores: servers.slice(nodeCount), links }
}

/** Maelstrom's default topology. */
export const grid = (nodes: ReadonlyArray<string>): Wiring => {
  const side = sideOf(nodes)
  const links = nodes.flatMap((name, index) =>
    [(index + 1) % side === 0 ? undefined : nodes[index + 1], nodes[index + side]]
      .filter((other) => other !== undefined)
      .map((other): Link => [name, other])
  )
  return { nodes, stores: [], links }
}

/** Links every node to all other nodes and to all stores. */
export const complete = (nodes: ReadonlyArray<string>, stores: ReadonlyArray<string>): Wiring => ({
  nodes,
  stores,
  links: nodes.flatMap((name, index) => [...nodes.slice(index + 1), ...stores].map((other): Link => [name, other]))
})

/** The number of nodes in a row of the grid. */
export const sideOf = (nodes: ReadonlyArray<string>): number => Math.max(Math.ceil(Math.sqrt(nodes.length)), 1)

/** Whether all links join neighbours of the grid. */
export const fitsGrid = ({ links, nodes }: Wiring): boolean => {
  const neighbours = new Set(grid(nodes).links.map(String))
  return links.every((link) => neighbours.has(String(link)))
}
