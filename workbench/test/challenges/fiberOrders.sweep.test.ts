import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { challenges } from "../../../src/challenges/registry.ts"
import { sweep } from "../sweep.ts"
import { official, run } from "./runs.ts"

/**
 * The published design `primary-seq` reads committed offsets from `seq-kv`, and can list a stale one with any order of
 * fibers. `primary.test.ts` shows that flaw. The same code runs here as `primary`, which has no stale reads.
 */
const isKnownFlaw = (strategy: string, problem: string): boolean =>
  strategy === "primary-seq" && problem.startsWith("lost-commit:")

const all = challenges.flatMap((challenge) =>
  Object.entries(challenge.strategies).map(([name, { layer }]) => ({
    challenge,
    name,
    layer,
    nodeCount: Math.min(challenge.flags.nodeCount, 3)
  }))
)

/**
 * A strategy that several challenges share would run the same small test in each. So it runs only in the last of them,
 * whose judgement is the strictest.
 */
const distinct = Array.dedupeWith(
  all.toReversed(),
  (a, b) => a.layer === b.layer && a.nodeCount === b.nodeCount && a.challenge.workload === b.challenge.workload
).toReversed()

describe("a small test finds no race in random orders of fibers", () => {
  it.effect.each(distinct)("$challenge.id: $name", ({ challenge, layer, name, nodeCount }) =>
    Effect.gen(function* () {
      for (const seed of sweep(50, ["21"])) {
        const { history, problems } = yield* run(layer, challenge.workload, {
          ...official(challenge),
          nodeCount,
          concurrency: 4 * nodeCount,
          // With fewer operations, some seeds have no successful compare-and-set.
          rate: challenge.id === "lin-kv" ? 100 : 30,
          timeLimit: "2 seconds",
          nemesis: [],
          fibers: "random",
          seed
        })
        const unexpected = problems.filter((problem) => !isKnownFlaw(name, problem))
        assert.deepStrictEqual(unexpected, [], `seed ${seed}`)
        assert.isAbove(history.length, 20)
      }
    })
  )
})
