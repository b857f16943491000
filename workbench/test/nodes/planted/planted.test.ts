import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Schema } from "effect"
import { Counter } from "../../../../src/protocol/WorkloadCalls.ts"
import { LinKv } from "../../../../src/services/kv/Kv.ts"
import { bugs } from "../../../testbed/wrong/planted.ts"
import { findAll, planOf, problems, rightNode } from "../../../testbed/planted/run.ts"

describe("planted bugs", () => findAll(bugs.filter(({ isQuick }) => isQuick === true)))

/** Reads the sum and writes a new sum, so it loses the additions of other nodes in between. */
const readThenWrite = Counter.toLayer(
  Effect.gen(function* () {
    const store = (yield* LinKv).collection({ key: Schema.String, value: Schema.Int })
    const read = Effect.map(
      store.readOption("sum"),
      Option.getOrElse(() => 0)
    )
    return {
      add: ({ delta }) =>
        Effect.as(
          Effect.flatMap(read, (sum) => store.write("sum", sum + delta)),
          {}
        ),
      read: () => Effect.map(read, (value) => ({ value }))
    }
  })
)

describe("a single strict test", () => {
  it.effect("tolerates unanswered requests if messages take seconds", () =>
    Effect.gen(function* () {
      const slow = "--latency 1000 --latency-dist exponential"
      const plan = yield* planOf(`5b --strict --availability 0 ${slow} --time-limit 10 --seed 1`, false)
      assert.deepStrictEqual(yield* problems(plan, rightNode(plan)), [])
    })
  )

  it.effect("finds that nodes overwrite each other's additions", () =>
    Effect.gen(function* () {
      const plan = yield* planOf("4 --strict --time-limit 5", false)
      const found = yield* problems(plan, readThenWrite)
      assert.include(
        found.map(({ name }) => name),
        "final-read-unacceptable"
      )
      assert.deepStrictEqual(yield* problems(plan, rightNode(plan)), [])
    })
  )
})
