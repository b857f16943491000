import { assert, describe, it } from "@effect/vitest"
import { Duration } from "effect"
import { check } from "../../checkers/LinKvChecker.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { deposedLeader } from "../../search/shrink/deposedLeader.ts"
import { lastFaults } from "../../search/shrink/lastFaults.ts"
import { workloads } from "../../workloads/Workloads.ts"
import { parseOrThrow, printAll } from "../../world/faults/Intervention.ts"
import { type TinyEntry, tinyHistory } from "../support/record/tinyHistory.ts"

const ok = (f: string, value: unknown): ReadonlyArray<TinyEntry> => [
  [0, "invoke", f, value],
  [0, "ok", f, value]
]

describe("the test of a deposed leader", () => {
  it("cuts off the node of the read before the last write goes to another node", () => {
    const history = tinyHistory(...ok("write", [1, 7]), ...ok("write", [1, 8]), ...ok("read", [1, 7]))
    const options = TestOptions.make({ nemesis: ["partition"] })
    const proof = check(history, options).anomalies[0]!.operations
    const { interventions, operations } = deposedLeader(options, history, proof, workloads["lin-kv"])!
    assert.strictEqual(printAll(interventions!), "2.375 cut n0")
    assert.deepStrictEqual(
      operations!.map(({ client, f, time }) => `${time / 1e9} ${client} ${f}`),
      ["2 0 write", "5.375 1 write", "5.875 0 read"]
    )
  })
})

describe("the tests with the last faults of a run", () => {
  it("begin with the last fault and the writes of the proof's key, and keep their gaps", () => {
    // Each entry takes a second, so the proof lasts from 20 s to 25 s.
    const otherKey = Array.from({ length: 10 }, () => ok("write", [2, 0])).flat()
    const history = tinyHistory(...otherKey, ...ok("write", [1, 7]), ...ok("write", [1, 8]), ...ok("read", [1, 7]))
    const options = TestOptions.make({ nemesis: ["partition"], changePoints: 3 })
    const drawnFaults = parseOrThrow("3 cut n1, 9 heal, 21.5 cut n0, 30 heal")
    const record = { history, journal: [], originNanos: 0, logs: {}, drawnFaults }
    const proof = check(history, options).anomalies[0]!.operations

    const tests = lastFaults(options, record, proof, workloads["lin-kv"])
    const { changePoints, interventions, nemesis, operations, timeLimit } = tests[0]!
    assert.deepStrictEqual(
      operations!.map(({ f, time }) => `${time / 1e9} ${f}`),
      ["0 write", "2 write", "4 read"]
    )
    assert.strictEqual(printAll(interventions!), "1.5 cut n0")
    assert.deepStrictEqual([nemesis, changePoints, Duration.toSeconds(timeLimit)], [[], undefined, 5])
    assert.strictEqual(printAll(tests.at(-1)!.interventions!), "0 cut n1, 6 heal, 18.5 cut n0")
  })
})
