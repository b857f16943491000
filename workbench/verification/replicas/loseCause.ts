/**
 * A random scenario in which crashes lose the cause of a write, while other nodes hold the write back. A walk rarely
 * gets there. Further faults follow, and then all nodes return. Links may stay cut, except for those of one node.
 * Every node must then show the write within a minute, idle or under load, and a healed cluster must stop asking.
 */
import { Array } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as HoldBackQueue from "../../../src/services/replication/HoldBackQueue.ts"
import { direct, hubs, ring, star, tree } from "../../../src/services/replication/Topology.ts"
import * as Draw from "../../world/time/Draw.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import type { causal } from "./Designs.ts"
import * as TimedCluster from "./TimedCluster.ts"
import type { Link } from "./Trial.ts"

export interface Outcome {
  /** The conditions that the seed has drawn. */
  readonly conditions: string
  /** The time from the return of all nodes until they all showed the write. Undefined if the write was lost too. */
  readonly seconds: number | undefined
  readonly problems: ReadonlyArray<string>
}

export const loseCause = (design: typeof causal, seed: string): Outcome => {
  const random = Seeds.random(seed, "lost cause")
  const nodeIds = Array.makeBy(Draw.pick(random, [3, 4, 4, 5, 5, 9, 12, 25]), (index) => NodeId.make(`n${index}`))
  const topology = Draw.pick(random, ["direct", "star", "hubs", "tree", "ring"])
  const level = Draw.pick(random, ["memory", "synced", "replicated"])
  const latencyMillis = Draw.pick(random, [5, 100])
  const ending = Draw.pick(random, ["healed", "cut", "cut one way"])
  const load = Draw.pick(random, ["idle", "under load"])
  const conditions = `${nodeIds.length} nodes, ${topology}, ${level}, ${latencyMillis} ms a hop, ${ending}, ${load}`
  let network: { readonly cut: ReadonlyArray<Link>; readonly loss: number } = { cut: [], loss: 0 }
  let messages = 0

  // The messages have random numbers of their own, so a seed draws the same faults after a change of the protocol.
  const ofMessages = Seeds.random(seed, "messages")
  const cluster = TimedCluster.make({
    nodeIds,
    fold: design.fold(nodeIds),
    level,
    outputCommit: false,
    random: ofMessages,
    topology: { direct, star, hubs, tree: tree(2), ring }[topology],
    onChange: () => {},
    delayOf: (src, dest) => {
      messages++
      const isCut = network.cut.some((link) => link[0] === src && link[1] === dest)
      return isCut || Draw.chance(ofMessages, network.loss) ? undefined : latencyMillis
    }
  })
  const nodeExcept = (excluded?: NodeId): NodeId => {
    const others = nodeIds.filter((id) => id !== excluded)
    return others[Draw.integerBelow(random, others.length)]!
  }
  const links = (count: number, spared?: NodeId): ReadonlyArray<Link> =>
    Array.makeBy(count, () => [nodeExcept(spared), nodeExcept(spared)])
  const write = (id: NodeId): void => {
    const node = cluster.running.get(id)
    if (node?.isRestored() === true) {
      node.append(design.itemOf(otherValue, node, nodeIds)!)
    }
  }
  const shows = (id: NodeId): boolean => design.shown(cluster.running.get(id)!, nodeIds).includes(heldValue)
  const holds = (id: NodeId): boolean =>
    HoldBackQueue.snapshot(cluster.running.get(id)!.state().queue).some(
      (element) => "item" in element && element.item.values.includes(heldValue)
    )

  // 1. The write names a cause that no node will ever receive.
  nodeIds.forEach((id) => cluster.start(id, 0))
  cluster.pass(12_000)
  const origin = nodeExcept()
  const writer = nodeExcept(origin)
  const { incarnation } = cluster.running.get(origin)!.origin()
  cluster.running.get(writer)!.append({ after: [[origin, incarnation, 1]], values: [heldValue] })
  cluster.pass(Draw.pick(random, [200, 200, 10_000]))
  cluster.crash(origin)
  cluster.crash(writer)

  // 2. The other nodes meet random faults.
  for (let left: number = Draw.pick(random, [0, 4, 12]); left > 0; left--) {
    const id = nodeExcept(origin)
    Draw.pick(random, [
      () => write(id),
      () => cluster.crash(id),
      () => cluster.start(id, 0),
      () => void (network = { cut: links(2 * nodeIds.length), loss: Draw.pick(random, [0, 0.3]) })
    ])()
    cluster.pass(Draw.pick(random, [10, 100, 3_000]))
  }

  // 3. All nodes return.
  const centre = nodeExcept()
  const cut = ending === "healed" ? [] : links(Draw.pick(random, [1, nodeIds.length]), centre)
  network = { cut: ending === "cut" ? [...cut, ...cut.map(([src, dest]): Link => [dest, src])] : cut, loss: 0 }
  nodeIds.filter((id) => !cluster.running.has(id)).forEach((id) => cluster.start(id, 0))
  if (!nodeIds.some((id) => holds(id) || shows(id))) {
    return { conditions, seconds: undefined, problems: [] }
  }
  let seconds = 0
  for (; seconds < maxSeconds && !nodeIds.every(shows); seconds++) {
    if (load === "under load") {
      write(centre)
    }
    cluster.pass(1_000)
  }
  const problems = nodeIds.filter((id) => !shows(id)).map((id) => `${id} ${holds(id) ? "hides" : "lacks"} the write`)

  // 4. The nodes stop asking.
  if (ending === "healed") {
    cluster.pass(20_000)
    messages = 0
    cluster.pass(60_000)
    if (messages > maxIdleMessages * nodeIds.length) {
      problems.push(`the idle nodes send ${messages} messages a minute`)
    }
  }
  return { conditions, seconds, problems }
}

const [heldValue, otherValue] = [1, 0]

/** Nodes ask random peers, so this bound is far above the usual time. A correct cluster meets it with new seeds too. */
const maxSeconds = 60

/** The maximum number of messages of an idle node in a minute. Its comparisons need about 15. */
const maxIdleMessages = 22
