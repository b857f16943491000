import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import { usesDurability, withSamples } from "../../plan/Challenges.ts"
import { challenges } from "../../../src/challenges/registry.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { Durability } from "../../../src/services/storage/Storage.ts"
import { Storage, StorageOfNode } from "../../../src/services/storage/Storage.ts"
import * as TestNode from "../../../test/support/services/TestNode.ts"
import * as TestStore from "../../../test/support/services/TestStore.ts"
import { official, run } from "../support/challenges/runs.ts"

describe.each(challenges)("a small test of $id", (challenge) => {
  it.effect.each(withSamples(challenge))("is valid with the strategy %s", ([, { layer }]) =>
    Effect.gen(function* () {
      const { history, problems } = yield* run(layer, challenge.workload, {
        ...official(challenge),
        nodeCount: Math.min(challenge.flags.nodeCount, 5),
        rate: 30,
        timeLimit: "3 seconds",
        nemesis: []
      })
      assert.deepStrictEqual(problems, [])
      assert.isAbove(history.length, 100)
    })
  )
})

describe.each(challenges)("the strategies of $id", (challenge) => {
  it.effect.each(withSamples(challenge))(
    "use their disk for synced data if they support --durability: %s",
    ([, strategy]) =>
      Effect.gen(function* () {
        let isUsed = false
        const open = () => {
          isUsed = true
          return Effect.die("no disk in this test")
        }
        const disk = Layer.succeed(StorageOfNode, () => Layer.succeed(Storage, Storage.of({ open })))
        const settings = Layer.merge(Layer.succeed(Durability, "synced"), disk)
        const { peer } = TestStore.make()
        const node = yield* TestNode.run(strategy.layer, { settings, peers: { "seq-kv": peer, "lin-kv": peer } })
        yield* Effect.forkScoped(node.init, { startImmediately: true })
        yield* TestClock.adjust("1 second")
        assert.strictEqual(isUsed, usesDurability(strategy))
      })
  )
})

describe.each(challenges.filter(({ flags }) => flags.nodeCount > 1))("the nodes of $id", (challenge) => {
  it.effect("may be named like members of Object", () =>
    Effect.gen(function* () {
      const { layer } = Object.values(challenge.strategies)[0]!
      const { history, problems } = yield* run(layer, challenge.workload, {
        ...official(challenge),
        nodeCount: 3,
        nodeNames: ["toString", "valueOf", "__proto__"].map((name) => NodeId.make(name)),
        concurrency: 6,
        rate: 30,
        timeLimit: "3 seconds",
        nemesis: ["partition", "clock", "pause"],
        nemesisInterval: "1 second"
      })
      assert.deepStrictEqual(problems, [])
      assert.isAbove(history.length, 100)
    })
  )
})
