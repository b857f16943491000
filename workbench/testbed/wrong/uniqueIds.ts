/** Nodes whose ids are duplicated or missing. */
import { Clock, Effect, Layer, Random } from "effect"
import * as snowflake from "../../../src/challenges/2-unique-ids/other-authors/snowflake.ts"
import { TemporarilyUnavailable } from "../../../src/protocol/RpcError.ts"
import { UniqueIds } from "../../../src/protocol/WorkloadCalls.ts"
import { LinTso } from "../../../src/services/kv/LinTso.ts"
import { Node } from "../../../src/services/Node.ts"
import type { Trial } from "./BrokenNode.ts"

export const uniqueIds: Trial = {
  name: "unique ids",
  workload: "unique-ids",
  options: {
    nodeCount: 3,
    concurrency: 6,
    rate: 200,
    timeLimit: "3 seconds",
    availability: "total",
    faults: { loss: 0.01, duplicate: 0, reorder: 0 }
  },
  control: snowflake.layer,
  broken: [
    {
      bug: "counts as if there were no other nodes",
      finds: "duplicated",
      layer: Layer.suspend(() => {
        let count = 0
        return Node.serve(UniqueIds.generate, () => Effect.sync(() => ({ id: ++count })))
      })
    },
    {
      bug: "uses its name and the time as an id, even for several requests in a millisecond",
      finds: "duplicated",
      layer: Node.serve(UniqueIds.generate, (_request, { dest }) =>
        Effect.map(Clock.currentTimeMillis, (now) => ({ id: `${dest}-${now}` }))
      )
    },
    {
      bug: "draws ids from too small a range",
      finds: "duplicated",
      layer: Node.serve(UniqueIds.generate, () => Effect.map(Random.nextIntBetween(0, 20_000), (id) => ({ id })))
    },
    {
      bug: "is dead after its first error",
      finds: "unavailable",
      layer: Layer.unwrap(
        LinTso.use((oracle) => {
          let dead = false
          const next = oracle.next.pipe(Effect.tapError(() => Effect.sync(() => (dead = true))))
          const refuse = Effect.fail(new TemporarilyUnavailable({ text: "something went wrong earlier" }))
          return Effect.succeed(
            Node.serve(UniqueIds.generate, () =>
              Effect.suspend(() => Effect.map(dead ? refuse : next, (id) => ({ id })))
            )
          )
        })
      )
    },
    {
      bug: "gives out null for its fiftieth id, if it is n0",
      finds: "null-id",
      strict: true,
      layer: Layer.suspend(() => {
        let count = 0
        return Node.serve(UniqueIds.generate, (_request, { dest }) =>
          Effect.sync(() => ({ id: ++count === 50 && dest === "n0" ? null : `${dest}-${count}` }))
        )
      })
    }
  ]
}

export const steppingClocks: Trial = {
  name: "unique ids while clocks step",
  workload: "unique-ids",
  options: {
    nodeCount: 3,
    concurrency: 6,
    rate: 400,
    timeLimit: "4 seconds",
    availability: "total",
    nemesis: ["clock"],
    nemesisInterval: "500 millis",
    nemesisTargets: ["all"],
    clockSkew: "200 millis"
  },
  control: snowflake.layer,
  broken: [
    {
      bug: "restarts the sequence of a millisecond when its clock repeats that millisecond",
      finds: "duplicated",
      layer: Layer.suspend(() => {
        let newest = 0
        let count = 0
        return Node.serve(UniqueIds.generate, (_request, { dest }) =>
          Effect.map(Clock.currentTimeMillis, (now) => {
            count = now === newest ? count + 1 : 0
            newest = now
            return { id: `${dest}-${now}-${count}` }
          })
        )
      })
    }
  ]
}
