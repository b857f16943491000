import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import * as Replica from "../../../../src/services/replication/Replica.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as Machines from "./Machines.ts"

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

export const topologies = {
  direct: Topology.direct,
  star: Topology.star,
  hubs: Topology.hubs,
  ring: Topology.ring,
  total: Machines.total(5),
  nobody: Topology.neighbours(() => ({ targets: [] }))
}

/** The next event. Mostly a message is sent and arrives. */
const Happening = Schema.Struct({
  what: Schema.Literals([
    ...(["append", "append", "append", "fire", "fire", "fire", "pass", "lose", "repeat", "restart"] as const),
    ...(["arrive", "arrive", "arrive", "arrive", "arrive", "arrive", "arrive", "arrive"] as const)
  ]),
  node: between(0, 4),
  /** Which message, which timer, how long, or which time the clock shows. */
  which: between(0, 1000)
})
const Fate = Schema.Struct({
  size: between(1, 5),
  topology: Schema.Literals(["direct", "star", "hubs", "ring", "total", "nobody"]),
  hasSnapshots: Schema.Literals([true, true, true, false]),
  happenings: Schema.Array(Happening).check(Schema.isMinLength(60), Schema.isMaxLength(400))
})

/** Applies a sequence of events to machines. Returns the items that were confirmed to incarnations that have ended. */
export const suffer = (cluster: Machines.Machines, { happenings, size }: typeof Fate.Type) => {
  const { machines, network } = cluster
  const confirmed: Machines.Machine["confirmed"] = []
  let clock = 1_000
  for (const { node, what, which } of happenings) {
    const index = node % size
    const message = which % Math.max(1, network.length)
    const timers = [...machines[index]!.replica.armed]
    if (what === "append") {
      cluster.append(index)
    } else if (what === "fire") {
      cluster.fire(index, timers[which % Math.max(1, timers.length)])
    } else if (what === "pass") {
      cluster.pass(which)
    } else if (what === "arrive" || what === "repeat") {
      cluster.deliver(message, what === "repeat")
    } else if (what === "lose") {
      cluster.lose(message)
    } else {
      confirmed.push(...machines[index]!.confirmed)
      clock += 10
      // Mostly the clock goes on, and now and then it has stepped back to before several restarts.
      const stored = which % 3 === 0 ? cluster.store(index) : undefined
      cluster.restart(index, which % 4 === 0 ? clock - 45 : clock, stored)
      if (which % 5 === 0) {
        cluster.catchUp(index)
      }
    }
    Machines.isConsistent(cluster)
  }
  return confirmed
}

describe("step", () => {
  it.effect.prop(
    "delivers every item of a live node everywhere once and in order, despite loss, duplicates, delays and restarts",
    [Fate],
    ([fate]) =>
      Effect.sync(() => {
        const cluster = Machines.make({ ...fate, topology: topologies[fate.topology] })
        const confirmed = suffer(cluster, fate)
        cluster.settle(40)
        Machines.isWhole(cluster)
        Machines.keepsConfirmed(cluster, [...confirmed, ...cluster.machines.flatMap((machine) => machine.confirmed)])
      }),
    { arbitrary: { runs: 500 } }
  )

  it.effect.prop(
    "keeps no item once all nodes have it",
    [Fate],
    ([fate]) =>
      Effect.sync(() => {
        const cluster = Machines.make({ ...fate, hasSnapshots: true, topology: topologies[fate.topology] })
        suffer(cluster, fate)
        cluster.settle(150)
        for (const { replica } of cluster.machines) {
          assert.deepStrictEqual(
            replica.logs.all.flatMap(({ items }) => items),
            []
          )
        }
      }),
    { arbitrary: { runs: 200 } }
  )

  it.each(["message", "snapshot"])("opens a newer log if an ignored %s shows that the clock was set back", (source) => {
    const cluster = Machines.make({ size: 2, topology: Topology.direct })
    const { machines, network, nodeIds } = cluster
    cluster.settle(2)
    // Both name n1's first log. n1 ignores the message, as n0 has restarted since, and the snapshot has no new item.
    const includes = Replica.includes(machines[0]!.replica)
    const message = { logs: includes.map(([log]) => log), have: [0, 0], runs: [] }
    cluster.restart(0, 1_010)
    cluster.restart(1, 990)
    cluster.append(0)
    cluster.append(1)
    cluster.deliver(0)
    const { incarnation } = Replica.ownLog(machines[0]!.replica)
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
    while (machines[0]!.replica.logs.all.every(({ count }) => count < 3)) {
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
