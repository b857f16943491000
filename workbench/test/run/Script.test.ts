import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Record, Schema } from "effect"
import { findStrategy } from "../../../src/challenges/Challenge.ts"
import { find } from "../../../src/challenges/registry.ts"
import { lineOf } from "../../record/Journal.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as Script from "../../run/Script.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { workloads } from "../../workloads/Workloads.ts"

const settings = {
  nodeCount: 3,
  concurrency: 6,
  rate: 40,
  timeLimit: "5 seconds",
  latency: "30 millis",
  latencyDist: "exponential",
  nemesis: ["partition", "crash"],
  nemesisInterval: "1 second",
  faults: { loss: 0.05, duplicate: 0.05, reorder: 0.1 },
  finalReads: true,
  recovery: "1 second"
} as const satisfies TestOptions.Settings

const run = Effect.fnUntraced(function* (id: string, options: TestOptions.TestOptions) {
  const challenge = find(id)!
  const { layer } = findStrategy(challenge, Record.keys(challenge.strategies)[0]!)!
  const { history, journal, originNanos } = yield* InProcessTest.run(layer, workloads[challenge.workload], options)
  const lines = [...history.map((entry) => JSON.stringify(entry)), ...journal.map(lineOf(originNanos))]
  return { history, lines }
})

describe("a script", () => {
  it.effect.each([{ id: "3c" }, { id: "4" }, { id: "5b" }, { id: "6c" }, { id: "lin-kv" }, { id: "append" }])(
    "of a run of $id repeats that run byte for byte",
    ({ id }) =>
      Effect.gen(function* () {
        const options = TestOptions.make({ ...settings, seed: "3" })
        const first = yield* run(id, options)
        const operations = Script.ofHistory(first.history, options)
        assert.isAbove(operations.length, 50)
        const codec = Schema.fromJsonString(TestOptions.TestOptions)
        const stored = Schema.decodeSync(codec)(Schema.encodeSync(codec)({ ...options, rate: 0, operations }))
        const { lines } = yield* run(id, stored)
        const differing = lines.findIndex((line, index) => line !== first.lines[index])
        assert.deepStrictEqual([lines[differing], lines.length], [first.lines[differing], first.lines.length])
      })
  )

  it("keeps integers of more than 53 bits", () => {
    const text = '[{"time":0,"client":0,"f":"broadcast","value":9007199254740993}]'
    assert.strictEqual(Script.print(Option.getOrThrow(Script.parse(text))), text)
  })
})
