import { assert, it } from "glomers/vitest"
import { Broadcast } from "glomers/protocol"
import { Effect } from "effect"
import { programNamed } from "../../support/nodes/programs.ts"

const guests = `${import.meta.dirname}/../../fixtures/guests`

it.simulate(
  "a program in WebAssembly is tested with a workload",
  { program: `${guests}/echo.wasm` },
  {
    workload: "echo",
    nodeCount: 2,
    timeLimit: "5 seconds",
    seeds: 3
  }
)

it.cluster(
  "a program in JavaScript runs as a cluster that the test controls",
  { program: programNamed("sends-once") },
  { size: 2 },
  ({ nodes: [one, two] }) =>
    Effect.gen(function* () {
      yield* one.call(Broadcast.broadcast, { message: 7 })
      yield* Effect.sleep("1 hour")
      assert.deepStrictEqual((yield* two.call(Broadcast.read, {})).messages, [7])
    })
)
