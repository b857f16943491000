import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { records } from "./released/checkpoint.ts"
import { outcome } from "./released/raftDelays.ts"

describe("a program of an earlier release", () => {
  it.effect("keeps all its records if it never runs the effect that `replace` returns", () =>
    Effect.map(records, (recovered) => assert.deepStrictEqual(recovered, { records: [1, 2, 3] }))
  )

  it.effect("keeps Raft from electing a leader by stretching the delays of its step", () =>
    Effect.map(outcome, (result) => assert.strictEqual(result, "TemporarilyUnavailable"))
  )
})
