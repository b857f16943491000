/** The table of planted mistakes: each check of each workload, without faults and under the fault of each exception. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Record } from "effect"
import { type Check, checks, type Fault, notChecked } from "../../../../src/challenges/Guarantees.ts"
import * as Profiles from "../../../verification/swarm/Profiles.ts"
import { judge } from "../../../verification/swarm/judge.ts"
import { plant } from "../../../verification/swarm/mistakes.ts"
import type { Outcome } from "../../../verification/swarm/Outcome.ts"
import { run } from "../../../verification/swarm/run.ts"
import {
  dependsOn,
  faultsOf,
  hasLeader,
  isFrugal,
  type Subject,
  subjects,
  waived
} from "../../../verification/swarm/Subjects.ts"
import { sample, seeds } from "../../support/sweep.ts"

/** The strategies that share an excuse, with a profile that has its fault. */
interface Row {
  readonly holders: ReadonlyArray<Subject>
  readonly profile: Profiles.Profile
}

const row = (holders: Row["holders"], level: Profiles.Profile["level"], ...faults: ReadonlyArray<Fault>): Row => ({
  holders: holders.filter((one) => Array.difference(faults, faultsOf(one, level)).length === 0),
  profile: { shape: "plain", level, faults }
})

/** No fault, the faults with which a level may lose writes, and the first fault of each exception. */
const rowsOf = (all: ReadonlyArray<Subject>): ReadonlyArray<Row> => {
  const losing = all.filter((one) => !one.strategy.survivesCrash && !hasLeader(one))
  const exceptions = Array.dedupe(all.flatMap(({ strategy }) => strategy.exceptions ?? []))
  return [
    row(all, "memory"),
    row(losing, "memory", "restart"),
    row(losing, "memory", "crashStop"),
    ...exceptions.map((exception) => {
      const { faults, onlyAt = ["memory"], onlyWith = [] } = exception
      const holders = all.filter(({ strategy }) => Array.contains(strategy.exceptions ?? [], exception))
      return row(holders, onlyAt[0], ...[onlyWith, ...faults.slice(0, 1).map(Profiles.alone)].flat())
    })
  ]
}

/** Whether the manual says that a strategy passes this check with this profile. */
const isHeldTo = (subject: Subject, { faults, level }: Profiles.Profile, check: Check): boolean =>
  !waived(subject, level, faults).includes(check) &&
  !notChecked[check]?.includes(subject.challenge.workload) &&
  (check !== "isolation" || subject.strategy.consistencyModels !== undefined) &&
  (check !== "convergence" || subject.challenge.flags.nodeCount > 1) &&
  (check !== "boundedWork" || isFrugal(subject)) &&
  (check !== "freshness" || !(dependsOnAll(subject) && Array.intersection(faults, Profiles.lasting).length > 0))

const dependsOnAll = (subject: Subject) => dependsOn(subject, "every node") || dependsOn(subject, "every link")

const cells = new Map(
  [...Map.groupBy(subjects, ({ challenge }) => challenge.workload).values()].flatMap((all) =>
    Array.cartesian(rowsOf(all), Record.keys(checks)).flatMap(([{ profile, holders }, check]) => {
      const subject = holders.find((one) => isHeldTo(one, profile, check))
      const name = `${check} of ${subject?.name}, at ${profile.level} with [${profile.faults.join(", ")}]`
      return subject === undefined ? [] : [[name, { subject, profile, check }] as const]
    })
  )
)

describe("a planted mistake", () => {
  for (const [name, { check, profile, subject }] of sample([...cells])) {
    it.effect(`fails ${name}`, () =>
      Effect.gen(function* () {
        // A fault may swallow the one wrong reply, or keep the requests of a run from their needs.
        let tries = 0
        for (const seed of seeds(12)) {
          const observed = yield* run(subject, seed, profile, plant(check))
          if (judge(observed).some((problem) => problem.check === check)) {
            return
          }
          // Without the one node that takes writes, a run has no data about which a node could be wrong.
          const hasNoWrites =
            subject.strategy.needs.write.includes("the first node") &&
            observed.conditions.trouble.lasting.some(({ down }) => down.some((id) => id === "n0"))
          if (!hasNoWrites && ++tries === 3) {
            break
          }
        }
        assert.fail("The judge has not noticed the mistake")
      })
    )
  }
})

/** The first strategy of each workload that runs on several nodes, and the echo. */
const ofEachWorkload: ReadonlyArray<Subject> = Array.dedupeWith(
  subjects.filter(({ challenge }) => challenge.flags.nodeCount > 1 || challenge.workload === "echo"),
  (one, other) => one.challenge.workload === other.challenge.workload
)

const failedChecks = (outcome: Outcome): ReadonlyArray<Check> => Array.dedupe(judge(outcome).map(({ check }) => check))

describe("a node that answers every write with the error of a lost compare-and-set", () => {
  const profile: Profiles.Profile = { shape: "plain", level: "memory", faults: [] }

  it.effect.each(sample(ofEachWorkload, 3))("fails availability of $name", (subject) =>
    Effect.gen(function* () {
      assert.include(failedChecks(yield* run(subject, "1", profile, plant("storeError"))), "availability")
    })
  )
})

describe("a node that cuts long values short", () => {
  const profile: Profiles.Profile = { shape: "long", level: "memory", faults: [] }
  const withValues = ofEachWorkload.filter(
    ({ challenge }) => !["unique-ids", "g-counter", "pn-counter"].includes(challenge.workload)
  )

  it.effect.each(sample(withValues, 1))("fails consistency of $name", (subject) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(failedChecks(yield* run(subject, "1", profile, plant("cutValues"))), ["consistency"])
    })
  )
})

const named = (name: string): Subject => subjects.find((subject) => subject.name === name)!

describe("a cluster that refuses every write once a lasting fault has healed", () => {
  const cases: ReadonlyArray<readonly [Subject, Check, ...ReadonlyArray<Fault>]> = [
    ...ofEachWorkload
      .filter(({ challenge }) => challenge.flags.nodeCount > 1)
      .map((subject) => [subject, "availability", "lastingPartition"] as const),
    [named("3c replicated"), "availability", "linkFailure", "crashStop"],
    // An exception of this strategy waives `availability`.
    [named("4 cas"), "progress", "storePartition"]
  ]

  for (const [subject, check, ...faults] of sample(cases)) {
    it.effect(`fails ${check} of ${subject.name}, with [${faults.join(", ")}]`, () =>
      Effect.gen(function* () {
        const profile: Profiles.Profile = { shape: "plain", level: "memory", faults }
        const right = yield* run(subject, "1", profile)
        assert.deepStrictEqual(failedChecks(right), [])

        const wrong = yield* run(subject, "1", profile, plant("refusedWrites", right.finalSeconds - 1))
        assert.include(failedChecks(wrong), check)
      })
    )
  }
})

it.effect("the final writes do not raise the traffic that a run may cause", () =>
  Effect.gen(function* () {
    const profile: Profiles.Profile = { shape: "plain", level: "memory", faults: ["lastingPartition"] }
    const { finalWrites, seconds } = yield* run(named("3c replicated"), "1", profile)
    assert.isAtMost(seconds, finalWrites[0]!.seconds)
  })
)
