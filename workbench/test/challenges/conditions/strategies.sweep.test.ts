/**
 * Runs every strategy under conditions that the seed draws, with limits that are small enough to be reached. After the
 * simulator of TigerBeetle, and Groce et al., "Swarm Testing" (2012).
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Predicate, Record } from "effect"
import { inspect } from "node:util"
import { printAll } from "../../../world/faults/Intervention.ts"
import { seeds, sweep } from "../../sweep.ts"
import { found, reaching } from "./fixedSeeds.ts"
import { judge } from "./judge.ts"
import type { Outcome } from "./Outcome.ts"
import { run } from "./run.ts"
import { allLimits } from "./smallLimits.ts"
import { faults, type Subject, subjects } from "./Subjects.ts"

/** `SWEEP_SEEDS=101..130` replaces the seeds of every strategy. */
const chosen = /^(\d+)\.\.(\d+)$/.exec(process.env["SWEEP_SEEDS"] ?? "")

const countOf = ({ strategy }: Subject): number => (strategy.isPublished ? 10 : 20)

const seedsOf = (subject: Subject): ReadonlyArray<string> =>
  chosen === null
    ? sweep(countOf(subject), [...(found[subject.name] ?? []), ...(reaching[subject.name] ?? [])])
    : seeds(Number(chosen[2])).slice(Number(chosen[1]) - 1)

/** How often the runs so far have reached each limit, and have had each fault. */
const counts = new Map<string, number>()

const check = Effect.fnUntraced(function* (subject: Subject, seed: string) {
  const done = yield* run(subject, seed)
  for (const [name, count] of [...done.meter.reached, ...faultsOf(done).map((name) => [name, 1] as const)]) {
    counts.set(name, (counts.get(name) ?? 0) + count)
  }
  const problems = judge(done)
  assert.isEmpty(problems, problems.length === 0 ? "" : report(done, seed, problems))
})

const faultsOf = ({ conditions: { trouble } }: Outcome): ReadonlyArray<string> =>
  trouble.absence === undefined ? trouble.kinds : [...trouble.kinds, trouble.absence.how]

const report = ({ conditions, subject }: Outcome, seed: string, problems: ReadonlyArray<string>): string => {
  const trouble = { ...conditions.trouble, interventions: printAll(conditions.trouble.interventions) }
  const drawn = inspect({ ...conditions, trouble }, { depth: null, breakLength: 120 })
  const command = `SWEEP_SEEDS=${seed}..${seed} npx vitest run conditions/strategies -t "${subject.name}, seed"`
  return [...problems.slice(0, 10), `Conditions of seed ${seed}: ${drawn}`, `To repeat: ${command}`, ""].join("\n")
}

describe("under drawn conditions", () => {
  for (const subject of subjects) {
    it.effect.each(seedsOf(subject))(`${subject.name}, seed %s: is right, recovers, and bounds its work`, (seed) =>
      check(subject, seed)
    )
  }

  it.effect("some run reaches each limit, and some run has each fault", () =>
    Effect.gen(function* () {
      const wanted = [...Record.keys(Record.filter(allLimits, Predicate.isNumber)), ...faults, "cut", "gone"]
      const missing = () => wanted.filter((name) => !counts.has(name))
      // A change to a node may have taken a fixed seed away from its limit. The other seeds then get their turn.
      for (const seed of seeds(20)) {
        for (const subject of subjects.filter((one) => Number(seed) <= countOf(one))) {
          yield* missing().length === 0 ? Effect.void : check(subject, seed)
        }
      }
      assert.deepStrictEqual(missing(), [])
    })
  )
})
