/** Random sequences of events for a cluster of replicas, and the properties that hold after any of them. */
import { assert } from "@effect/vitest"
import { Schema } from "effect"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as Machines from "./Machines.ts"

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

const topologies = {
  direct: Topology.direct,
  star: Topology.star,
  hubs: Topology.hubs,
  ring: Topology.ring,
  total: Machines.total(5),
  nobody: Topology.neighbours(() => ({ targets: [] }))
}

/** The next event. Mostly a message is sent and arrives. */
const Event = Schema.Struct({
  what: Schema.Literals([
    ...(["append", "append", "append", "fire", "fire", "fire", "pass", "lose", "repeat", "restart"] as const),
    ...(["arrive", "arrive", "arrive", "arrive", "arrive", "arrive", "arrive", "arrive"] as const)
  ]),
  node: between(0, 4),
  /** Which message, which timer, how long, or which time the clock shows. */
  which: between(0, 1000)
})
export const Fate = Schema.Struct({
  size: between(1, 5),
  topology: Schema.Literals(["direct", "star", "hubs", "ring", "total", "nobody"]),
  hasSnapshots: Schema.Literals([true, true, true, false]),
  events: Schema.Array(Event).check(Schema.isMinLength(60), Schema.isMaxLength(400))
})

/** Applies a sequence of events to machines. Returns the items that were confirmed to incarnations that have ended. */
const play = (cluster: Machines.Machines, { events, size }: typeof Fate.Type) => {
  const { machines, network } = cluster
  const confirmed: Machines.Machine["confirmed"] = []
  let clock = 1_000
  for (const { node, what, which } of events) {
    const index = node % size
    const message = which % Math.max(1, network.length)
    const timers = [...machines[index]!.replica.timers.keys()]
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

export const deliversEverything = ([fate]: readonly [typeof Fate.Type]) => {
  const cluster = Machines.make({ ...fate, topology: topologies[fate.topology] })
  const confirmed = play(cluster, fate)
  cluster.settle(40)
  Machines.isWhole(cluster)
  Machines.keepsConfirmed(cluster, [...confirmed, ...cluster.machines.flatMap((machine) => machine.confirmed)])
}

export const dropsEverything = ([fate]: readonly [typeof Fate.Type]) => {
  const cluster = Machines.make({ ...fate, hasSnapshots: true, topology: topologies[fate.topology] })
  play(cluster, fate)
  cluster.settle(150)
  for (const { replica } of cluster.machines) {
    assert.deepStrictEqual(
      replica.logs.all.flatMap(({ items }) => items),
      []
    )
  }
}
