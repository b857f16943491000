import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as replicated from "../../../../src/challenges/3-broadcast/replicated.ts"
import { Broadcast } from "../../../../src/protocol/WorkloadCalls.ts"
import { Flush, Topology } from "../../../../src/services/replication/index.ts"
import { atRate } from "../../../support/services/load.ts"
import { pass } from "../../../support/services/settle.ts"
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
      yield* Effect.all([pass("1 second"), load(8), cluster.crash(down), cluster.isolate(writer)])
      yield* cluster.call(writer, Broadcast.broadcast, { message: "lost" })
      yield* Effect.andThen(cluster.heal, load(26))
      for (const id of ["n1", "n2"]) {
        assert.include((yield* cluster.call(id, Broadcast.read, {})).messages, "lost")
      }
    })
  )
})
