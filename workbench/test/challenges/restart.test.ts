import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { challenge3c, challenge3d, challenge3e } from "../../../src/challenges/3-broadcast/challenge.ts"
import { challenge4, pnCounter } from "../../../src/challenges/4-counter/challenge.ts"
import { challenge5c } from "../../../src/challenges/5-log/challenge.ts"
import * as Ownership from "../../../src/challenges/5-log/Ownership.ts"
import { challenge6c } from "../../../src/challenges/6-transactions/challenge.ts"
import { findStrategy } from "../../../src/challenges/Challenge.ts"
import { Broadcast, Counter, Kafka, Txn } from "../../../src/protocol/WorkloadCalls.ts"
import * as Simulation from "../../run/Simulation.ts"

/** Long enough for all nodes to receive all items, and to drop them from their logs. */
const quiet = Effect.sleep("60 seconds")

/** A node crashes and restarts. No other node sends anything meanwhile. */
const restart = Effect.fnUntraced(function* ({ crash, restart }: Simulation.SimulatedNode) {
  yield* crash
  yield* Effect.sleep("1 second")
  yield* restart
})

const sorted = (values: ReadonlyArray<unknown>) => values.map(Number).toSorted((a, b) => a - b)

describe("a node that restarts in an idle cluster", () => {
  for (const [name, strategy] of Object.entries({
    replicated: challenge3c.strategies["replicated"]!,
    direct: challenge3d.strategies["direct"]!,
    tree: challenge3d.strategies["tree"]!,
    "hub-450": findStrategy(challenge3e, "hub-450")!
  })) {
    it.effect(`returns all values within a second, even if it was the hub: ${name}`, () =>
      Simulation.run(strategy.layer, { size: 5 }, (cluster) =>
        Effect.gen(function* () {
          const { nodes } = cluster
          const all = Array.from({ length: 50 }, (_, value) => value)
          for (const value of all) {
            yield* nodes[value % 5]!.call(Broadcast.broadcast, { message: value })
          }
          yield* quiet
          yield* restart(nodes[0]!)
          yield* Effect.sleep("1 second")
          assert.deepStrictEqual(sorted((yield* nodes[0]!.call(Broadcast.read, {})).messages), all)
          yield* nodes[0]!.call(Broadcast.broadcast, { message: 50 })
          yield* Effect.sleep("5 seconds")
          for (const client of nodes) {
            assert.deepStrictEqual(sorted((yield* client.call(Broadcast.read, {})).messages), [...all, 50])
          }
        })
      )
    )
  }

  for (const challenge of [challenge4, pnCounter]) {
    for (const name of ["crdt", "deltas", "broadcast-cas"]) {
      it.effect(`continues from its previous count after every restart: ${challenge.id}, ${name}`, () =>
        Simulation.run(challenge.strategies[name]!.layer, { size: 3 }, (cluster) =>
          Effect.gen(function* () {
            const { nodes } = cluster
            let sum = 0
            for (let life = 1; life <= 4; life++) {
              for (const [node, client] of nodes.entries()) {
                // In its second life a node adds less than in its first: the greater total is not the newer one.
                const delta = 10 ** node * (5 - life)
                sum += delta
                yield* client.call(Counter.add, { delta })
              }
              yield* quiet
              for (const client of nodes) {
                assert.strictEqual((yield* client.call(Counter.read, {})).value, sum)
              }
              yield* restart(nodes[0]!)
              yield* Effect.sleep("1 second")
              assert.strictEqual((yield* nodes[0]!.call(Counter.read, {})).value, sum)
            }
          })
        )
      )
    }
  }

  for (const name of ["leaderless", "replicated"]) {
    it.effect(`keeps all records and commits, and never reuses an offset: ${name}`, () =>
      Simulation.run(challenge5c.strategies[name]!.layer, { size: 3 }, (cluster) =>
        Effect.gen(function* () {
          const { nodes } = cluster
          const ids = nodes.map(({ id }) => id)
          const keys = ids.map((id) =>
            Array.from({ length: 100 }, (_, key) => String(key)).find((key) => Ownership.rendezvous(ids)(key) === id)!
          )
          const records = new Map(keys.map((key): [string, Array<readonly [number, unknown]>] => [key, []]))
          const send = Effect.fnUntraced(function* (turn: number) {
            for (const [index, key] of keys.entries()) {
              const msg = `${key} ${turn}`
              const { offset } = yield* nodes[(index + turn) % 3]!.call(Kafka.send, { key, msg })
              records.get(key)!.push([offset, msg])
            }
          })
          for (let turn = 0; turn < 3; turn++) {
            yield* send(turn)
          }
          yield* nodes[1]!.call(Kafka.commit_offsets, { offsets: { [keys[0]!]: 2 } })
          yield* quiet
          for (let life = 1; life <= 2; life++) {
            yield* restart(nodes[0]!)
            yield* send(10 * life)
            yield* send(10 * life + 1)
            yield* Effect.sleep("3 seconds")
            for (const client of nodes) {
              const { msgs } = yield* client.call(Kafka.poll, {
                offsets: Object.fromEntries(keys.map((key) => [key, 0]))
              })
              assert.deepStrictEqual<unknown>(
                msgs,
                Object.fromEntries(Array.from(records, ([key, of]) => [key, of.toSorted(([a], [b]) => a - b)]))
              )
            }
            const committed = yield* nodes[0]!.call(Kafka.list_committed_offsets, { keys })
            assert.deepStrictEqual(committed.offsets, { [keys[0]!]: 2 })
          }
          for (const of of records.values()) {
            const offsets = of.map(([offset]) => offset)
            // Nodes that assign offsets without reaching an owner keep no order among each other.
            if (challenge5c.strategies[name]!.needs.write.length > 0) {
              assert.deepStrictEqual(offsets, sorted(offsets))
            }
            assert.strictEqual(new Set(offsets).size, of.length)
          }
        })
      )
    )
  }

  it.effect("never reuses an offset if it crashed twice without replicating the offsets in between", () =>
    Simulation.run(challenge5c.strategies["replicated"]!.layer, { size: 3 }, (cluster) =>
      Effect.gen(function* () {
        const { nodes } = cluster
        const ids = nodes.map(({ id }) => id)
        const key = Array.from({ length: 100 }, (_, key) => String(key)).find(
          (key) => Ownership.rendezvous(ids)(key) === ids[0]
        )!
        const offsets: Array<number> = []
        for (let life = 0; life < 3; life++) {
          offsets.push((yield* nodes[0]!.call(Kafka.send, { key, msg: life })).offset)
          yield* nodes[0]!.crash
          yield* nodes[0].restart
        }
        assert.strictEqual(new Set(offsets).size, 3)
        assert.deepStrictEqual(offsets, sorted(offsets))
      })
    )
  )

  it.effect("never reuses an unreplicated offset of a leaderless log, or assigns one that polls have passed", () =>
    Simulation.run(challenge5c.strategies["leaderless"]!.layer, { size: 3 }, (cluster) =>
      Effect.gen(function* () {
        const { heal, nodes, partition } = cluster
        const offsets: Array<number> = []
        const send = Effect.fnUntraced(function* (node: number) {
          offsets.push((yield* nodes[node]!.call(Kafka.send, { key: "a", msg: offsets.length })).offset)
        })
        yield* send(0)
        yield* quiet
        for (let life = 0; life < 3; life++) {
          // The node continues alone while it is cut off. When it crashes, it loses the values that it assigned
          // meanwhile.
          yield* partition([nodes[0]], [nodes[1], nodes[2]])
          for (let record = 0; record < 500; record++) {
            yield* send(0)
          }
          yield* send(1)
          yield* nodes[0]!.crash
          yield* heal
          yield* nodes[0].restart
          yield* send(0)
          yield* Effect.sleep("5 seconds")
          const { msgs } = yield* nodes[2]!.call(Kafka.poll, { offsets: { a: 0 } })
          assert.strictEqual(msgs["a"]!.at(-1)![0], offsets.at(-1))
        }
        assert.strictEqual(new Set(offsets).size, offsets.length)
      })
    )
  )

  for (const [what, node] of [
    ["the hub", 0],
    ["another", 7]
  ] as const) {
    it.effect(`does not delay polls for long in a large leaderless cluster: ${what}`, () =>
      Simulation.run(challenge5c.strategies["leaderless"]!.layer, { size: 10 }, (cluster) =>
        Effect.gen(function* () {
          const { nodes } = cluster
          yield* nodes[3]!.call(Kafka.send, { key: "a", msg: "before" })
          yield* quiet
          yield* restart(nodes[node]!)
          yield* nodes[4]!.call(Kafka.send, { key: "a", msg: "after" })
          yield* Effect.sleep("2 seconds")
          for (const client of nodes) {
            const { msgs } = yield* client.call(Kafka.poll, { offsets: { a: 0 } })
            assert.deepStrictEqual(
              msgs["a"]!.map(([, msg]) => msg),
              ["before", "after"]
            )
          }
        })
      )
    )
  }

  it.effect("recovers the registers, receives other nodes' writes, and has its new writes win everywhere", () =>
    Simulation.run(challenge6c.strategies["replicated"]!.layer, { size: 3 }, (cluster) =>
      Effect.gen(function* () {
        const { nodes } = cluster
        const write = (node: number, key: number, value: unknown) =>
          nodes[node]!.call(Txn.txn, { txn: [["w", key, value as number]] })
        const read = (node: number) =>
          Effect.map(
            nodes[node]!.call(Txn.txn, { txn: [0, 1, 2, 3].map((key) => ["r", key, null] as const) }),
            ({ txn }) => txn.map(([, , value]) => value)
          )
        for (const node of [0, 1, 2]) {
          yield* write(node, node, "old")
        }
        yield* quiet
        yield* restart(nodes[0]!)
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual(yield* read(0), ["old", "old", "old", null])
        yield* write(0, 1, "new of n0")
        yield* write(1, 2, "new of n1")
        yield* write(0, 3, "new of n0")
        yield* Effect.sleep("1 second")
        for (const node of [0, 1, 2]) {
          assert.deepStrictEqual(yield* read(node), ["old", "new of n0", "new of n1", "new of n0"])
        }
      })
    )
  )
})
