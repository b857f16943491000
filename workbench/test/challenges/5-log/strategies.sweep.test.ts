import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Record } from "effect"
import { challenge5a, challenge5b, challenge5c } from "../../../../src/challenges/5-log/challenge.ts"
import * as Ownership from "../../../../src/challenges/5-log/Ownership.ts"
import { Kafka, Offsets } from "../../../../src/protocol/WorkloadCalls.ts"
import type { NodeId } from "../../../../src/protocol/NodeId.ts"
import { Durability, type DurabilityLevel } from "../../../../src/services/storage/Storage.ts"
import { calls, type History } from "../../../record/History.ts"
import { kafka as scenario } from "../../../testbed/wrong/kafka.ts"
import * as Simulation from "../../../run/Simulation.ts"
import { sweep } from "../../support/sweep.ts"
import { crashes, run, unreliable } from "../../support/challenges/runs.ts"

const seeds = sweep(2)

const options = {
  nodeCount: 3,
  concurrency: 12,
  rate: 200,
  timeLimit: "4 seconds",
  recovery: "5 seconds",
  latency: "5 millis"
} as const

/** The strategies that keep their records in the store, and those of 5c, except for designs that keep their flaws. */
const overStore = Record.filter(
  challenge5b.strategies,
  ({ keepsFlaws, survivesCrash }) => !keepsFlaws && !!survivesCrash
)
const strategies = { ...overStore, ...Record.filter(challenge5c.strategies, ({ keepsFlaws }) => !keepsFlaws) }

/** The record of each send that was acknowledged: its log, its offset, and when the send began and ended. */
const sends = (history: History) =>
  calls(history).flatMap(({ completion, invocation }) => {
    if (invocation.f !== "send" || completion?.type !== "ok") {
      return []
    }
    const [[, key, [offset]]] = completion.value as [[string, string, [number, unknown]]]
    const client = invocation.process as number
    return [{ client, key, offset, began: invocation.index, ended: completion.index }]
  })

/** The records that each poll returned, by log. */
const polls = (history: History) =>
  calls(history).flatMap(({ completion, invocation }) => {
    if (invocation.f !== "poll" || completion?.type !== "ok") {
      return []
    }
    const [[, logs]] = completion.value as [[string, Offsets]]
    return Object.entries(logs as unknown as Record<string, ReadonlyArray<readonly [number, unknown]>>)
  })

/** Offsets increase. If a log has no owner, they increase per node, and a node's clients are `apart` numbers apart. */
const assertOrdered = (history: History, apart = 1) => {
  const acknowledged = sends(history)
  assert.isAbove(acknowledged.length, 10)
  const places = acknowledged.map(({ key, offset }) => `${key} ${offset}`)
  assert.strictEqual(new Set(places).size, places.length, "offsets are distinct")
  for (const of of Map.groupBy(acknowledged, ({ client, key }) => `${key} of ${client % apart}`).values()) {
    for (const earlier of of) {
      for (const later of of) {
        if (earlier.ended < later.began) {
          assert.isBelow(earlier.offset, later.offset)
        }
      }
    }
  }
}

/** The records of each log that any poll returned, by offset. */
const shown = (history: History) => {
  const logs = new Map<string, Map<number, unknown>>()
  for (const [key, records] of polls(history)) {
    const log = logs.get(key) ?? new Map<number, unknown>()
    logs.set(key, log)
    for (const [offset, record] of records) {
      if (log.has(offset)) {
        assert.deepStrictEqual(record, log.get(offset), "all see the same record")
      }
      log.set(offset, record)
    }
  }
  assert.isNotEmpty([...logs])
  for (const log of logs.values()) {
    assert.strictEqual(new Set(log.values()).size, log.size, "nothing is appended twice")
  }
  return logs
}

const assertContiguous = (history: History) => {
  for (const log of shown(history).values()) {
    assert.strictEqual(Math.max(...log.keys()), log.size - 1, "offsets are dense")
  }
  for (const [, records] of polls(history)) {
    for (const [index, [offset]] of records.entries()) {
      assert.strictEqual(offset, records[0]![0] + index, "a poll skips nothing")
    }
  }
}

/** Offsets have gaps, but between its first and last record a poll returns every record that any other poll does. */
const assertUnskipped = (history: History) => {
  const logs = new Map(Array.from(shown(history), ([key, log]) => [key, [...log.keys()].toSorted((a, b) => a - b)]))
  for (const [key, records] of polls(history)) {
    const offsets = records.map(([offset]) => offset)
    const all = logs.get(key)!
    const first = all.indexOf(offsets[0] ?? -1)
    assert.deepStrictEqual(offsets, offsets.length === 0 ? [] : all.slice(first, first + offsets.length))
  }
}

describe("the log's strategies", () => {
  it.effect("keep a log on a single node", () =>
    Effect.gen(function* () {
      const layer = challenge5a.strategies["in-memory"]!.layer
      const { history, problems } = yield* run(layer, "kafka", { ...options, nodeCount: 1, finalReads: true })
      assert.deepStrictEqual(problems, [])
      assert.deepStrictEqual(
        calls(history).filter(({ completion, invocation }) => invocation.f !== "crash" && completion?.type !== "ok"),
        []
      )
      assertOrdered(history)
      assertContiguous(history)
    })
  )

  for (const [name, { layer, needs }] of Object.entries(strategies)) {
    it.effect.each([
      { what: "nodes are cut off", faults: { nemesis: ["partition"], nemesisInterval: "1 second" } as const },
      { what: "messages are lost, repeated and late", faults: { faults: unreliable } },
      {
        what: "all of this happens",
        // A partition may last for the first four seconds.
        faults: {
          faults: unreliable,
          nemesis: ["partition", "pause"],
          nemesisInterval: "1 second",
          timeLimit: "8 seconds"
        } as const
      }
    ])(`${name}: lose, repeat and skip no record if $what`, ({ faults }) =>
      Effect.forEach(seeds, (seed) =>
        Effect.gen(function* () {
          const { history, problems } = yield* run(layer, "kafka", { ...options, ...faults, finalReads: true, seed })
          assert.deepStrictEqual(problems, [])
          // Nodes that assign offsets without reaching another server have to leave gaps.
          if (needs.write.length === 0) {
            assertOrdered(history, options.nodeCount)
            assertUnskipped(history)
          } else {
            assertOrdered(history)
            assertContiguous(history)
          }
        })
      )
    )
  }

  for (const [name, { layer }] of Object.entries(strategies)) {
    it.effect(`${name}: pass the scenario that catches nodes that lose committed offsets`, () =>
      Effect.forEach(seeds, (seed) =>
        Effect.gen(function* () {
          const { problems } = yield* run(layer, "kafka", { ...scenario.options, seed })
          assert.deepStrictEqual(problems, [])
        })
      )
    )
  }

  for (const [name, { layer }] of Object.entries(overStore)) {
    it.effect.each([
      { what: "nodes crash one after another", setting: {} },
      { what: "all nodes crash at once", setting: { nemesisTargets: ["all"] } as const },
      { what: "a node crashes permanently", setting: { nemesis: ["crash-for-good"] } as const },
      {
        what: "all faults are combined",
        setting: {
          nemesis: ["partition", "pause", "crash", "clock"],
          faults: unreliable,
          latencyDist: "exponential"
        } as const
      }
    ])(`${name}: keep acknowledged records and commits if $what`, ({ setting }) =>
      Effect.forEach(seeds, (seed) =>
        Effect.gen(function* () {
          const { history, problems } = yield* run(layer, "kafka", {
            ...options,
            latency: "20 millis",
            concurrency: 30,
            timeLimit: "8 seconds",
            recovery: "10 seconds",
            finalReads: true,
            nemesis: ["crash"],
            nemesisInterval: "1.5 seconds",
            seed,
            ...setting
          })
          assert.deepStrictEqual(problems, [])
          assertOrdered(history)
          assertContiguous(history)
        })
      )
    )

    it.effect(`${name}: keep all acknowledged records at their offsets after crashes`, () =>
      Effect.forEach(seeds, (seed) =>
        Effect.gen(function* () {
          const { history, problems } = yield* run(layer, "kafka", {
            ...options,
            nemesis: ["crash"],
            nemesisInterval: "0.7 seconds",
            seed
          })
          assert.isAbove(crashes(history), 1)
          assert.deepStrictEqual(problems, [])
          assertOrdered(history)
          assertContiguous(history)
        })
      )
    )
  }
})

describe("leaderless logs", () => {
  it.effect("never reuse an offset, skip no record, and agree on all nodes if nodes restart", () =>
    Effect.forEach(sweep(20), (seed) =>
      Effect.gen(function* () {
        const layer = challenge5c.strategies["leaderless"]!.layer
        const faults = { nemesis: ["crash"], nemesisInterval: "0.7 seconds" } as const
        const { history, problems } = yield* run(layer, "kafka", { ...options, ...faults, finalReads: true, seed })
        assert.isAbove(crashes(history), 1)
        // Records that a node had sent to no peer are lost with it, and show up as skips.
        assert.deepStrictEqual(
          problems.filter((problem) => !/^(unseen|lost-write|lost-commit|nonmonotonic-commit|.*skip)/.test(problem)),
          []
        )
        assertOrdered(history, options.nodeCount)
        assertUnskipped(history)
      })
    )
  )
})

/** A key that the first node owns. */
const keyOf = (nodes: ReadonlyArray<{ readonly id: NodeId }>) => {
  const ids = nodes.map(({ id }) => id)
  return Array.from({ length: 100 }, (_, index) => String(index)).find(
    (key) => Ownership.rendezvous(ids)(key) === ids[0]
  )!
}

const owned = (level: DurabilityLevel) =>
  Layer.provide(strategies["replicated"]!.layer, Layer.succeed(Durability, level))

/** The records that the other nodes have after a log's owner has acknowledged two records and crashed. */
const recordsElsewhere = (level: DurabilityLevel) =>
  Simulation.run(
    owned(level),
    { size: 3 },
    Effect.fnUntraced(function* ({ nodes }) {
      const key = keyOf(nodes)
      // Sent to another node than its owner, as half of all sends are, or to the owner itself.
      for (const [msg, client] of [nodes[1], nodes[0]].entries()) {
        assert.strictEqual((yield* client.call(Kafka.send, { key, msg })).offset, msg)
      }
      yield* nodes[0].crash
      yield* Effect.sleep("5 seconds")
      return yield* Effect.forEach(nodes.slice(1), (node) =>
        Effect.map(node.call(Kafka.poll, { offsets: { [key]: 0 } }), ({ msgs }) => msgs[key] ?? [])
      )
    })
  )

describe("an acknowledged record whose owner crashes", () => {
  it.effect("survives on every other node if it was replicated first", () =>
    Effect.gen(function* () {
      for (const log of yield* recordsElsewhere("replicated")) {
        assert.deepStrictEqual(log, [
          [0, 0],
          [1, 1]
        ])
      }
    })
  )

  it.effect("is lost if only the owner had it", () =>
    Effect.gen(function* () {
      for (const log of yield* recordsElsewhere("memory")) {
        assert.isBelow(log.length, 2)
      }
    })
  )

  it.effect("is not acknowledged as replicated while no other node is reachable", () =>
    Simulation.run(
      owned("replicated"),
      { size: 3 },
      Effect.fnUntraced(function* ({ heal, nodes, partition }) {
        const [owner, ...others] = nodes
        const key = keyOf(nodes)
        // A node that has just started and reaches no peer accepts no sends.
        yield* Effect.sleep("1 second")
        yield* partition([owner], others)
        const sending = yield* Effect.forkChild(owner.call(Kafka.send, { key, msg: "record" }))
        yield* Effect.sleep("2 seconds")
        assert.isUndefined(sending.pollUnsafe())
        yield* heal
        assert.strictEqual((yield* Fiber.join(sending)).offset, 0)
      })
    )
  )
})
