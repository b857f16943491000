import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Random } from "effect"
import { TestClock } from "effect/testing"
import * as replicated from "../../../../src/challenges/3-broadcast/replicated.ts"
import { Broadcast } from "../../../../src/protocol/WorkloadCalls.ts"
import { Flush, Topology } from "../../../../src/replication.ts"
import { atRate } from "../../../support/services/load.ts"
import * as TestCluster from "../../../support/services/TestCluster.ts"

const layer = Layer.provide(replicated.base, [Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])

describe("an item whose push was lost", () => {
  it.effect.each([
    { writer: "n0", down: "n3" },
    { writer: "n3", down: "n0" }
  ])("leaves $writer within two periods, while other nodes keep writing and $down is down", ({ down, writer }) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 4 })
      const load = (count: number) =>
        atRate(count, "250 millis", (index) =>
          cluster.node(`n${1 + (index % 2)}`).ask({ type: "broadcast", message: [count, index] })
        )
      yield* Effect.all([TestClock.adjust("1 second"), load(8), cluster.crash(down), cluster.isolate(writer)])
      yield* cluster.call(writer, Broadcast.broadcast, { message: "lost" })
      yield* Effect.andThen(cluster.heal, load(26))
      for (const id of ["n1", "n2"]) {
        assert.include((yield* cluster.call(id, Broadcast.read, {})).messages, "lost")
      }
    })
  )
})

describe("an idle cluster in which most nodes stay down", () => {
  const cases = [3, 5, 9].flatMap((nodes) => [1, 7, 14].map((seconds) => ({ nodes, seconds })))

  it.effect.each(cases)("of $nodes nodes spreads an item within 10 s after a cut of $seconds s", ({ nodes, seconds }) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes })
      const live = cluster.nodeIds.slice(-Math.max(2, nodes / 3))
      yield* TestClock.adjust("1 second")
      yield* Effect.forEach(cluster.nodeIds.slice(0, -live.length), cluster.crash)
      yield* cluster.isolate(live[0])
      yield* cluster.call(live[0], Broadcast.broadcast, { message: "lost" })
      yield* TestClock.adjust(`${seconds} seconds`)
      yield* Effect.andThen(cluster.heal, TestClock.adjust("10 seconds"))
      for (const id of live) {
        assert.deepStrictEqual(yield* cluster.call(id, Broadcast.read, {}), { messages: ["lost"] })
      }
    }).pipe(Random.withSeed(seconds))
  )

  it.effect("asks at most nine peers at a time once a peer has reported, however many are silent", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 15 })
      // Until some peer has reported to n0, n0 asks a second set of peers too. Its first comparison gets such a report.
      yield* Effect.andThen(TestClock.adjust("3 seconds"), Effect.forEach(cluster.nodeIds.slice(1), cluster.crash))
      yield* cluster.call("n0", Broadcast.broadcast, { message: "alone" })
      yield* TestClock.adjust("10 seconds")
      const counts = []
      for (let second = 0; second < 20; second++) {
        const before = cluster.sent.length
        yield* TestClock.adjust("1 second")
        counts.push(cluster.sent.length - before)
      }
      assert.oneOf(Math.max(...counts), [8, 9])
    })
  )
})
