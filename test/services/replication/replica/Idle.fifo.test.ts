import { assert, describe, it } from "@effect/vitest"
import { Array } from "effect"
import { ownLog } from "../../../../src/services/replication/replica/Common.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as Machines from "../../../support/services/replication/Machines.ts"

/** Lets one node compare its counts, and delivers the resulting messages, except on the links that are cut. */
const compare = (cluster: Machines.Machines, index: number, cut: ReadonlyArray<string>) => {
  cluster.fire(index, "quiet")
  while (cluster.network.length > 0) {
    const { from, to } = cluster.network[0]!
    cluster[cut.includes(`${from}>${to}`) ? "lose" : "deliver"](0)
  }
}

const withLostPush = (size: number, writer: number) => {
  const cluster = Machines.make({ size, topology: Topology.direct })
  cluster.settle(20)
  cluster.append(writer)
  cluster.fire(writer, "flush")
  cluster.network.length = 0
  return cluster
}

/** All nodes have had an item. Then one node restarts, and its first requests are lost. */
const afterUnnoticedRestart = (size: number, restarted: number) => {
  const cluster = withLostPush(size, 1)
  cluster.settle(20)
  cluster.restart(restarted, 1_010)
  cluster.network.length = 0
  return cluster
}

const linksOf = (size: number) =>
  Array.cartesian(Array.range(0, size - 1), Array.range(0, size - 1)).filter(([from, to]) => from !== to)

const holders = ({ machines }: Machines.Machines) =>
  machines.flatMap(({ state }, index) => (state.size > 0 ? [index] : []))

describe("an idle node", () => {
  it("turns to its other peers if the collector does not answer, although the collector's own requests arrive", () => {
    const cluster = withLostPush(7, 6)
    compare(cluster, 6, ["6>0"])
    const message = { logs: cluster.machines[0]!.replica.logs.reported[0]!.id, have: Array.replicate(0, 7), runs: [] }
    cluster.run(6, { _tag: "Received", src: cluster.nodeIds[0]!, message: { ...message, ask: "always" } })
    compare(cluster, 6, ["6>0"])
    assert.deepStrictEqual(holders(cluster), [1, 2, 3, 4, 5, 6])
  })

  it("asks a few lagging peers itself, because the collector may not reach them", () => {
    const cluster = withLostPush(5, 4)
    compare(cluster, 4, ["0>1"])
    assert.deepStrictEqual(holders(cluster), [0, 1, 2, 3, 4])
  })

  it.each([3, 4, 5, 6])(
    "gets the items back that it lost in a restart, over its only link to any of %i nodes",
    (size) => {
      for (const [restarted, neighbour] of linksOf(size)) {
        const cluster = afterUnnoticedRestart(size, restarted)
        const cut = linksOf(size).filter((link) => link.includes(restarted) && !link.includes(neighbour))
        compare(
          cluster,
          restarted,
          cut.map((link) => link.join(">"))
        )
        assert.include(holders(cluster), restarted, `n${restarted} reaches only n${neighbour}`)
      }
    }
  )

  it("asks eight peers of a large cluster at once, as long as none has reported since its start", () => {
    const cluster = afterUnnoticedRestart(12, 11)
    cluster.fire(11, "quiet")
    assert.isAtLeast(cluster.network.length, 8)
    compare(cluster, 11, [])
    cluster.settle(20)
    cluster.fire(11, "quiet")
    assert.isAtMost(cluster.network.length, 1)
  })

  it("settles the view that it waits for, even if the collector cannot reach the restarted node", () => {
    const cluster = Machines.make({ size: 7, topology: Topology.star, awaitsSettling: true })
    const cut = ["0>5", "5>0"]
    cluster.settle(20)
    cluster.restart(5, 1_010)
    cluster.network.length = 0
    // n1 learns of the restart from a report of n5.
    const { incarnation } = ownLog(cluster.machines[5]!.replica)
    cluster.run(1, {
      _tag: "Received",
      src: cluster.nodeIds[5]!,
      message: { logs: [[5, incarnation]], have: [0], runs: [] }
    })
    compare(cluster, 1, cut)
    assert.strictEqual(cluster.machines[1]!.settled.get(5), incarnation)
  })
})
