/** The fixed seeds test all that the strategies guarantee, and their exceptions waive only what really fails. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Equal } from "effect"
import type { Exception, Fault } from "../../../../src/challenges/Guarantees.ts"
import { execute, reportOf } from "../../../plan/execute.ts"
import { planOf } from "../../../plan/ScenarioPlan.ts"
import { sample } from "../../support/sweep.ts"
import { allSeeds } from "../../support/verification/gateSeeds.ts"
import * as Profiles from "../../../verification/swarm/Profiles.ts"
import { problems } from "../../../verification/swarm/judge.ts"
import { run } from "../../../verification/swarm/run.ts"
import { counterexamples, scripted } from "../../support/verification/counterexamples.ts"
import { applies, faultsOf, levelsOf, type Subject, subjects, waived } from "../../../verification/swarm/Subjects.ts"

/** Each exception, with the strategies that declare it. */
const declared = [
  ...Map.groupBy(
    subjects.flatMap((subject) => (subject.strategy.exceptions ?? []).map((exception) => ({ exception, subject }))),
    ({ exception }) => JSON.stringify(exception)
  ).values()
].map((same) => ({ exception: same[0]!.exception, holders: same.map(({ subject }) => subject) }))

describe("the swarm test", () => {
  it("runs every pair of a level and a fault, beside no fault that waives further checks", () => {
    const untested = subjects.flatMap((subject) => {
      const profiles = allSeeds(subject).map((seed) => Profiles.of(subject, seed))
      const tests = (fault: Fault) => (profile: Profiles.Profile) =>
        profile.faults.includes(fault) && Profiles.isFairTo(subject, profile, fault)
      return levelsOf(subject).flatMap((level) =>
        faultsOf(subject, level)
          .filter((fault) => !profiles.filter((profile) => profile.level === level).some(tests(fault)))
          .map((fault) => `${subject.name}: ${level}, ${fault}`)
      )
    })
    assert.isNotEmpty(subjects)
    assert.deepStrictEqual(untested, [])
  })

  for (const { exception, holders } of sample(declared)) {
    const { consequence, faults, waives } = exception
    it.effect(`needs the exception of ${holders[0]!.name} for [${faults.join(", ")}]: ${consequence}`, () =>
      Effect.gen(function* () {
        // Each fault must fail a waived check on its own, and each waived check must fail in some run.
        const unshown = new Set<string>([...faults, ...waives])
        for (const script of scripted.filter(({ name }) => holders.some((holder) => holder.name === name))) {
          const isDue = applies(exception, "memory", script.faults) && waives.includes(script.check)
          if (isDue && (yield* anomaliesOf(script)).includes(script.finds)) {
            unshown.delete(script.check)
            unshown.delete(faults.find((one) => isAlone(exception, one, script))!)
          }
        }
        const known = counterexamples.flatMap(({ name, ...rest }) => {
          const subject = holders.find((holder) => holder.name === name)
          return subject && applies(exception, rest.profile.level, rest.profile.faults) ? [{ subject, ...rest }] : []
        })
        // A change to a node may have taken a seed away from its failure. The next seeds then get their turn.
        for (const [step, { profile, seed, subject }] of Array.cartesian(Array.range(0, 100), known)) {
          const fault = faults.find((one) => isAlone(exception, one, profile))
          const own = Array.difference(waives, waived(without(subject, exception), profile.level, profile.faults))
          if (unshown.has(fault!) || own.some((check) => unshown.has(check))) {
            const failed = problems(yield* run(subject, String(seed + step), profile)).map(({ check }) => check)
            const shown = Array.intersection(own, failed)
            for (const one of shown.length > 0 ? [fault, ...shown] : []) {
              unshown.delete(one!)
            }
          }
        }
        assert.deepStrictEqual([...unshown], [], "Remove these from the exception, or add a run to counterexamples.ts")
      })
    )
  }
})

/** The names of the anomalies in a scripted run. */
const anomaliesOf = Effect.fnUntraced(function* ({ flags, name, operations }: (typeof scripted)[number]) {
  const [challenge, strategy] = name.split(" ")
  const calm = { strategy, nemesis: "", network: "ideal", operations: JSON.stringify(operations) }
  const plan = yield* planOf({ challenge, flags: { ...calm, ...flags } })
  const { anomalies, warnings } = reportOf(plan, yield* execute(plan))
  return [...anomalies, ...warnings].map((anomaly) => anomaly.name)
})

/** Whether a profile has no fault besides this fault and the one that the exception requires. */
const isAlone = ({ onlyWith }: Exception, fault: Fault, { faults }: Pick<Profiles.Profile, "faults">): boolean =>
  faults.includes(fault) && faults.every((one) => one === onlyWith || Profiles.alone(fault).includes(one))

const without = (subject: Subject, exception: Exception): Subject => {
  const exceptions = subject.strategy.exceptions!.filter((other) => !Equal.equals(other, exception))
  return { ...subject, strategy: { ...subject.strategy, exceptions } }
}
