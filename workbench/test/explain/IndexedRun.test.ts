import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { index } from "../../explain/IndexedRun.ts"
import { bodyOf } from "../../record/Trace.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import { programNamed } from "../support/nodes/programs.ts"

describe("the requests of an operation", () => {
  it.effect.each([2, 3, 5])("are those of its own client if %i clients of a node begin in the same instant", (count) =>
    Effect.gen(function* () {
      const operations = Array.from({ length: count }, (_, client) => ({
        time: 0,
        client,
        f: "write",
        value: [client, 1]
      }))
      const settings = { workload: "lin-kv", nodeCount: 1, concurrency: count, timeLimit: "1 second" } as const
      const node = { program: programNamed("forgets-keys") }
      const { options, record, workload } = yield* JudgedTest.run(node, { ...settings, operations })
      const { calls, requestsOf } = index({ ...record, ...options, workload })
      assert.deepStrictEqual(
        calls.map((call) => requestsOf(call).map((request) => bodyOf(request).at("key"))),
        operations.map(({ client }) => [client])
      )
    })
  )
})
