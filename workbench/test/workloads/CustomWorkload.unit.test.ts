import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schema } from "effect"
import { Lock, workload as lockWorkload } from "../../../examples/lock.ts"
import * as Rpc from "../../../src/protocol/Rpc.ts"
import * as Rpcs from "../../../src/protocol/Rpcs.ts"
import { LinKv, SeqKv } from "../../../src/services/kv/Kv.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import * as CustomWorkload from "../../workloads/CustomWorkload.ts"

const Tickets = Rpcs.make(Rpc.make("draw", { reply: { ticket: Schema.Int } }))

const next = Option.match({ onNone: () => 1, onSome: (ticket: number) => ticket + 1 })

const keys = { key: Schema.String, value: Schema.Int }

/** Counts tickets in the store atomically. */
const atomic = Tickets.toLayer(
  Effect.gen(function* () {
    const tickets = (yield* LinKv).collection(keys)
    return { draw: () => Effect.map(tickets.update("last", next), (ticket) => ({ ticket })) }
  })
)

/** Reads the last ticket and writes the next. Another node may do the same in between. */
const racy = Tickets.toLayer(
  Effect.gen(function* () {
    const tickets = (yield* SeqKv).collection(keys)
    return {
      draw: Effect.fnUntraced(function* () {
        const ticket = next(yield* tickets.readOption("last"))
        yield* tickets.write("last", ticket)
        return { ticket }
      })
    }
  })
)

const workload = CustomWorkload.make({
  name: "tickets",
  rpcs: Tickets,
  functions: ["draw"],
  generator: () => ({ next: () => ({ f: "draw", value: null }) }),
  invoke: (_operation, { call }) => Effect.map(call(Tickets.draw, {}), ({ ticket }) => ticket),
  check: (operations) =>
    Array.from(
      Map.groupBy(operations, ({ ended }) => ended?.output),
      ([ticket, drawn]) => ({ drawn, ticket })
    )
      .filter(({ drawn, ticket }) => ticket !== undefined && drawn.length > 1)
      .map(({ drawn, ticket }) => ({
        name: "drawn-twice",
        message: `Ticket ${ticket} was drawn ${drawn.length} times.`,
        operations: drawn.flatMap(({ entries }) => entries)
      }))
})

const settings = { nodeCount: 3, rate: 50, timeLimit: "10 seconds", latency: "10 millis" } as const

describe("a custom workload", () => {
  it.effect("finds no anomaly if its invariant holds", () =>
    Effect.gen(function* () {
      const { anomalies, result } = yield* JudgedTest.run(atomic, { ...settings, workload, nemesis: ["loss"] })
      assert.deepStrictEqual([result.valid, anomalies], [true, []])
    })
  )

  it.effect("proves a violation with the operations and the messages between them", () =>
    Effect.gen(function* () {
      const { anomalies, result } = yield* JudgedTest.run(racy, { ...settings, workload })
      assert.isFalse(result.valid)
      assert.match(anomalies[0]!.message, /^Ticket \d+ was drawn \d+ times\.$/)
      assert.isNotEmpty(anomalies[0]!.messages)
      assert.deepStrictEqual(result.results.workload, { validity: false, anomalyTypes: ["drawn-twice"] })
    })
  )

  it.effect("that is defined by a model finds two clients that hold the same lock", () =>
    Effect.gen(function* () {
      const lonely = Lock.toLayer({
        acquire: () => Effect.succeed({ acquired: true }),
        release: () => Effect.succeed({})
      })
      const { anomalies } = yield* JudgedTest.run(lonely, { ...settings, workload: lockWorkload })
      assert.match(
        anomalies[0]!.message,
        /^acquire of [abc] with .*, answered with true, fits nowhere \(\d+\): the state/
      )
      assert.isAtMost(anomalies[0]!.operations.length, 4)
    })
  )
})
