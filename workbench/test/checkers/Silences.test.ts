import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Silences from "../../checkers/Silences.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import { programNamed } from "../support/nodes/programs.ts"

it.effect("a node that replies after its clients have given up is only said not to have answered in time", () =>
  Effect.gen(function* () {
    const settings = { workload: "broadcast", nodeCount: 1, concurrency: 3, timeLimit: "2 seconds" } as const
    const { options, record } = yield* JudgedTest.run({ program: programNamed("replies-late") }, settings)
    assert.match(
      Silences.remarks(record, options).join(),
      /^No broadcast was answered in time from 0 s to the end at n0/
    )
  })
)

it("a silence without an earlier answer begins with its first unanswered request", () => {
  const write = { f: "write", value: 1 }
  const history = [
    { ...write, index: 0, type: "invoke", process: 0, time: 1.75e9 },
    { ...write, index: 1, type: "invoke", process: 1, time: 2e9 },
    { ...write, index: 2, type: "info", process: 0, time: 7e9, error: "net-timeout" },
    { ...write, index: 3, type: "info", process: 1, time: 7e9, error: "net-timeout" }
  ] as const
  assert.deepStrictEqual(Silences.remarks({ history, journal: [] }, { nodeCount: 1, concurrency: 2 }), [
    "No write was answered from 1.7 s to the end at n0: 2 timed out."
  ])
})
