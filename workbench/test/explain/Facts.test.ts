import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { steps } from "../../explain/Facts.ts"
import { claimOf } from "../support/explain/claims.ts"
import { explain } from "../support/explain/mistakes.ts"
import { script } from "../support/explain/script.ts"

const slow = { nodeCount: 2, latency: "60 millis" } as const

describe("a fact", () => {
  it.effect.each(["0", "1"])("names a repeated addition only at the node with the wrong total: seed %s", (seed) =>
    Effect.gen(function* () {
      const { all } = yield* explain("repeats-delta", "g-counter", { ...slow, concurrency: 2, rate: 100, seed })
      const { explanation, finding } = all.find(({ name }) => name === "final-read-unacceptable")!
      assert.containSubset(explanation!.facts.map(claimOf), [{ kind: "repeated", node: Object(finding).node }])
    })
  )

  it.effect("does not follow the writes of a kind that never succeeded", () =>
    Effect.gen(function* () {
      const cuts = { nemesis: ["partition"], nemesisInterval: "10 seconds", timeLimit: "2 seconds", seed: "5" } as const
      const { all } = yield* explain("peer-handler-throws", "g-counter", { ...cuts, concurrency: 3, rate: 100 })
      const { cause, explanation } = all.find(({ name }) => name === "never-succeeded")!
      assert.strictEqual(cause?.kind, "failed-handler")
      assert.deepStrictEqual(explanation!.facts, [])
    })
  )

  it.each([
    { dest: "n1", value: 7, isOver: false },
    { dest: "n2", value: 7, isOver: false },
    { dest: "n1", value: 8, isOver: true }
  ])(
    "says that none followed a lost 7 only if that holds after the read too: $value to $dest",
    ({ dest, isOver, value }) => {
      const run = script("broadcast")
      const write = run.call(0, { type: "broadcast", message: 7 }, 7, {})
      run.fault("partition", ["isolated", { n0: [dest], [dest]: ["n0"] }], () =>
        run.send("n0", dest, { type: "news", value: 7 }, false)
      )
      run.send("n0", "n1", { type: "hello" })
      const read = run.call(1, { type: "read" }, null, { messages: [] }, [])
      run.send("n0", dest, { type: "news", value })
      const facts = { node: "n1", value: 7, known: write.index, wasAcknowledged: true, began: read.index - 1 }
      const { explanation } = run.explain({ kind: "lost", ...facts, alike: undefined }, [write, read])
      assert.containSubset(explanation!.facts.map(claimOf), [{ kind: "absent", counts: [{ fate: "lost" }], isOver }])
    }
  )

  it.each([
    { indexes: [5, undefined], text: "step 6 and another" },
    { indexes: [5, undefined, -1], text: "step 6 and others" },
    { indexes: [0, 1, 2, 3, undefined], text: "steps 1, 2, 3 and others" },
    { indexes: [5, 2, 5], text: "steps 3 and 6" }
  ])("cites $text", ({ indexes, text }) => assert.strictEqual(steps(indexes), text))
})
