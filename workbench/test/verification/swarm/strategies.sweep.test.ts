/**
 * Runs every strategy under conditions that the seed draws, with limits that are small enough to be reached. After the
 * simulator of TigerBeetle, and Groce et al., "Swarm Testing" (2012).
 */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Predicate, Record } from "effect"
import { inspect } from "node:util"
import { printAll } from "../../../world/faults/Intervention.ts"
import { seeds } from "../../support/sweep.ts"
import { ofLongGate, ofThisGate } from "../../support/verification/gateSeeds.ts"
import { judge } from "../../../verification/swarm/judge.ts"
import type { Outcome, Problem } from "../../../verification/swarm/Outcome.ts"
import { run } from "../../../verification/swarm/run.ts"
import { allLimits } from "../../../verification/swarm/smallLimits.ts"
import { type Subject, subjects } from "../../../verification/swarm/Subjects.ts"

/** `SWEEP_SEEDS=101..130` replaces the seeds of every strategy. */
const range = /^(\d+)\.\.(\d+)$/.exec(process.env["SWEEP_SEEDS"] ?? "")
const chosen = range === null ? undefined : Array.range(Number(range[1]), Number(range[2])).map(String)

/** The runs so far, and the limits that they have reached. */
const tried = new Set<string>()
const reached = new Set<string>()

const check = Effect.fnUntraced(function* (subject: Subject, seed: string) {
  const done = yield* run(subject, seed)
  tried.add(`${subject.name} ${seed}`)
  done.meter.reached.forEach((_, limit) => reached.add(limit))
  const problems = judge(done)
  assert.isEmpty(problems, problems.length === 0 ? "" : report(done, seed, problems))
})

const report = ({ conditions, subject }: Outcome, seed: string, problems: ReadonlyArray<Problem>): string => {
  const trouble = { ...conditions.trouble, interventions: printAll(conditions.trouble.interventions) }
  const drawn = inspect({ ...conditions, trouble }, { depth: null, breakLength: 120 })
  const command = `SWEEP_SEEDS=${seed}..${seed} npx vitest run swarm/strategies -t "${subject.name}, seed"`
  const texts = problems.slice(0, 10).map(({ check, text }) => `The check "${check}" fails: ${text}`)
  return [...texts, `Conditions of seed ${seed}: ${drawn}`, `To repeat: ${command}`, ""].join("\n")
}

describe("under drawn conditions", () => {
  for (const subject of subjects) {
    it.effect.each(chosen ?? ofThisGate(subject))(
      `${subject.name}, seed %s: is right, recovers, and bounds its work`,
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
            (one) => ofLongGate(one).includes(seed) && !tried.has(`${one.name} ${seed}`)
          )) {
            yield* missing().length === 0 ? Effect.void : check(subject, seed)
          }
        }
        assert.deepStrictEqual(missing(), [])
      })
    )
  }
})
