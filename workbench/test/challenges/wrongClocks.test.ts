import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { challenge5c } from "../../../src/challenges/5-log/challenge.ts"
import { challenge6c } from "../../../src/challenges/6-transactions/challenge.ts"
import { Kafka, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import { Durability } from "../../../src/services/storage/Storage.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import * as Simulation from "../../run/Simulation.ts"

const synced = (layer: NodeLayer) => Layer.provide(layer, Layer.succeed(Durability, "synced"))

const hour = 3_600_000
const year = 24 * 365 * hour

const restartAll = (nodes: ReadonlyArray<Simulation.SimulatedNode>) =>
  Effect.gen(function* () {
    yield* Effect.forEach(nodes, ({ crash }) => crash)
    yield* Effect.forEach(nodes, ({ restart }) => restart, { concurrency: "unbounded" })
    yield* Effect.sleep("5 seconds")
  })

describe("a node whose clock is wrong", () => {
  for (const [name, aheadMillis] of Object.entries({
    "two hours ahead": 2 * hour,
    "two hours behind": -2 * hour,
    "at its factory setting in 1970": -56 * year,
    "in the year 2200": 174 * year
  })) {
    const wrong = { size: 3 as const, skewMillis: (id: string) => (id === "n1" ? aheadMillis : 0) }

    it.effect(`hides no record of a log, before and after the clock is corrected: ${name}`, () =>
      Simulation.run(synced(challenge5c.strategies["leaderless"]!.layer), wrong, ({ nodes }) =>
        Effect.gen(function* () {
          const sent: Array<readonly [offset: number, msg: number]> = []
          const sendToEach = Effect.forEach(nodes, (node) =>
            Effect.gen(function* () {
              const msg = sent.length
              sent.push([(yield* node.call(Kafka.send, { key: "k", msg })).offset, msg])
            })
          )
          const expectAll = Effect.gen(function* () {
            yield* Effect.sleep("2 seconds")
            for (const node of nodes) {
              const { msgs } = yield* node.call(Kafka.poll, { offsets: { k: 0 } })
              assert.deepStrictEqual<unknown>(
                msgs["k"],
                sent.toSorted(([a], [b]) => a - b)
              )
            }
          })
          yield* sendToEach
          yield* expectAll
          yield* Effect.andThen(nodes[1].crash, nodes[1].restart)
          yield* sendToEach
          yield* expectAll
          yield* nodes[1].setClock!({ aheadMillis: 0, driftPpm: 0 })
          yield* restartAll(nodes)
          yield* sendToEach
          yield* expectAll
        })
      )
    )

    it.effect(`loses no write of a transaction, before and after the clock is corrected: ${name}`, () =>
      Simulation.run(synced(challenge6c.strategies["replicated"]!.layer), wrong, ({ nodes }) =>
        Effect.gen(function* () {
          let latest = 0
          const writeAndReadEverywhere = Effect.forEach(nodes, (writer) =>
            Effect.gen(function* () {
              latest += 1
              yield* writer.call(Txn.txn, { txn: [["w", 1, latest]] })
              yield* Effect.sleep("2 seconds")
              for (const node of nodes) {
                assert.deepStrictEqual<unknown>((yield* node.call(Txn.txn, { txn: [["r", 1, null]] })).txn, [
                  ["r", 1, latest]
                ])
              }
            })
          )
          yield* writeAndReadEverywhere
          yield* nodes[1].setClock!({ aheadMillis: 0, driftPpm: 0 })
          yield* writeAndReadEverywhere
          yield* restartAll(nodes)
          yield* writeAndReadEverywhere
        })
      )
    )
  }
})
