import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { availableAppend } from "../../../../src/challenges/append/challenge.ts"
import { challenge5c } from "../../../../src/challenges/5-log/challenge.ts"
import * as Ownership from "../../../../src/challenges/5-log/Ownership.ts"
import { Kafka, ListAppend } from "../../../../src/protocol/WorkloadCalls.ts"
import { Durability } from "../../../../src/services/storage/Storage.ts"
import type { NodeLayer } from "../../../../src/services/node/NodeProgram.ts"
import * as Simulation from "../../../run/Simulation.ts"

const synced = (layer: NodeLayer) => Layer.provide(layer, Layer.succeed(Durability, "synced"))

/** A log that the first of these nodes owns, where logs have owners. */
const keyOf = ([first, ...others]: ReadonlyArray<Simulation.SimulatedNode>) => {
  const ownerOf = Ownership.rendezvous([first!, ...others].map(({ id }) => id))
  return Array.from({ length: 100 }, (_, key) => String(key)).find((key) => ownerOf(key) === first!.id)!
}

/** The records that a node returns for a log. */
const poll = (node: Simulation.SimulatedNode, key: string) =>
  Effect.map(node.call(Kafka.poll, { offsets: { [key]: 0 } }), ({ msgs }) => msgs[key] ?? [])

describe("a node that records its progress on disk", () => {
  for (const name of ["leaderless", "replicated"]) {
    it.effect(`accepts sends after a restart while all other nodes are down: ${name}`, () =>
      Simulation.run(synced(challenge5c.strategies[name]!.layer), { size: 3 }, ({ nodes }) =>
        Effect.gen(function* () {
          const key = keyOf(nodes)
          const offsets: Array<number> = []
          const send = Effect.fnUntraced(function* () {
            offsets.push((yield* nodes[0].call(Kafka.send, { key, msg: offsets.length })).offset)
          })
          yield* Effect.repeat(send(), { times: 4 })
          yield* Effect.forEach(nodes, ({ crash }) => crash)
          yield* nodes[0].restart
          yield* Effect.repeat(send(), { times: 4 })
          assert.deepStrictEqual(yield* nodes[0].call(Kafka.list_committed_offsets, { keys: [key] }), { offsets: {} })

          yield* Effect.forEach([nodes[1], nodes[2]], ({ restart }) => restart)
          yield* Effect.sleep("5 seconds")
          const expected = offsets.map((offset, msg) => [offset, msg] as const)
          assert.deepStrictEqual(
            offsets,
            offsets.toSorted((a, b) => a - b)
          )
          for (const node of nodes) {
            assert.deepStrictEqual<unknown>(yield* poll(node, key), expected)
          }
        })
      )
    )
  }

  it.effect("does not reuse an offset that it failed to sync before a crash", () =>
    Simulation.run(synced(challenge5c.strategies["leaderless"]!.layer), { size: 3 }, ({ heal, nodes, partition }) =>
      Effect.gen(function* () {
        const key = keyOf(nodes)
        const send = (msg: string) => nodes[0].call(Kafka.send, { key, msg })
        yield* send("before")
        yield* Effect.sleep("5 seconds")
        nodes[0].disk!.setFault("failing")
        const many = Array.from({ length: 100 }, (_, turn) => turn)
        yield* Effect.forEach(many, (turn) => Effect.flip(send(`not taken ${turn}`)))
        yield* Effect.sleep("1 second")
        // Time does not tell how far it came, either.
        yield* nodes[0].setClock!({ aheadMillis: -3_600_000, driftPpm: 0 })
        yield* nodes[0].crash
        nodes[0].disk!.setFault(undefined)
        yield* partition([nodes[0]], [nodes[1], nodes[2]])
        yield* nodes[0].restart
        yield* Effect.forEach(many, (turn) => send(`after ${turn}`))
        yield* heal
        yield* Effect.sleep("10 seconds")
        const seen = yield* poll(nodes[0], key)
        assert.includeMembers(
          seen.map(([, msg]) => msg),
          ["before", ...many.map((turn) => `after ${turn}`)]
        )
        for (const node of [nodes[1], nodes[2]]) {
          assert.deepStrictEqual(yield* poll(node, key), seen)
        }
      })
    )
  )

  it.effect("accepts list-append transactions after a restart", () =>
    Simulation.run(synced(availableAppend.strategies["leaderless"]!.layer), { size: 2 }, ({ nodes }) =>
      Effect.gen(function* () {
        const append = (element: number) => nodes[0].call(ListAppend.txn, { txn: [["append", 1, element]] })
        yield* append(1)
        yield* Effect.forEach(nodes, ({ crash }) => crash)
        yield* nodes[0].restart
        yield* append(2)
        yield* nodes[1].restart
        yield* Effect.sleep("5 seconds")
        for (const node of nodes) {
          assert.deepStrictEqual<unknown>((yield* node.call(ListAppend.txn, { txn: [["r", 1, null]] })).txn, [
            ["r", 1, [1, 2]]
          ])
        }
      })
    )
  )
})
