/**
 * Runs every strategy under conditions that the seed draws, with limits that are small enough to be reached. After the
 * simulator of TigerBeetle, and Groce et al., "Swarm Testing" (2012).
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Predicate, Record } from "effect"
import { inspect } from "node:util"
import { printAll } from "../../../world/faults/Intervention.ts"
import { chosen, seeds } from "../../support/sweep.ts"
import * as Finds from "../../support/verification/Finds.ts"
import { allSeeds, ofThisRun } from "../../support/verification/gateSeeds.ts"
import { judge } from "../../../verification/swarm/judge.ts"
import type { Outcome } from "../../../verification/swarm/Outcome.ts"
import { run, runUnder } from "../../../verification/swarm/run.ts"
import { allLimits } from "../../../verification/swarm/smallLimits.ts"
import { isDefault, type Subject, subjects } from "../../../verification/swarm/Subjects.ts"

/** The runs so far, and the limits that they have reached. */
const tried = new Set<string>()
const reached = new Set<string>()

const check = Effect.fnUntraced(function* (subject: Subject, seed: string) {
  const done = yield* run(subject, seed)
  tried.add(`${subject.name} ${seed}`)
  done.meter.reached.forEach((_, limit) => reached.add(limit))
  assertRight(done, () => `Conditions of seed ${seed}: ${Finds.save(done, seed)}`)
})

const assertRight = (outcome: Outcome, where: () => string): void => {
  const texts = judge(outcome).map(({ check, text }) => `The check "${check}" fails: ${text}`)
  if (texts.length > 0) {
    const trouble = { ...outcome.conditions.trouble, interventions: printAll(outcome.conditions.trouble.interventions) }
    const drawn = inspect({ ...outcome.conditions, trouble }, { depth: null, breakLength: 120 })
    assert.fail([...texts.slice(0, 10), where(), drawn].join("\n"))
  }
}

describe("under the conditions that once showed a bug", () => {
  it.effect.each(Finds.kept())("$subject.name is right: $file", ({ conditions, file, seed, subject }) =>
    Effect.map(runUnder(subject, seed, conditions), (done) => assertRight(done, () => `Conditions in ${file}:`))
  )
})

describe("under drawn conditions", () => {
  for (const subject of subjects) {
    it.effect.each(ofThisRun(subject))(
      `${isDefault(subject) ? "default" : "strategy"} ${subject.name}, seed %s: is right, recovers, and bounds its work`,
      (seed) => check(subject, seed)
    )
  }

  if (chosen === undefined) {
    it.effect("some run reaches each limit", () =>
      Effect.gen(function* () {
        const wanted = Record.keys(Record.filter(allLimits, Predicate.isNumber))
        const missing = () => wanted.filter((name) => !reached.has(name))
        // A change to a node may have taken a fixed seed away from its limit. The other seeds then get their turn.
        for (const seed of seeds(30)) {
          for (const subject of subjects.filter(
            (one) => allSeeds(one).includes(seed) && !tried.has(`${one.name} ${seed}`)
          )) {
            yield* missing().length === 0 ? Effect.void : check(subject, seed)
          }
        }
        assert.deepStrictEqual(missing(), [])
      })
    )
  }
})
