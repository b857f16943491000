import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { challenge4, pnCounter } from "../../../../src/challenges/4-counter/challenge.ts"
import { calls } from "../../../record/History.ts"
import { gCounter } from "../../../workloads/Counter.ts"
import { run } from "../../support/challenges/runs.ts"

const seeds = ["1", "2", "3"]

const options = { nodeCount: 3, concurrency: 3, rate: 100, timeLimit: "6 seconds", recovery: "5 seconds" } as const

const partitioned = { ...options, nemesis: ["partition"], nemesisInterval: "2 seconds" } as const

describe("the counter's strategies", () => {
  for (const { id, strategies, workload } of [challenge4, pnCounter]) {
    // In partitions, `shared-cas` counts additions twice (`sharedCas.test.ts`).
    const { "shared-cas": _sharedCas, ...exact } = strategies
    for (const [name, { layer }] of Object.entries(exact)) {
      it.effect.each(seeds)(
        `${id}, ${name}: count correctly and answer every request during partitions, seed %s`,
        (seed) =>
          Effect.gen(function* () {
            const { okFraction, problems } = yield* run(layer, workload as "g-counter", { ...partitioned, seed })
            assert.deepStrictEqual(problems, [])
            assert.strictEqual(okFraction, 1)
          })
      )
    }
  }

  describe("if the sum of two nodes exceeds the safe integers", () => {
    const max = Number.MAX_SAFE_INTEGER

    /** Each of two clients adds the greatest integer, the second a while later, and both read in the end. */
    const large: typeof gCounter = {
      ...gCounter,
      generator: () => {
        const left = new Set([0, 1])
        return { next: (thread) => (left.delete(thread) ? { f: "add", value: max } : { f: "read", value: null }) }
      }
    }

    for (const [name, { layer }] of Object.entries(challenge4.strategies)) {
      it.effect(`${name}: refuse the read or the addition instead of rounding`, () =>
        Effect.gen(function* () {
          // `broadcast-cas` sends an addition on at once, so only a cut lets its other node accept the second one.
          const cut = [
            { what: "cut", nodes: ["n0", "n1"], seconds: 0 },
            { what: "heal", nodes: [], seconds: 0.5 }
          ]
          const interventions = name === "broadcast-cas" ? cut : []
          const { history } = yield* run(
            layer,
            "g-counter",
            { ...options, interventions, nodeCount: 2, concurrency: 2, timeLimit: "2 seconds", latency: "100 millis" },
            { workload: large }
          )
          const all = calls(history)
          const added = all.filter(({ completion, invocation }) => invocation.f === "add" && completion?.type === "ok")
          const last = all.filter(({ invocation }) => invocation["final"] === true)
          // A client repeats a final read that is refused.
          assert.deepStrictEqual(
            [...new Set(last.map(({ invocation }) => Number(invocation.process) % 2))].toSorted(),
            [0, 1]
          )
          for (const { completion } of last) {
            if (added.length === 1) {
              assert.strictEqual(completion?.value, max)
            } else {
              assert.notStrictEqual(completion?.type, "ok")
            }
          }
          for (const { completion, invocation } of all) {
            if (invocation.f === "read" && completion?.type === "ok") {
              assert.include([0, max], completion.value)
            }
            if (completion?.type !== "ok") {
              assert.include(JSON.stringify(completion), "too large for an exact JSON number")
            }
          }
          assert.strictEqual(added.length, name === "cas" || name === "shared-cas" ? 1 : 2)
        })
      )
    }
  })
})
