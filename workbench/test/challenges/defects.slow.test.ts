import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { challenges } from "../../../src/challenges/registry.ts"
import { Durability } from "../../../src/services/storage/Storage.ts"
import * as LibraryLog from "../../data/LibraryLog.ts"
import { usesDurability, withSamples } from "../../plan/Challenges.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"

describe.each(challenges)("under crashes, partitions and failing disks, a node of $id", (challenge) => {
  it.effect.each(withSamples(challenge))("logs no defect and no mistaken result: %s", ([, strategy]) =>
    Effect.gen(function* () {
      const disk = usesDurability(strategy) ? Layer.succeed(Durability, "synced") : Layer.empty
      const { record } = yield* JudgedTest.run(Layer.provide(strategy.layer, disk), {
        workload: challenge.workload,
        nodeCount: Math.min(challenge.flags.nodeCount, 3),
        concurrency: 6,
        rate: 20,
        timeLimit: "6 seconds",
        nemesis: ["crash", "partition", "disk"],
        nemesisInterval: "1 second"
      })
      assert.includeMembers(
        record.history.map(({ f }) => f),
        ["start-crash", "start-disk"]
      )
      assert.deepStrictEqual(LibraryLog.remarks(record.logs), [])
    })
  )
})
