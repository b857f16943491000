import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { challenge3b } from "../../../../../src/challenges/3-broadcast/challenge.ts"
import type { Strategy } from "../../../../../src/challenges/Challenge.ts"
import * as InProcessTest from "../../../../run/InProcessTest.ts"
import * as TestOptions from "../../../../run/TestOptions.ts"
import { judge } from "../../../../run/TestResult.ts"
import { broadcast } from "../../../../workloads/Broadcast.ts"

const seeds = ["1", "2"]

const run = Effect.fnUntraced(function* ({ layer }: Strategy, options: TestOptions.Settings) {
  const settings = TestOptions.make(options)
  const record = yield* InProcessTest.run(layer, broadcast, settings)
  return { ...record, ...judge("broadcast", settings, record) }
})

const efficient = {
  nodeCount: 25,
  concurrency: 25,
  rate: 100,
  latency: "100 millis",
  timeLimit: "3 seconds",
  recovery: "5 seconds"
} as const

const { strategies } = challenge3b
const published = Object.entries(strategies).filter(([, { keepsFlaws }]) => keepsFlaws)

describe("a published design", () => {
  for (const [name, strategy] of published) {
    for (const seed of seeds) {
      it.effect(`delivers every value to every node: ${name}, seed ${seed}`, () =>
        Effect.gen(function* () {
          const { anomalies, results, valid } = yield* run(strategy, { ...efficient, seed })
          assert.deepStrictEqual(anomalies, [])
          assert.isTrue(valid)
          assert.strictEqual(results.workload.neverReadCount, 0)
          assert.isAbove(results.workload.stableCount, 100)
        })
      )
    }
  }

  it.effect.each([
    { name: "flood", topology: "grid", type: "tell", perValue: 2 * 40 - 24 },
    { name: "acked-flood", topology: "grid", type: "tell_ok", perValue: 2 * 40 - 24 },
    { name: "acked-flood", topology: "tree4", type: "tell", perValue: 24 },
    { name: "acked-flood", topology: "line", type: "tell", perValue: 24 },
    { name: "acked-tree", topology: "grid", type: "tell", perValue: 24 },
    { name: "acked-tree", topology: "grid", type: "tell_ok", perValue: 24 },
    // The primary tells all but its backup, and the backup tells all.
    { name: "primary-backup", topology: "grid", type: "tell", perValue: 23 + 24 }
  ] as const)(
    "costs $perValue $type messages per value on a $topology of 25 nodes: $name",
    ({ name, perValue, topology, type }) =>
      Effect.map(run(strategies[name]!, { ...efficient, topology }), ({ history, journal }) => {
        const values = history.filter(({ f, type }) => f === "broadcast" && type === "ok").length
        const sent = journal.filter(({ event, message }) => event === "send" && message.body.type === type).length
        assert.strictEqual(sent, values * perValue)
      })
  )
})
