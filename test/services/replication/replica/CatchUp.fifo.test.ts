import { assert, describe, it } from "@effect/vitest"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as Machines from "../../../support/services/replication/Machines.ts"

describe("a node that catches up after a restart", () => {
  it("does not rely on a report that was sent before its start", () => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct })
    const [delayed] = cluster.network
    cluster.append(1)
    cluster.settle(2)
    cluster.restart(1, 1_010)
    cluster.catchUp(1)
    cluster.network.unshift(delayed!)
    cluster.deliver(0)
    assert.isFalse(cluster.machines[1]!.caughtUp)
    cluster.settle(2)
    Machines.isWhole(cluster)
  })

  it("asks a silent peer three times before it continues with a majority", () => {
    const cluster = Machines.make({ size: 3, topology: Topology.direct })
    cluster.settle(2)
    cluster.restart(1, 1_010)
    cluster.catchUp(1)
    const caughtUp = [1, 2, 3].map(() => {
      while (cluster.network.length > 0) {
        cluster[cluster.network[0]!.to === 2 ? "lose" : "deliver"](0)
      }
      cluster.fire(1, "catch up")
      return cluster.machines[1]!.caughtUp
    })
    assert.deepStrictEqual(caughtUp, [false, false, true])
  })
})
