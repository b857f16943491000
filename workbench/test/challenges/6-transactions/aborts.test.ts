import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Result } from "effect"
import { challenge6c } from "../../../../src/challenges/6-transactions/challenge.ts"
import { Database, handlers } from "../../../../src/challenges/6-transactions/Database.ts"
import * as Registers from "../../../../src/challenges/6-transactions/Registers.ts"
import * as AbortRate from "../../../../src/challenges/shared/AbortRate.ts"
import type { NodeProgram } from "../../../../src/index.ts"
import { official, run } from "../../support/challenges/runs.ts"

/** The planted bug: this database keeps the writes of a transaction before it looks at its ending. */
const leaking = Layer.effect(
  Database,
  Effect.map(Ref.make<Registers.Registers>(Registers.empty), (state) =>
    Database.of({
      transact: (txn, ending) =>
        Ref.modify(state, (registers) => {
          const { completed, writes } = Result.getOrThrow(Registers.execute(registers, txn))
          return [AbortRate.finish(Result.succeed(completed), ending), Registers.write(registers, writes)]
        }).pipe(Effect.flatMap(Effect.fromResult))
    })
  )
)

const test = (layer: NodeProgram.NodeLayer, rate: number) =>
  run(AbortRate.withAborts(layer, rate), "txn-rw-register", {
    ...official(challenge6c),
    rate: 100,
    timeLimit: "3 seconds",
    nemesis: [],
    availability: null
  })

describe("a test with aborts", () => {
  it.effect.each(Object.entries(challenge6c.strategies))("is valid with the strategy %s", ([, { layer }]) =>
    Effect.map(test(layer, 0.2), ({ okFraction, problems }) => {
      assert.deepStrictEqual(problems, [])
      assert.isBelow(okFraction, 0.95)
    })
  )

  it.effect("finds a write that outlives its abort, as G1a", () =>
    Effect.gen(function* () {
      const layer = Layer.provide(handlers, leaking)
      assert.isTrue((yield* test(layer, 0)).valid)
      const { problems, valid } = yield* test(layer, 0.2)
      assert.isFalse(valid)
      assert.include(
        problems.map((problem) => problem.split(":")[0]),
        "G1a"
      )
    })
  )
})
