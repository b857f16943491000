import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { withSamples } from "../../../../plan/Challenges.ts"
import { challenges } from "../../../../../src/challenges/registry.ts"
import { TestConsole } from "effect/testing"
import * as ComparisonPlan from "../../../../cli/commands/compare/compareStrategies.ts"
import { parseFlags } from "../../../support/plan/parseFlags.ts"

const plan = (id: string, ...args: ReadonlyArray<string>) =>
  Effect.flatMap(parseFlags(args), (flags) => ComparisonPlan.makePlan({ id, flags, seed: 7 }))

const strategiesOf = (id: string) =>
  withSamples(challenges.find((challenge) => challenge.id === id)!).map(([name]) => name)

/** The consistency models by which each strategy of 6c is judged. */
const modelsOf = (args: ReadonlyArray<string>) =>
  Effect.map(plan("6c", ...args), ({ contestants }) =>
    Object.fromEntries(contestants.map(({ name, plan }) => [name, plan.options.consistencyModels]))
  )

describe("ComparisonPlan", () => {
  it.effect("judges each strategy by its own guarantees, unless a flag overrides them", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* modelsOf([]), {
        replicated: ["causal", "causal-cerone"],
        simple: ["read-atomic"],
        "total-order": ["strict-serializable"],
        raft: ["strict-serializable"],
        "no-replication": ["read-committed"]
      })
      const models = Object.values(yield* modelsOf(["--consistency-models", "read-uncommitted"]))
      assert.deepStrictEqual(new Set(models.flat()), new Set(["read-uncommitted"]))
    })
  )

  it.effect("includes every strategy of a challenge, with the official settings", () =>
    Effect.gen(function* () {
      const { contestants, limits, official, setting } = yield* plan("3d")
      assert.deepStrictEqual(
        contestants.map(({ name }) => name),
        strategiesOf("3d")
      )
      assert.strictEqual(setting.id, "3d")
      assert.isTrue(official)
      assert.deepStrictEqual(Object.keys(limits), ["3d"])
      for (const { plan } of contestants) {
        assert.deepInclude(plan.options, { nodeCount: 25, rate: 100, latency: Duration.millis(100), seed: "7" })
      }
    })
  )

  it.effect("includes each strategy of a multi-part challenge once, with the first settings that have limits", () =>
    Effect.gen(function* () {
      const { contestants, limits, setting } = yield* plan("3")
      assert.strictEqual(setting.id, "3d")
      assert.deepStrictEqual(Object.keys(limits), ["3d", "3e"])
      assert.sameMembers(
        contestants.map(({ name }) => name),
        [...new Set(["3b", "3d", "3e"].flatMap(strategiesOf))]
      )
      // This strategy of 3c repeats its messages forever on the slow network of 3d.
      assert.notInclude(
        contestants.map(({ name }) => name),
        "worker-pool"
      )
      assert.includeMembers(
        contestants.map(({ name }) => name),
        ["replicated", "flood", "direct", "acked-tree", "hub-100", "hub-1600", "vector-gossip"]
      )
      assert.strictEqual(new Set(contestants.map(({ plan }) => JSON.stringify(plan.options))).size, 1)
    })
  )

  it.effect("applies flags to all strategies, and then drops the official limits", () =>
    Effect.gen(function* () {
      const { contestants, limits, official } = yield* plan("3", "--latency", "10", "--nemesis", "partition")
      assert.isFalse(official)
      assert.deepStrictEqual(limits, {})
      for (const { plan } of contestants) {
        assert.deepInclude(plan.options, { nodeCount: 25, latency: Duration.millis(10), nemesis: ["partition"] })
      }
    })
  )

  it.effect("names the strategies that ignore the durability setting", () =>
    Effect.gen(function* () {
      yield* plan("4", "--durability", "synced")
      const said = (yield* TestConsole.errorLines).map(String)
      assert.include(said, "glomers: without effect on 4 per-node: --durability")
      assert.isFalse(said.some((line) => line.includes(" crdt:")))
    }).pipe(Effect.provide(TestConsole.layer))
  )

  it.effect.each([{ id: "9" }, { id: "9z" }, { id: "" }, { id: "all" }])(
    "says that there is no challenge $id",
    ({ id }) =>
      Effect.gen(function* () {
        const error = yield* Effect.flip(plan(id))
        assert.strictEqual((error as { readonly _tag: string })._tag, "CannotRun")
        assert.include((error as { readonly text: string }).text, "3d")
      })
  )
})
