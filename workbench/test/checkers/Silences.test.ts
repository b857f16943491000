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
