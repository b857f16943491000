/** Draws the faults that go on until the load ends: which nodes are down, and which links are cut. */
import { Array, type Random } from "effect"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import * as Draw from "../../world/time/Draw.ts"
import type * as Profiles from "./Profiles.ts"

export interface Lasting {
  readonly kind: (typeof Profiles.lasting)[number]
  readonly from: number
  readonly down: ReadonlyArray<NodeId>
  readonly links: ReadonlyArray<Link>
}

/** One direction of a link between two nodes, or between a node and a store. */
type Link = readonly [src: string, dest: string]

/** `side` is the smaller part of a partition. It begins with the node that the fault strikes. */
export const draw = (
  kind: Lasting["kind"],
  nodes: ReadonlyArray<NodeId>,
  side: ReadonlyArray<NodeId>,
  random: Random.Random
): Omit<Lasting, "from"> => {
  const struck = side[0]!
  const others = Draw.shuffle(random, Array.difference(nodes, [struck]))
  const cutting = (links: ReadonlyArray<Link>) => ({ kind, down: [], links })
  switch (kind) {
    case "crashStop":
      return { kind, down: [struck], links: [] }
    case "lastingPartition":
      return cutting(between(side, Array.difference(nodes, side)))
    case "multiwayPartition": {
      const parts = Array.chunksOf([struck, ...others], Draw.pick(random, [1, 1, Math.ceil(nodes.length / 3)]))
      return cutting(parts.flatMap((part) => Array.cartesian(part, Array.difference(nodes, part))))
    }
    case "linkFailure":
      return cutting(between([struck], others.slice(0, 1)))
    case "asymmetricPartition": {
      const peers = others.slice(0, Draw.pick(random, [1, Infinity, Infinity]))
      return cutting(oneDirection([struck], peers, random))
    }
    case "storePartition":
      return cutting(
        oneDirection([struck, ...others.slice(0, Draw.integerBelow(random, others.length))], stores, random)
      )
  }
}

export const stores = ["lin-kv", "seq-kv", "lww-kv"]

type Servers = ReadonlyArray<string>

const between = (some: Servers, others: Servers): ReadonlyArray<Link> => [
  ...Array.cartesian(some, others),
  ...Array.cartesian(others, some)
]

const oneDirection = (some: Servers, others: Servers, random: Random.Random): ReadonlyArray<Link> =>
  Draw.chance(random, 0.5) ? Array.cartesian(some, others) : Array.cartesian(others, some)
