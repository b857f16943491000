/** Upgrades a service node by node, under crashes, partitions and snapshots. Each seed draws its change of schema. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Random } from "effect"
import { TestClock } from "effect/testing"
import { earlySnapshots, NodeLimits } from "../../src/services/shared/NodeLimits.ts"
import { type Entry, type Library, Ledger, layerOf, type Version, versions } from "../support/services/ledger.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

const changes: ReadonlyArray<readonly [string, from: Version, to: Version]> = [
  ["a new command", "first", "cancel"],
  ["a new optional field", "first", "optional"],
  ["a new required field", "first", "required"],
  ["a removed field", "required", "first"],
  ["a downgrade", "all", "first"]
]

const upgrade = Effect.fnUntraced(function* (library: Library, from: Version, to: Version) {
  const nodeIds = ["n0", "n1", "n2"]
  const version = new Map(nodeIds.map((id) => [id, from]))
  const hasOpaqueSnapshots = yield* Random.nextBoolean
  const layer = (id: string) => layerOf(library, version.get(id)!, { strict: true, hasOpaqueSnapshots })
  const settings = Layer.succeed(NodeLimits, earlySnapshots)
  const cluster = yield* TestCluster.start(layer, { nodes: 3, durability: "synced", latency: "5 millis", settings })
  const up = new Set(nodeIds)
  const [written, acknowledged] = [new Map<number, Entry>(), new Map<number, number>()]

  const restart = Effect.fnUntraced(function* (id: string, next: Version) {
    version.set(id, next)
    const reply = yield* cluster.restart(id)
    if (reply.type === "init_ok") {
      return void up.add(id)
    }
    assert.match(String(reply["text"]), /record \d+ does not match this node's schema/)
    up.delete(id)
    yield* cluster.crash(id)
  })

  /** Reads a node's entries, if it answers. None is damaged, and under Raft each is at its acknowledged position. */
  const read = Effect.fnUntraced(function* (id: string) {
    const entries = Option.getOrUndefined(yield* Effect.option(cluster.call(id, Ledger.read, {})))?.entries
    entries?.forEach((entry) => assert.deepStrictEqual(entry, written.get(entry.id), `an entry at ${id}`))
    for (const [entry, position] of library === "Raft" && entries ? acknowledged : []) {
      assert.strictEqual(entries![position]?.id, entry, `the position ${position} at ${id}`)
    }
    return entries?.map((entry) => entry.id).toSorted((a, b) => a - b)
  })

  const traffic = Effect.gen(function* () {
    for (let count = 0; count < 10 && up.size > 0; count++) {
      const id = yield* Effect.orDie(Random.choice([...up]))
      const entry = { ...(yield* Effect.orDie(Random.choice(versions[version.get(id)!].entries))), id: written.size }
      written.set(entry.id, entry)
      const reply = yield* Effect.option(cluster.call(id, Ledger.add, { entry }))
      Option.map(reply, ({ position }) => acknowledged.set(entry.id, position))
    }
    yield* Effect.forEach(up, read)
  })

  yield* traffic
  for (const id of yield* Random.shuffle(nodeIds)) {
    yield* restart(id, to)
    // An operator takes back an upgrade that a node has refused.
    yield* up.has(id) ? Effect.void : restart(id, from)
    const victim = yield* Effect.orDie(Random.choice(nodeIds))
    const fault = yield* Random.nextIntBetween(0, 2)
    yield* fault === 0 ? cluster.isolate(victim) : fault === 1 ? restart(victim, version.get(victim)!) : Effect.void
    yield* TestClock.adjust("1500 millis")
    yield* traffic
    yield* cluster.heal
  }

  yield* Effect.forEach(nodeIds, (id) => restart(id, "all"))
  yield* TestClock.adjust("8 seconds")
  const [first, ...others] = yield* Effect.forEach(nodeIds, read)
  assert.includeMembers(first!, [...acknowledged.keys()])
  assert.isAtLeast(acknowledged.size, 10)
  assert.deepStrictEqual(others, [first, first])
})

describe.each(["Raft", "replication"] as const)("A strict service on %s", (library) => {
  const seeds = Array.from({ length: 15 }, (_, seed) => [changes[seed % changes.length]![0], seed] as const)
  it.effect.each(seeds)("gives no wrong answer during %s, and its replicas agree afterwards, seed %i", ([, seed]) => {
    const [, from, to] = changes[seed % changes.length]!
    return Random.withSeed(upgrade(library, from, to), `${process.env["PROPERTY_SEED"] ?? "1"} ${seed}`)
  })
})
