import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { TestClock } from "effect/testing"
import * as Intervention from "../../../world/faults/Intervention.ts"
import type { Case, FinishedRun } from "../../../exports/effect-cluster/Application.ts"
import { parse, print, smallest } from "../../../exports/effect-cluster/smallest.ts"

const record = { history: [], journal: [], originNanos: 0, logs: {} }

/** A program of which every run takes 300 ms. */
const program = (fails: (chosen: Required<Case>) => boolean) =>
  Effect.fnUntraced(function* (chosen: Case) {
    yield* TestClock.adjust("300 millis")
    const repeated = { faults: [], inputs: [], ...chosen }
    const exit = fails(repeated) ? Exit.fail(new Error("wrong")) : Exit.void
    return { exit, record, repeated } satisfies FinishedRun<void, Error>
  })

const faults = Option.getOrThrow(Intervention.parseAll("1 crash n0, 2 crash n1, 3 crash n2"))
const inputs = Array.from({ length: 30 }, (_, index) => index)

describe("smallest", () => {
  it.effect("finds the two inputs that a failure needs, within its time limit", () =>
    Effect.gen(function* () {
      const repeat = program((chosen) => {
        return chosen.faults.length > 0 && chosen.inputs.includes(3) && chosen.inputs.includes(17)
      })
      const { repeated } = yield* smallest(yield* repeat({ seed: "1", faults, inputs }), repeat)
      assert.strictEqual(print(repeated), "1: 1 crash n0 / 3 17")
      assert.deepStrictEqual(parse(print(repeated)), repeated)
    })
  )
})
