import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { recommended } from "../../../testbed/planted/recommended.ts"
import { planOf, problems, rightNode, withSeed } from "../../../testbed/planted/run.ts"

describe("the commands that the docs recommend", () => {
  const withoutSeeds = recommended.map((flags) => flags.replace(/ --seeds \S+$/, ""))

  it.effect.each(withoutSeeds)("do not blame a correct echo node: %s", (flags) =>
    Effect.gen(function* () {
      const plan = yield* planOf(`1 ${flags}`)
      for (const seed of [1, 2, 3]) {
        assert.deepStrictEqual(yield* problems(withSeed(plan, seed), rightNode(plan)), [])
      }
    })
  )
})
