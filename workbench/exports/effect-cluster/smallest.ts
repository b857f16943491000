/** Finds the fewest faults and inputs with which a test of an application fails. */
import { Cause, Clock, Effect, Exit, Option } from "effect"
import * as Intervention from "../../world/faults/Intervention.ts"
import * as Shrink from "../../search/shrink/Shrink.ts"
import type { Case, FinishedRun } from "./Application.ts"

/** A case as text, such as `2: 10.004 stop n1 / 7`: its seed, its faults and its inputs. */
export const print = ({ faults, inputs, seed }: Required<Case>): string =>
  `${seed}: ${Intervention.printAll(faults)} / ${inputs.join(" ")}`

/** The inverse of {@link print}. Any other text is a seed. */
export const parse = (text: string): Case => {
  const [, seed, faults = "", inputs = ""] = /^(.*?): (.*) \/ ([\d ]*)$/.exec(text) ?? []
  return seed === undefined
    ? { seed: text }
    : {
        seed,
        faults: Option.getOrThrow(Intervention.parseAll(faults)),
        inputs: inputs.split(" ").filter(Boolean).map(Number)
      }
}

/** How long the search may take. */
const atMostMillis = 20_000

/**
 * Repeats a program that has failed, with ever fewer faults and inputs. Fewer inputs count only if the program succeeds
 * with them when there are no faults, because the program may expect all inputs.
 */
export const smallest = Effect.fn("smallest")(function* <A, E>(
  first: FinishedRun<A, E>,
  repeat: (chosen: Case) => Effect.Effect<FinishedRun<A, E>>
) {
  const endMillis = (yield* Clock.currentTimeMillis) + atMostMillis
  let best = first
  const fails = Effect.fnUntraced(function* (change: Partial<Case>) {
    if ((yield* Clock.currentTimeMillis) > endMillis) {
      return false
    }
    const outcome = yield* repeat({ ...best.repeated, ...change })
    if (nameOf(outcome) !== nameOf(first)) {
      return false
    }
    if (change.inputs !== undefined && Exit.isFailure((yield* repeat({ ...outcome.repeated, faults: [] })).exit)) {
      return false
    }
    best = outcome
    return true
  })

  if ((yield* fails({ faults: [] })) || !(yield* fails({}))) {
    return best
  }
  yield* Shrink.minimize(best.repeated.faults, (faults) => fails({ faults }))
  // Most failures need only one input. With fewer inputs everything takes less time, so each input gets its own seed,
  // and faults may strike some milliseconds later.
  for (const millis of [0, 5, 10]) {
    const { faults, inputs, seed } = best.repeated
    const struck = faults.map((each) => later(each, millis))
    for (const input of inputs.length > 1 ? inputs : []) {
      if (yield* fails({ inputs: [input], seed: `${seed}.${input}`, faults: struck })) {
        return best
      }
    }
    yield* Shrink.minimize(inputs, (some) => fails({ inputs: some }))
  }
  return best
})

const later = (fault: Intervention.Intervention, millis: number): Intervention.Intervention =>
  "seconds" in fault ? { ...fault, seconds: Math.round(fault.seconds * 1e6 + millis * 1e3) / 1e6 } : fault

/** The name of the error that a program failed with. Undefined if it succeeded. */
export const nameOf = ({ exit }: { readonly exit: Exit.Exit<unknown, unknown> }): string | undefined =>
  Exit.isFailure(exit) ? Cause.prettyErrors(exit.cause)[0]?.name : undefined
