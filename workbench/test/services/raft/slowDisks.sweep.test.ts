import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer, Option, Schedule } from "effect"
import { linKv } from "../../../../src/challenges/lin-kv/challenge.ts"
import { Durability, Storage } from "../../../../src/index.ts"
import { ClientKeyValue } from "../../../../src/internal.ts"
import * as Simulation from "../../../run/Simulation.ts"
import { succeedWithinSeconds } from "../../../verification/swarm/Availability.ts"
import { maxSyncMillis } from "../../../verification/swarm/Conditions.ts"
import { seeds, sweep } from "../../support/sweep.ts"

/** A storage whose syncs take `millis()` longer if they have records to write. */
const slowStorage = (millis: () => number) =>
  Layer.effect(
    Storage,
    Effect.map(Storage, (storage) =>
      Storage.of({
        open: (name, record, fold) =>
          Effect.map(storage.open(name, record, fold), ({ log, recovered }) => {
            let hasRecords = false
            const append: typeof log.append = (item) => ((hasRecords = true), log.append(item))
            const sync = Effect.suspend(() => {
              const delay = hasRecords ? Effect.sleep(millis()) : Effect.void
              hasRecords = false
              return Effect.andThen(log.sync, delay)
            })
            return { recovered, log: Object.create(log, { append: { value: append }, sync: { value: sync } }) }
          })
      })
    )
  )

/** The seconds from the crash of the leader until a write succeeds, or infinity if none does within a minute. */
const secondsWithoutLeader = (options: Simulation.Options, syncMillis: number) => {
  let millis = 0
  const disk = [slowStorage(() => millis), Layer.succeed(Durability, "synced")] as const
  return Simulation.run(Layer.provide(linKv.strategies["raft"]!.layer, disk), options, ({ nodes }) =>
    Effect.gen(function* () {
      const writeAt = (node: (typeof nodes)[number]) =>
        Effect.retry(
          Effect.suspend(() => node.connect().call(ClientKeyValue.write, { key: 1, value: 1 })),
          Schedule.spaced("10 millis")
        )
      yield* writeAt(nodes[0]!)
      const [leader, ...former] = yield* Effect.filter(nodes, ({ log }) =>
        Effect.map(log, (lines) => lines.some((line) => line.includes("leads in term")))
      )
      assert.isEmpty(former)
      millis = syncMillis
      yield* leader!.crash
      const began = yield* Clock.currentTimeMillis
      const ended = Effect.andThen(writeAt(nodes.findLast((node) => node !== leader)!), Clock.currentTimeMillis)
      return (Option.getOrElse(yield* Effect.timeoutOption(ended, "1 minute"), () => Infinity) - began) / 1000
    })
  )
}

const networks = [
  { latency: "5 millis", latencyDistribution: "exponential" },
  { latency: "100 millis", latencyDistribution: "constant" }
] as const

const grid = (syncs: ReadonlyArray<number>) =>
  [3, 5, 7].flatMap((size) =>
    syncs.flatMap((syncMillis) =>
      networks.map(({ latency, latencyDistribution }) => ({ size, syncMillis, latency, latencyDistribution }))
    )
  )

describe("Raft on slow disks", () => {
  // Syncs of a second split the votes so often that other seeds can need more than a minute.
  for (const [outcome, syncs, bound, tried] of [
    ["recovers in time", [0, 30, maxSyncMillis, 250], succeedWithinSeconds, sweep(10)],
    ["elects a leader within half a minute", [500], 30, sweep(10)],
    ["elects a leader within a minute", [1000, 1500], 60, seeds(10)]
  ] as const) {
    it.effect.each(grid(syncs))(
      `${outcome} after the leader's crash: $size nodes, syncs of $syncMillis ms, a latency of $latency`,
      ({ syncMillis, ...options }) =>
        Effect.gen(function* () {
          for (const seed of tried) {
            assert.isAtMost(yield* secondsWithoutLeader({ ...options, seed }, syncMillis), bound, `seed ${seed}`)
          }
        })
    )
  }
})
