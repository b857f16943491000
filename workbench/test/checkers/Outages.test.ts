import { assert, it } from "@effect/vitest"
import * as Outages from "../../checkers/Outages.ts"
import type { History } from "../../record/History.ts"

const refused = { type: "fail", error: ["temporarily-unavailable", "no leader"] }

/** The remarks about 30 seconds of requests to three nodes, with a fault from 10 s to 20 s and its `outcome`. */
const remarksOf = (struck: unknown, outcome: (second: number, node: number) => object = () => refused) => {
  const fault = (f: string, time: number) =>
    [null, struck].map((value) => ({ process: "nemesis", type: "info", f, value, time }))
  const calls = Array.from({ length: 90 }, (_, at) => {
    const [second, process] = [Math.floor(at / 3), at % 3]
    const call = { process, f: "read", value: [0, null], time: (second + 0.5) * 1e9 }
    return [
      { ...call, type: "invoke" },
      { ...call, type: "ok", ...(second >= 10 && second < 20 && outcome(second, process)) }
    ]
  })
  const history = [...fault("start-fault", 10e9), ...fault("stop-fault", 20e9), ...calls.flat()]
    .toSorted((left, right) => left.time - right.time)
    .map((entry, index) => Object.assign({ index }, entry)) as History
  return Outages.remarks(history, { nodeCount: 3, concurrency: 3 })
}

const isolated = ["isolated", { n0: ["n1", "n2"], n1: ["n0"], n2: ["n0"] }]

it.each([[isolated], [["crashed", ["n0"]]], [["paused", ["n0"]]]])(
  "names a period without a success, in which the fault %j left a majority",
  (struck) =>
    assert.deepStrictEqual(remarksOf(struck), [
      "Nothing succeeded from 10 s to 20 s, although n1 and n2 reached each other."
    ])
)

it.each([
  [["isolated", { n0: ["n1", "n2"], n1: ["n2"] }]],
  [["crashed", ["n0", "n1"]]],
  [["full", ["n0"]]],
  [["crashed", ["other"]]],
  [0.5]
])("says nothing if the fault %j may have stopped every majority", (struck) => assert.isEmpty(remarksOf(struck)))

it.each<[string, (second: number, node: number) => object]>([
  ["only the minority refuses requests", (_, node) => (node === 0 ? refused : {})],
  ["the majority needs five seconds for an election", (second) => (second < 15 ? refused : {})],
  ["the keys do not exist", () => ({ type: "fail", error: ["key-does-not-exist", "no such key"] })]
])("says nothing if %s", (_, outcome) => assert.isEmpty(remarksOf(isolated, outcome)))
