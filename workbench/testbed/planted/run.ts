/** Runs the tests of planted bugs as `glomers test` does, with the right node or the wrong one. */
import { assert, it } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Layer } from "effect"
import { findStrategy } from "../../../src/challenges/Challenge.ts"
import { find } from "../../../src/challenges/registry.ts"
import { fromArguments } from "../../plan/Scenario.ts"
import { plansOf } from "../../plan/ScenarioPlan.ts"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { Durability } from "../../../src/services/storage/Storage.ts"
import type { TestPlan } from "../../plan/TestPlan.ts"
import { problemsOf } from "../../plan/TestReport.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import { judge } from "../../run/TestResult.ts"
import { workloads } from "../../workloads/Workloads.ts"
import type { Bug } from "../wrong/planted.ts"

/**
 * The plan of `glomers test`. One of many seeds has a random order of messages if there are several nodes, as with
 * `--seeds`.
 */
export const planOf = Effect.fnUntraced(function* (test: string, isOneOfMany = true) {
  const words = test.split(" ")
  const [plan] = yield* plansOf(fromArguments(words))
  return !isOneOfMany || plan!.options.nodeCount === 1 || plan!.limits !== null || words.includes("--search")
    ? plan!
    : (yield* plansOf(fromArguments([...words, "--search", "pct"])))[0]!
}, Effect.provide(NodeServices.layer))

/** The right node of a plan: its strategy. */
export const rightNode = ({ challenge, nodes }: TestPlan): NodeLayer =>
  findStrategy(find(challenge!)!, nodes.kind === "layer" ? nodes.strategy : undefined)!.layer

/** Runs a node, and judges the run. */
export const resultOf = Effect.fnUntraced(function* (
  { nodes, options, strict, workload }: TestPlan,
  node: NodeLayer,
  setting?: InProcessTest.Setting
) {
  const durability = (nodes.kind === "layer" && nodes.durability) || "memory"
  const layer = Layer.provide(node, Layer.succeed(Durability, durability))
  const record = yield* InProcessTest.run(layer, workloads[workload], options, setting)
  return judge(workload, options, record, { strict })
})

/** Runs a node. Returns everything that makes the run invalid. */
export const problems = (plan: TestPlan, node: NodeLayer, setting?: InProcessTest.Setting) =>
  Effect.map(resultOf(plan, node, setting), (result) => problemsOf({ ...result, strict: plan.strict }))

/** The same plan with another seed. */
export const withSeed = (plan: TestPlan, seed: number): TestPlan => ({
  ...plan,
  options: { ...plan.options, seed: String(seed) }
})

/** A bug that shows in none of this many runs counts as not found. */
const seedLimit = 20

/** Tests that each bug is found, and that the right node is valid with the same seeds. */
export const findAll = (bugs: ReadonlyArray<Bug>): void => {
  it.effect.each(bugs)("glomers test $test --seeds 1..20 finds $finds in a node that $bug", ({ finds, plant, test }) =>
    Effect.gen(function* () {
      const planned = yield* planOf(test)
      const right = rightNode(planned)
      const wrong = plant(right)
      for (let seed = 1; seed <= seedLimit; seed++) {
        const plan = withSeed(planned, seed)
        assert.deepStrictEqual(yield* problems(plan, right), [], `seed ${seed} with the right node`)
        if ((yield* problems(plan, wrong)).some(({ name }) => name === finds)) {
          return
        }
      }
      assert.fail(`${finds} is in none of ${seedLimit} runs`)
    })
  )
}
