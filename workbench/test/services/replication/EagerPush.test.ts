import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import * as Flush from "../../../../src/services/replication/Flush.ts"
import * as Topology from "../../../../src/services/replication/Topology.ts"
import * as Cluster from "./Cluster.ts"
import * as Machines from "./Machines.ts"

// Leaves send at multiples of 400 ms, the hub, n0, 65 ms later; a message takes 20 ms.
const star = { size: 3, topology: Topology.star, flush: Flush.onGrid("400 millis", "50 millis") }

/** Waits until the clock is so many milliseconds past the next multiple of 400 ms, or before it. */
const sleepToGrid = (millis: number) =>
  Effect.flatMap(Clock.currentTimeMillis, (now) => Effect.sleep(400 - (now % 400) + millis))

describe("EagerPush, through a hub on a grid", () => {
  it.effect("processes the messages that arrived while the hub was stalled before it flushes", () =>
    Cluster.run(star, ({ append, nodes, replicas }) =>
      Effect.gen(function* () {
        yield* sleepToGrid(-100)
        yield* append(0, 1)
        yield* append(1, 2)
        yield* sleepToGrid(10)
        yield* nodes[0]!.pause
        yield* Effect.sleep("90 millis")
        yield* nodes[0]!.resume
        yield* Effect.sleep("21 millis")
        assert.sameDeepMembers(
          [...replicas[2]!.delivered],
          [
            ["n0", 1],
            ["n1", 2]
          ]
        )
      })
    )
  )

  it.effect("sends items that arrive after the hub's flush without waiting for the next flush", () =>
    Cluster.run(star, ({ append, nodes, replicas }) =>
      Effect.gen(function* () {
        yield* sleepToGrid(-100)
        yield* append(0, 1)
        yield* append(1, 2)
        yield* nodes[1]!.pause
        yield* sleepToGrid(60)
        yield* nodes[1]!.resume
        yield* sleepToGrid(-400 + 90)
        assert.deepStrictEqual([...replicas[2]!.delivered], [["n0", 1]])
        yield* sleepToGrid(-400 + 150)
        assert.deepStrictEqual(
          [...replicas[2]!.delivered],
          [
            ["n0", 1],
            ["n1", 2]
          ]
        )
      })
    )
  )
})

/** Lets an item spread by pushes alone, and gives the messages that this took and the nodes that have it. */
const spread = (size: number, isLost: (src: number, dest: number) => boolean) => {
  const cluster = Machines.make({ size, topology: Machines.total(size) })
  const { machines, network } = cluster
  network.length = 0
  cluster.append(0)
  let messages = 0
  const flush = () =>
    machines.forEach(({ replica }, index) => replica.armed.has("flush") && cluster.fire(index, "flush"))
  for (flush(); network.length > 0; flush()) {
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

describe("EagerPush, in a full mesh", () => {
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
