import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { direct } from "../../../../src/services/replication/Topology.ts"
import { causal } from "../../../verification/replicas/Designs.ts"
import { loseCause } from "../../../verification/replicas/loseCause.ts"
import * as TimedCluster from "../../../verification/replicas/TimedCluster.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import { seeds, sweep } from "../../support/sweep.ts"

const withAwaits = (answer: boolean): typeof causal => ({
  ...causal,
  fold: (nodeIds) => ({ ...causal.fold(nodeIds), awaits: () => answer })
})

describe("a write whose cause was lost in crashes", () => {
  it.each(sweep(300))("is shown by all nodes once they have returned, with seed %s", (seed) => {
    const { conditions, problems } = loseCause(causal, seed)
    assert.deepStrictEqual(problems, [], `${conditions}: ${problems.join(", ")}`)
  })

  it("stays hidden with some seed if the nodes never ask their peers", () => {
    assert.isTrue(seeds(30).some((seed) => loseCause(withAwaits(false), seed).problems.join().includes("hides")))
  })
})

const messagesAroundRestart = (design: typeof causal, size: number): number => {
  const nodeIds = Array.makeBy(size, (index) => NodeId.make(`n${index}`))
  let messages = 0
  const cluster = TimedCluster.make({
    nodeIds,
    fold: design.fold(nodeIds),
    level: "memory",
    outputCommit: false,
    random: Seeds.random("1", "nodes"),
    topology: direct,
    onChange: () => {},
    delayOf: () => {
      messages++
      return 5
    }
  })
  nodeIds.forEach((id) => cluster.start(id, 0))
  for (const node of cluster.running.values()) {
    node.append(design.itemOf(0, node, nodeIds)!)
    cluster.pass(1_000)
  }
  cluster.crash(nodeIds[2]!)
  cluster.start(nodeIds[1]!, 0)
  cluster.pass(60_000)
  return messages
}

describe("a restart that loses no cause", () => {
  it.each([3, 5, 12])("costs no further message, although one of %i nodes stays down", (size) => {
    const withoutAsking = messagesAroundRestart(withAwaits(false), size)
    assert.strictEqual(messagesAroundRestart(causal, size), withoutAsking)
    assert.isAbove(messagesAroundRestart(withAwaits(true), size), withoutAsking)
  })
})
