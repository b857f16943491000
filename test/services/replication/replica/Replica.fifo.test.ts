import { assert, describe, it } from "@effect/vitest"
import { ownLog } from "../../../../src/services/replication/replica/Common.ts"
import * as Logs from "../../../../src/services/replication/replica/Logs.ts"
import * as Offers from "../../../../src/services/replication/replica/Offers.ts"
import * as Status from "../../../../src/services/replication/replica/Status.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import { deliversEverything, dropsEverything, Fate } from "../../../support/services/replication/fates.ts"
import * as Machines from "../../../support/services/replication/Machines.ts"
import { defaultLimits, earlySnapshots, makeLimits } from "../../../../src/services/shared/NodeLimits.ts"

const retained = ({ machines }: Machines.Machines) => machines.map(({ replica }) => Status.of(replica).retained())

describe("step", () => {
  it.prop(
    "delivers every item of a live node everywhere once and in order, despite loss, duplicates, delays and restarts",
    [Fate],
    deliversEverything,
    { arbitrary: { runs: 80 } }
  )

  it.prop("keeps no item once all nodes have it", [Fate], dropsEverything, { arbitrary: { runs: 20 } })

  it.each([0, 1, 2])("keeps an item while node %i lacks it, however often the others report it", (lacking) => {
    const cluster = Machines.make({ size: 3, topology: Topology.direct })
    cluster.settle(10)
    cluster.append((lacking + 1) % 3)
    cluster.settle(60, ({ to }) => to === lacking)
    assert.deepStrictEqual(retained(cluster), [1, 1, 1].with(lacking, 0))
    cluster.settle(60)
    Machines.isWhole(cluster)
    assert.deepStrictEqual(retained(cluster), [0, 0, 0])
  })

  it("keeps the maximum number of items for a peer that is down, and sends it a snapshot after one more", () => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct, maxItems: 1_000 })
    const append = () => cluster.run(0, { _tag: "Appended", item: 0 })
    cluster.settle(2)
    Array.from({ length: defaultLimits.retainedItems }, append)
    assert.deepStrictEqual(retained(cluster), [defaultLimits.retainedItems, 0])
    append()
    assert.deepStrictEqual(retained(cluster), [defaultLimits.retainedItems / 2, 0])
    cluster.settle(10)
    assert.deepStrictEqual(Logs.counts(cluster.machines[1]!.replica.logs), [0, defaultLimits.retainedItems + 1])
  })

  it.each([
    { missed: 8, isSnapshot: false },
    { missed: 9, isSnapshot: true }
  ])(
    "sends a snapshot early in a user's test, to a peer that lacks over 8 items: $missed",
    ({ isSnapshot, missed }) => {
      const cluster = Machines.make({ size: 2, topology: Topology.direct, limits: earlySnapshots })
      Array.from({ length: missed }, () => cluster.append(0))
      cluster.settle(1, () => true)
      cluster.settle(5, ({ event }) => event === "fetch")
      assert.strictEqual(cluster.machines[1]!.state.size === 0, isSnapshot)
      cluster.settle(5)
      Machines.isWhole(cluster)
    }
  )

  it.each([1, 2])("keeps all items beyond every limit if no snapshot can replace them, in a cluster of %i", (size) => {
    const limits = makeLimits({ retainedItems: 2, retainedCharacters: 10, repairedItems: 1 })
    const cluster = Machines.make({ size, topology: Topology.direct, hasSnapshots: false, limits })
    Array.from({ length: 5 }, () => cluster.append(0))
    cluster.settle(1, () => true)
    cluster.settle(20)
    assert.deepStrictEqual(retained(cluster), Array(size).fill(5))
  })

  it("tells a peer whose clock was set back to open a newer log, in the reply to its first request", () => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct })
    const incarnation = () => ownLog(cluster.machines[1]!.replica).incarnation
    cluster.settle(2)
    const earlier = incarnation()
    cluster.restart(1, 990)
    cluster.deliver(0)
    cluster.deliver(0)
    assert.isAbove(incarnation(), earlier)
  })

  it("asks a peer for its view until the peer answers, even if the peer sends nothing else", () => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct })
    const { machines, network, nodeIds } = cluster
    cluster.settle(2)
    cluster.run(0, { _tag: "Received", src: nodeIds[1]!, message: { logs: 12_345, have: [0, 0], runs: [] } })
    for (let lost = 0; lost < 3; lost++) {
      assert.lengthOf(network.splice(0), 1)
      assert.include([...machines[0]!.replica.timers.keys()], "gap 1")
      cluster.fire(0, "gap 1")
    }
    cluster.deliver(0)
    cluster.deliver(0)
    cluster.fire(0, "gap 1")
    assert.isEmpty(network)
    assert.notInclude([...machines[0]!.replica.timers.keys()], "gap 1")
  })

  it("throws if a replica's state breaks an invariant", () => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct })
    ownLog(cluster.machines[0]!.replica).count = 5
    assert.throws(() => cluster.fire(0, "quiet"), /every counted item is kept/)
  })

  it.each(["message", "snapshot"])("opens a newer log if an ignored %s shows that the clock was set back", (source) => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct })
    const { machines, network, nodeIds } = cluster
    cluster.settle(2)
    // Both name n1's first log. n1 ignores the message, as n0 has restarted since, and the snapshot has no new item.
    const includes = Logs.included(machines[0]!.replica.logs)
    const message = { logs: includes.map(([log]) => log), have: [0, 0], runs: [] }
    cluster.restart(0, 1_010)
    cluster.restart(1, 990)
    cluster.append(0)
    cluster.append(1)
    cluster.deliver(0)
    const { incarnation } = ownLog(machines[0]!.replica)
    cluster.run(
      1,
      source === "message"
        ? { _tag: "Received", src: nodeIds[0]!, message }
        : { _tag: "Fetched", src: nodeIds[0]!, from: incarnation, includes, elements: [] }
    )
    Machines.isConsistent(cluster)
    network.length = 0
    cluster.append(1)
    cluster.settle(40)
    Machines.isWhole(cluster)
  })

  it("ends a transfer whose source has restarted, and has lost the offered items", () => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct, maxItems: 3 })
    const { machines, network } = cluster
    cluster.settle(2)
    Array.from({ length: 10 }, () => cluster.append(1))
    cluster.fire(1, "flush")
    network.length = 0
    cluster.fire(0, "quiet")
    cluster.deliver(0)
    cluster.deliver(0)
    assert.strictEqual(Offers.runningTransfer(machines[0]!.replica)?.from.id, "n1")
    cluster.restart(1, 1_010)
    cluster.settle(10)
    assert.isUndefined(Offers.runningTransfer(machines[0]!.replica))
  })

  it("recovers if a restarted node had announced items that it never sent", () => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct, maxItems: 3, hasSnapshots: false })
    const { machines, network } = cluster
    cluster.settle(2)
    for (let item = 0; item < 4; item++) {
      cluster.append(1)
    }
    cluster.fire(1, "flush")
    network.length = 0
    cluster.restart(0, 1_010)
    cluster.catchUp(0)
    // Runs until the node has received three of the four items.
    for (let turn = 0; machines[0]!.replica.logs.all.every(({ count }) => count < 3); turn++) {
      assert.isBelow(turn, 20, "three items arrive")
      cluster.deliver(0)
    }
    assert.isFalse(machines[0]!.caughtUp)
    network.length = 0
    cluster.restart(1, 1_020)
    cluster.settle(40)
    assert.isTrue(machines[0]!.caughtUp)
    Machines.isConsistent(cluster)
  })
})

/** Lets an item spread by pushes alone, and gives the messages that this took and the nodes that have it. */
const spread = (size: number, isLost: (src: number, dest: number) => boolean) => {
  const cluster = Machines.make({ size, topology: Machines.total(size) })
  const { machines, network } = cluster
  network.length = 0
  cluster.append(0)
  let messages = 0
  const flush = () =>
    machines.forEach(({ replica }, index) => replica.timers.has("flush") && cluster.fire(index, "flush"))
  for (flush(); network.length > 0; flush()) {
    assert.isBelow(messages, size * size, "pushes come to an end")
    messages += network.length
    for (let left = network.length; left > 0; left--) {
      const { from, to } = network[0]!
      if (isLost(from, to)) {
        network.shift()
      } else {
        cluster.deliver(0)
      }
    }
  }
  return { messages, reached: machines.filter(({ state }) => state.size > 0).length }
}

describe("a push in a full mesh", () => {
  it("sends a bounded number of messages per node in a large cluster", () => {
    const { messages, reached } = spread(60, () => false)
    assert.strictEqual(reached, 60)
    assert.isAtMost(messages, 59 + 59 * 4)
  })

  it("reaches the nodes that missed the first message through other nodes", () => {
    const { reached } = spread(60, (src, dest) => src === 0 && dest % 2 === 1)
    assert.isAtLeast(reached, 57)
  })
})

describe("a push through relays", () => {
  it("reaches all nodes without a repair, although the hub sends to only √n of them", () => {
    const cluster = Machines.make({ size: 5, topology: Topology.hubs })
    cluster.network.length = 0
    cluster.append(0)
    cluster.fire(0, "flush")
    assert.lengthOf(cluster.network, 2)
    Array.from({ length: 4 }, () => cluster.deliver(0))
    Machines.isWhole(cluster)
  })
})
