import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { official } from "../../../src/challenges/Official.ts"
import { execute } from "../../plan/execute.ts"
import { fromArguments } from "../../plan/Scenario.ts"
import { planOf, scenarioOf } from "../../plan/ScenarioPlan.ts"
import { seedOf } from "../../plan/TestPlan.ts"
import { plans } from "../../plan/TestRequest.ts"
import { linksOf, periods } from "../../record/FaultsInForce.ts"
import { nodesOf } from "../../run/TestOptions.ts"
import { isSeparated } from "../support/world/faults/isSeparated.ts"
import { parseFlags } from "../support/plan/parseFlags.ts"

/** The plan of a run that lasts for two intervals of 10 ms, so that its first partition ends by itself. */
const plan = Effect.fnUntraced(function* (challenge: string, flags: ReadonlyArray<string>, seed?: number) {
  const given = yield* parseFlags(["--time-limit", "0.02", "--nemesis-interval", "0.01", "--recovery", "0", ...flags])
  const [one] = yield* plans({ ...given, challenge, seed, nodeNames: Option.none() })
  return one!
})

const isSeparating = Effect.fnUntraced(function* (...test: Parameters<typeof plan>) {
  const planned = yield* plan(...test)
  const first = periods((yield* execute(planned)).history).find(({ from, name }) => name === "partition" && from === 0)
  return (
    first !== undefined && isSeparated(nodesOf(planned.options), linksOf(first)) && Math.abs(first.to! - 10e6) <= 5e6
  )
})

const withPartitions = Object.entries(official).flatMap(([id, { flags }]) => ("nemesis" in flags ? [id] : []))

describe("a test without a seed", () => {
  it.effect.each(
    [
      ...withPartitions.map((id) => [id]),
      ["4", "--node-count", "2"],
      ["4", "--strict"],
      ["6c", "--strict"],
      ["6c", "--nemesis", "partition,crash,loss"],
      ["6c", "--nemesis", "partition,partition-one-way"],
      ["2", "--nemesis-targets", "minority-third,one"],
      ["6b", "--nemesis-targets", "minority-third,majority"]
    ].map((words) => ({ words }))
  )(
    "has the first seed whose run begins by separating nodes for about one interval: $words",
    ({ words: [id, ...flags] }) =>
      Effect.gen(function* () {
        assert.isTrue(yield* isSeparating(id!, flags))
        for (let seed = seedOf(yield* plan(id!, flags)) - 1; seed >= 0; seed--) {
          assert.isFalse(yield* isSeparating(id!, flags, seed))
        }
      })
  )

  it.effect("has seed 0 if it has no partitions, or if none can separate nodes", () =>
    Effect.gen(function* () {
      assert.strictEqual(seedOf(yield* plan("5b", [])), 0)
      assert.strictEqual(seedOf(yield* plan("6b", ["--node-count", "1"])), 0)
      assert.strictEqual(seedOf(yield* plan("6b", ["--nemesis-targets", "minority-third"])), 0)
      assert.strictEqual(seedOf(yield* plan("3c", ["--nemesis-targets", "majorities-ring"])), 0)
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
