/** The long gate tests all that the strategies promise, and their exceptions leave out only what really fails. */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Exception } from "../../../../src/challenges/Promises.ts"
import * as Share from "../../gate/Share.ts"
import { ofLongGate } from "./gateSeeds.ts"
import * as Hands from "./Hands.ts"
import { judge } from "./judge.ts"
import { run } from "./run.ts"
import { applies, faultsOf, levelsOf, type Subject, subjects } from "./Subjects.ts"

/** Each exception of each declaration, with the strategies that share the declaration. */
const declared = [...Map.groupBy(subjects, ({ strategy }) => strategy.exceptions)].flatMap(
  ([exceptions = [], holders]) => exceptions.map((exception) => ({ exception, holders }))
)

describe("the long gate", () => {
  it("runs every pair of a level and a fault that a strategy promises", () => {
    const counts = subjects.flatMap((subject) => {
      const hands = ofLongGate(subject).map((seed) => Hands.of(subject, seed))
      return levelsOf(subject).flatMap((level) =>
        faultsOf(subject, level).map((fault) => ({
          pair: `${subject.name}: ${level}, ${fault}`,
          runs: hands.filter((hand) => hand.level === level && hand.faults.includes(fault)).length
        }))
      )
    })
    assert.isNotEmpty(counts)
    assert.deepStrictEqual(
      counts.filter(({ runs }) => runs === 0),
      []
    )
  })

  for (const { exception, holders } of Share.tenth(Share.current, declared)) {
    it.effect(`fails without an exception of ${holders[0]!.name}: ${exception.consequence}`, () =>
      Effect.gen(function* () {
        for (const subject of holders.map((holder) => without(holder, exception))) {
          for (const seed of ofLongGate(subject)) {
            const { faults, level } = Hands.of(subject, seed)
            if (applies(exception, level, faults) && judge(yield* run(subject, seed)).length > 0) {
              return
            }
          }
        }
        assert.fail("No run needs this exception. Delete it, or add a seed that fails without it to gateSeeds.ts.")
      })
    )
  }
})

const without = (subject: Subject, exception: Exception): Subject => ({
  ...subject,
  strategy: { ...subject.strategy, exceptions: subject.strategy.exceptions!.filter((other) => other !== exception) }
})
