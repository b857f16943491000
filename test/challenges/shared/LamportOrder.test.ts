import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import * as LamportOrder from "../../../src/challenges/shared/LamportOrder.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Origin } from "../../../src/services/replication/Replication.ts"

const { horizon, initial, isWatermarkDue, merge, observe, position, settle, snapshot } = LamportOrder

/** The log of one incarnation. Each item is a watermark, and a record also has a position. */
interface Log {
  readonly origin: Origin
  readonly items: Array<{ readonly watermark: number; readonly position?: number }>
}

interface Machine {
  readonly log: Log
  order: LamportOrder.LamportOrder
  /** The number of items that the node has of each log. */
  readonly counts: Map<Log, number>
}

/** Nodes that receive each other's logs in order, as by replication, and restart with another node's state. */
const makeCluster = (size: number) => {
  const nodeIds = Array.from({ length: size }, (_, index) => NodeId.make(`n${index}`))
  const logs: Array<Log> = []
  const open = (index: number): Log => {
    // Incarnations before 2025 are negative.
    logs.push({ origin: { node: nodeIds[index]!, incarnation: logs.length - 8 }, items: [] })
    return logs.at(-1)!
  }
  const machines = nodeIds.map((_, index): Machine => ({ log: open(index), order: initial, counts: new Map() }))
  const count = (machine: Machine, log: Log) => machine.counts.get(log) ?? 0
  const horizonOf = ({ log, order }: Machine) => horizon(order, nodeIds, log.origin)
  const positions = () => logs.flatMap(({ items }) => items.flatMap(({ position }) => position ?? []))
  const receive = (machine: Machine, log: Log) => {
    machine.order = observe(machine.order, log.origin, log.items[count(machine, log)]!.watermark)
    machine.counts.set(log, count(machine, log) + 1)
  }
  /** The highest horizon that any node has had. */
  let shown = 0

  return {
    machines,
    logs,
    horizonOf,
    positions,
    append: (machine: Machine) => {
      const at = position(nodeIds, machine.log.origin.node, machine.order.clock)
      assert.notInclude(positions(), at, "no position is assigned twice")
      assert.isAtLeast(at, shown, "no position is assigned below a horizon")
      machine.log.items.push({ watermark: machine.order.clock + 1, position: at })
      receive(machine, machine.log)
    },
    flush: (machine: Machine) => {
      if (isWatermarkDue(machine.order, machine.log.origin)) {
        machine.log.items.push({ watermark: machine.order.clock })
        receive(machine, machine.log)
      }
    },
    /** Delivers the next item of a log, if there is one. */
    deliver: (machine: Machine, log: Log) => count(machine, log) < log.items.length && receive(machine, log),
    /** Restarts a node with a peer's snapshot. It skips all ticks that it may have used. */
    restart: (machine: Machine, peer: Machine) => {
      const index = machines.indexOf(machine)
      const order = {
        ...snapshot(peer.order).reduce(merge, initial),
        clock: Math.max(...machines.map(({ order }) => order.clock))
      }
      machines[index] = { log: open(index), order, counts: new Map(peer.counts) }
    },
    /** Settles the current logs at a node, if all nodes have all items of the closed logs. */
    settle: (machine: Machine) => {
      const closed = logs.filter((log) => machines.every((other) => other.log !== log))
      if (closed.every((log) => machines.every((other) => count(other, log) === log.items.length))) {
        machine.order = settle(
          machine.order,
          machines.map(({ log }) => log.origin)
        )
      }
    },
    assertNothingIsMissingBelowHorizons: () => {
      for (const machine of machines) {
        const missing = logs.flatMap((log) =>
          log.items.slice(count(machine, log)).flatMap(({ position }) => position ?? [])
        )
        assert.isAtMost(horizonOf(machine), Math.min(...missing))
        shown = Math.max(shown, horizonOf(machine))
      }
    }
  }
}

const between = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }))

const Step = Schema.Struct({
  kind: Schema.Literals(["append", "flush", "settle", "restart", "deliver", "deliver all"]),
  node: between(0, 4),
  other: between(0, 19)
})

const nodeIds = [NodeId.make("n0"), NodeId.make("n1")]
const log = (node: number, incarnation: number): Origin => ({ node: nodeIds[node]!, incarnation })

describe("LamportOrder", () => {
  it.effect.prop(
    "assigns unique positions, and passes a position only when all earlier records have arrived",
    [between(1, 4), Schema.Array(Step).check(Schema.isMinLength(40), Schema.isMaxLength(100))],
    ([size, steps]) =>
      Effect.sync(() => {
        const cluster = makeCluster(size)
        const { logs, machines } = cluster
        const deliverAll = (machine: Machine) =>
          logs.forEach((log) => log.items.forEach(() => cluster.deliver(machine, log)))
        for (const { kind, node, other } of steps) {
          const machine = machines[node % size]!
          if (kind === "deliver") {
            cluster.deliver(machine, logs[other % logs.length]!)
          } else if (kind === "deliver all") {
            deliverAll(machine)
          } else if (kind === "restart") {
            cluster.restart(machine, machines[other % size]!)
          } else {
            cluster[kind](machine)
          }
          cluster.assertNothingIsMissingBelowHorizons()
        }
        // Once the network is quiet, every node shows every record.
        for (const step of [deliverAll, cluster.flush, deliverAll, cluster.settle]) {
          machines.forEach(step)
        }
        assert.isAbove(Math.min(...machines.map(cluster.horizonOf)), Math.max(-1, ...cluster.positions()))
      })
  )

  it("passes a peer's record without waiting for this node's own watermark", () => {
    const order = observe(settle(initial, [log(0, 1), log(1, 1)]), log(1, 1), 1)
    assert.isAbove(horizon(order, nodeIds, log(0, 1)), position(nodeIds, nodeIds[1]!, 0))
    assert.isTrue(isWatermarkDue(order, log(0, 1)))
    assert.isFalse(isWatermarkDue(observe(order, log(0, 1), 1), log(0, 1)))
  })

  it.each([
    { when: "since 2025", first: 1_000 },
    { when: "before 2025, when incarnations are negative", first: -1_000 }
  ])("ignores the watermark of a restarted node until its earlier log is complete: $when", ({ first }) => {
    const [own, old, restarted] = [log(0, first), log(1, first), log(1, first + 60)]
    const order = observe(settle(initial, [own, old]), restarted, 6)
    // A record at tick 0 of the earlier log may still arrive.
    assert.strictEqual(horizon(order, nodeIds, own), position(nodeIds, old.node, 0))
    assert.strictEqual(horizon(settle(order, [own, restarted]), nodeIds, own), position(nodeIds, own.node, 6))
    assert.lengthOf(snapshot(settle(order, [own, restarted])), 2)
  })
})
