/** When a node can count on its declared needs. A guarantee holds during all faults that leave those needs alone. */
import { Function } from "effect"
import { rendezvous } from "../../../src/challenges/5-log/Ownership.ts"
import type { Needs } from "../../../src/challenges/Guarantees.ts"
import type { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Conditions } from "./Conditions.ts"
import { type Lasting, stores } from "./Lasting.ts"

/** A node with the needs of one of its requests. */
export interface Claim {
  readonly node: NodeId
  readonly needs: Needs
  /** The node that the needs name, see {@link nodeInCharge}. */
  readonly inCharge: NodeId
  /** The other end of a direct link or a route. */
  readonly partner?: NodeId
}

/** The first node or the owner of a log, if the needs name such a node. Otherwise the node serves a request itself. */
export const nodeInCharge = ({ nodes }: Conditions, needs: Needs, node: NodeId, log: string | undefined): NodeId => {
  if (needs.includes("the first node")) {
    return nodes[0]!
  }
  return needs.includes("the log's owner") && log !== undefined ? rendezvous(nodes)(log) : node
}

/**
 * The time at which the trouble ends that has struck a node or its needs by `now`. It is `-Infinity` if none has, and
 * `Infinity` if a need stays out of reach.
 */
export const disturbedUntil = (conditions: Conditions, claim: Claim, now: number): number => {
  const { bursts, load, trouble } = conditions
  const { fullDisks, interventions, lasting, messages, stalls } = trouble
  const { inCharge, needs, node } = claim
  const network = networksOf(conditions)[lasting.filter(({ from }) => from <= now).length]!
  if (!meets(network, claim)) {
    return Infinity
  }
  const isOwn = (need: Needs[number]) => inCharge === node && (need === "the first node" || need === "the log's owner")
  const needsNodes = needs.some((need) => need !== "the store" && !isOwn(need))
  const needsStore = needs.includes("the store")
  const beginnings = [
    ...bursts.map(({ seconds }) => seconds),
    ...interventions
      .filter(({ nodes, what }) => (ofMachine.has(what) && nodes.includes(node)) || (needsNodes && ofCluster.has(what)))
      .map(({ seconds }) => seconds),
    ...fullDisks.filter((disk) => needsNodes || disk.node === node).map(({ from }) => from),
    ...((needsNodes || needsStore) && messages.loss + messages.reorder > 0 ? [0] : []),
    ...(needsStore ? stalls.map(({ from }) => from) : []),
    // The remaining nodes may have to find another leader or hub.
    ...(needsNodes ? lasting.map(({ from }) => from) : [])
  ]
  return beginnings.some((seconds) => seconds <= now) ? load.seconds : -Infinity
}

const ofMachine: ReadonlySet<string> = new Set(["pause", "crash", "fail-disk", "hang-disk"])
const ofCluster: ReadonlySet<string> = new Set([...ofMachine, "cut", "drop"])

/** Whether a node is up and reaches its needs, while these nodes are down and these links are cut. */
export const meetsNeeds = (nodes: ReadonlyArray<NodeId>, faults: Outages): ((claim: Claim) => boolean) => {
  const network = networkUnder(nodes, faults)
  return (claim) => meets(network, claim)
}

type Outages = ReadonlyArray<Pick<Lasting, "down" | "links">>

const meets = (network: Network, claim: Claim): boolean =>
  network.isUp(claim.node) && claim.needs.every((need) => isMet(network, need, claim))

const isMet = (network: Network, need: Needs[number], { inCharge, node, partner = node }: Claim): boolean => {
  const { hasMajority, nodes, reached } = network
  const own = reached(node)
  switch (need) {
    case "the store":
      return [node, inCharge].every(network.reachesStores)
    case "a peer":
      return own.size > 1 || nodes.length === 1
    case "a third of the nodes":
      return 3 * own.size >= nodes.length
    case "a majority":
      return hasMajority(node)
    case "every node":
      return own.size === nodes.length
    case "every link":
      return nodes.every((one) => reached(one).size === nodes.length)
    case "the first node":
    case "the log's owner":
      return own.has(inCharge)
    // Any node that reaches a majority may be the leader. One of them is sure to be elected only if they are a majority
    // among themselves, because the other nodes may have longer logs.
    case "a majority's leader": {
      const candidates = nodes.filter(hasMajority)
      const canWin = (one: NodeId) => 2 * candidates.filter((voter) => reached(one).has(voter)).length > nodes.length
      return candidates.length > 0 && candidates.every((leader) => own.has(leader) && canWin(leader))
    }
    case "a direct link":
      return own.has(partner)
    case "any route": {
      const connected = new Set(own)
      // The loop also visits the nodes that it adds.
      for (const one of connected) {
        reached(one).forEach((next) => connected.add(next))
      }
      return connected.has(partner)
    }
  }
}

type Network = ReturnType<typeof networkUnder>

/** The network after none, one and both of the lasting faults have begun. */
const networksOf = Function.memoize(({ nodes, trouble }: Conditions): ReadonlyArray<Network> => {
  const lasting = trouble.lasting.toSorted((one, other) => one.from - other.from)
  return Array.from({ length: lasting.length + 1 }, (_, count) => networkUnder(nodes, lasting.slice(0, count)))
})

const networkUnder = (nodes: ReadonlyArray<NodeId>, faults: Outages) => {
  const cut = new Set(faults.flatMap(({ links }) => links.map(String)))
  const isUp = (server: string) => !faults.some(({ down }) => down.some((node) => node === server))
  const works = (one: string, other: string) =>
    isUp(one) && isUp(other) && !cut.has(String([one, other])) && !cut.has(String([other, one]))
  const byNode = new Map(nodes.map((node) => [node, new Set(nodes.filter((other) => works(node, other)))]))
  /** The nodes that a node reaches, including itself. */
  const reached = (node: NodeId) => byNode.get(node)!
  return {
    nodes,
    isUp,
    reached,
    hasMajority: (node: NodeId) => 2 * reached(node).size > nodes.length,
    reachesStores: (node: NodeId) => stores.every((store) => works(node, store))
  }
}
