import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { official } from "../../../src/challenges/Official.ts"
import { execute } from "../../plan/execute.ts"
import { fromArguments } from "../../plan/Scenario.ts"
import { planOf, scenarioOf } from "../../plan/ScenarioPlan.ts"
import { seedOf } from "../../plan/TestPlan.ts"
import { plans } from "../../plan/TestRequest.ts"
import { idleFaults } from "../../record/FaultsInForce.ts"
import { parseFlags } from "./parseFlags.ts"

/** The plan of a run so short that it has only its first partition. */
const plan = Effect.fnUntraced(function* (challenge: string, flags: ReadonlyArray<string>, seed?: number) {
  const given = yield* parseFlags(["--time-limit", "0.01", "--recovery", "0", ...flags])
  const [one] = yield* plans({ ...given, challenge, seed, nodeNames: Option.none() })
  return one!
})

const isCut = (...test: Parameters<typeof plan>) =>
  Effect.map(Effect.flatMap(plan(...test), execute), ({ history }) => !idleFaults(history).includes("partition"))

const withPartitions = Object.entries(official).flatMap(([id, { flags }]) => ("nemesis" in flags ? [id] : []))

describe("a test without a seed", () => {
  it.effect.each(
    [
      ...withPartitions.map((id) => [id]),
      ["4", "--node-count", "2"],
      ["6c", "--nemesis", "partition,crash,loss"],
      ["6c", "--nemesis", "partition,partition-one-way"],
      ["2", "--nemesis-targets", "minority-third,one"],
      ["6b", "--nemesis-targets", "minority-third,majority"]
    ].map((words) => ({ words }))
  )("has the first seed whose run cuts a link: $words", ({ words: [id, ...flags] }) =>
    Effect.gen(function* () {
      assert.isTrue(yield* isCut(id!, flags))
      for (let seed = seedOf(yield* plan(id!, flags)) - 1; seed >= 0; seed--) {
        assert.isFalse(yield* isCut(id!, flags, seed))
      }
    })
  )

  it.effect("has seed 0 if it has no partitions, or if none can cut a link", () =>
    Effect.gen(function* () {
      assert.strictEqual(seedOf(yield* plan("5b", [])), 0)
      assert.strictEqual(seedOf(yield* plan("6b", ["--node-count", "1"])), 0)
      assert.strictEqual(seedOf(yield* plan("6b", ["--nemesis-targets", "minority-third"])), 0)
    })
  )

  it.effect("keeps seed 0 in a shared link, whose command then names that seed", () =>
    Effect.gen(function* () {
      const linked = yield* planOf(fromArguments(["6b"]))
      assert.strictEqual(seedOf(linked), 0)
      assert.deepStrictEqual((yield* scenarioOf(linked)).flags, { seed: "0" })
    })
  )
})
