/** When a node can count on what it needs. A promise holds during all faults that leave its needs alone. */
import type { Need, Needs } from "../../../../src/challenges/Promises.ts"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { Conditions } from "./Conditions.ts"
import type { Lasting } from "./Trouble.ts"

/**
 * The time at which the trouble ends that has struck a node or its needs by `now`. It is `-Infinity` if none has, and
 * `Infinity` if a need stays out of reach.
 */
export const disturbedUntil = (conditions: Conditions, node: NodeId, needs: Needs, now: number): number => {
  const { bursts, load, trouble } = conditions
  const { interventions, lasting, messages, stalls } = trouble
  if (lasting !== undefined && lasting.from <= now && isDeprived(conditions, lasting, node, needs)) {
    return Infinity
  }
  const needsNodes = needs.some((need) => need !== "the store")
  const beginnings = [
    ...bursts.map(({ seconds }) => seconds),
    ...interventions
      .filter(({ nodes, what }) => (ofMachine.has(what) && nodes.includes(node)) || (needsNodes && ofCluster.has(what)))
      .map(({ seconds }) => seconds),
    ...(needs.length > 0 && messages.loss + messages.reorder > 0 ? [0] : []),
    ...(needs.includes("the store") ? stalls.map(({ from }) => from) : []),
    // The remaining nodes may have to find another leader or hub.
    ...(needsNodes && lasting !== undefined ? [lasting.from] : [])
  ]
  return beginnings.some((seconds) => seconds <= now) ? load.seconds : -Infinity
}

const ofMachine: ReadonlySet<string> = new Set(["pause", "crash", "fail-disk", "hang-disk"])
const ofCluster: ReadonlySet<string> = new Set([...ofMachine, "cut", "drop"])

const isDeprived = ({ nodes }: Conditions, { kind, nodes: struck }: Lasting, node: NodeId, needs: Needs): boolean => {
  const [isStruck, isFirstStruck] = [struck.includes(node), struck.includes(nodes[0]!)]
  if (kind === "storeCut") {
    return needs.includes("the store") && (isStruck || (isFirstStruck && needs.includes("the first node")))
  }
  const lacks: { readonly [N in Need]: boolean } = {
    "the store": false,
    "a peer": isStruck || nodes.length < 3,
    "a majority": isStruck || nodes.length < 3,
    "the first node": node !== nodes[0] && (isStruck || isFirstStruck),
    "every node": true
  }
  return (kind === "gone" && isStruck) || needs.some((need) => lacks[need])
}
