import { assert, describe, it } from "@effect/vitest"
import { Array, Duration, Effect, Option } from "effect"
import { planOf, scenarioOf } from "../../plan/ScenarioPlan.ts"
import { withSeed } from "../../plan/TestPlan.ts"
import { plans } from "../../plan/TestRequest.ts"
import * as Variants from "../../plan/Variants.ts"
import { parseFlags } from "../support/plan/parseFlags.ts"

const program = { kind: "guest", bin: "node.mjs", args: [], digest: "" } as const

const planned = Effect.fnUntraced(function* (challenge: string, flags: string) {
  const parsed = yield* parseFlags(flags.split(" "))
  const request = { ...parsed, challenge, program, seed: 1, isSearch: true, nodeNames: Option.none() }
  return { request, plan: (yield* plans(request))[0]! }
})

const seeds = Effect.fnUntraced(function* (flags: string, silence: number) {
  const { plan, request } = yield* planned("lin-kv", flags)
  const varied = yield* Variants.add(request, plan, silence)
  return Array.range(1, 10).map((seed) => withSeed(varied, seed))
})

const areWanted = (challenge: string, flags: string) =>
  Effect.map(planned(challenge, flags), ({ plan, request }) => Variants.areWanted(request, plan))

describe("the seeds of a strict search in a program", () => {
  it.effect("have variants only for lin-kv", () =>
    Effect.gen(function* () {
      assert.isTrue(yield* areWanted("lin-kv", "--strict"))
      assert.isFalse(yield* areWanted("lin-kv", "--rate 5"))
      assert.isFalse(yield* areWanted("3c", "--strict"))
    })
  )

  it.effect.each([0.3, 4])(
    "have faults below and above a silence of %s s, in two sizes of cluster, and no crash",
    (silence) =>
      Effect.gen(function* () {
        const all = (yield* seeds("--strict", silence)).map(({ options }) => options)
        const intervals = all.map(({ nemesisInterval }) => Duration.toSeconds(nemesisInterval) / silence)
        assert.isBelow(Math.min(...intervals), 0.2)
        assert.isAbove(Math.max(...intervals), 2)
        assert.sameMembers(Array.dedupe(all.map((each) => `${each.nodeCount} ${each.concurrency}`)), ["3 12", "5 20"])
        assert.deepStrictEqual(Array.dedupe(all.flatMap(({ nemesis }) => nemesis)), ["partition"])
      })
  )

  it.effect("keep the flags that were given", () =>
    Effect.gen(function* () {
      const flags =
        "--strict --node-count 7 --rate 9 --time-limit 8 --nemesis-interval 2 --nemesis-targets one --latency 3"
      for (const { options } of yield* seeds(flags, 4)) {
        const { latency, nemesisInterval, nemesisTargets, nodeCount, rate, timeLimit } = options
        const times = [timeLimit, nemesisInterval, latency].map(Duration.toMillis)
        assert.deepStrictEqual([nodeCount, rate, times, nemesisTargets], [7, 9, [8000, 2000, 3], ["one"]])
      }
    })
  )

  it.effect("are each repeated by their own flags", () =>
    Effect.gen(function* () {
      for (const plan of yield* seeds("--strict --nemesis partition,crash", 3.87)) {
        assert.deepStrictEqual((yield* planOf(yield* scenarioOf(plan), program)).options, plan.options)
      }
    })
  )
})

describe("--nemesis crash", () => {
  it.effect("is aimed in a program of lin-kv, but not in a challenge", () =>
    Effect.gen(function* () {
      assert.include((yield* planned("lin-kv", "--nemesis crash")).plan.options.nemesisTargets!, "replier")
      assert.isNull((yield* planned("4", "--nemesis crash")).plan.options.nemesisTargets)
    })
  )
})
