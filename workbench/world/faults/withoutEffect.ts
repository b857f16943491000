import { idleFaults } from "../../record/FaultsInForce.ts"
import type { History } from "../../record/History.ts"
import { nameOf } from "./Faults.ts"
import { type Intervention, isStrike, printAll } from "./Intervention.ts"
import type { Kind } from "./Nemesis.ts"

/**
 * Names the faults that a test asked for and that never happened: the kinds of random faults that never began, the
 * faults of the history that struck nothing, and the `idle` interventions.
 */
export const withoutEffect = (
  kinds: ReadonlyArray<Kind>,
  history: History,
  idle: ReadonlyArray<Intervention>
): ReadonlyArray<string> => {
  // The nemesis has one fault for both kinds of partition.
  const asked = kinds.map((kind) => (kind === "partition-one-way" ? "partition" : kind))
  const names = idleFaults(history, asked)
  const isNamed = (each: Intervention): boolean => "seconds" in each && isStrike(each) && names.includes(nameOf(each))
  return [...names, ...idle.filter((each) => !isNamed(each)).map((each) => printAll([each]))]
}
