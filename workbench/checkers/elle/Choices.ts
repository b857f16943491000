/**
 * Choices between two alternatives each, under constraints: a small solver for satisfiability.
 *
 * A choice is a number from 1 on, and its negative stands for the other alternative.
 */

import * as Digraph from "./Digraph.ts"

/** At least one of these choices must hold. */
export type Constraint = ReadonlyArray<number>

type Constrained = { readonly constraint: Constraint }

/**
 * Makes choices that satisfy all constraints. The result is `"impossible"` if no such choices exist, and `"unknown"` if
 * the search would take too long.
 *
 * This is the algorithm of Davis, Logemann and Loveland ("A Machine Program for Theorem-Proving", 1962).
 */
export const choose = (constraints: ReadonlyArray<Constraint>): ReadonlySet<number> | "impossible" | "unknown" => {
  const chosen = new Set<number>()
  let effort = 0
  const extend = (): ReturnType<typeof choose> => {
    const open = tightest(constraints, chosen)
    if (effort >= maxEffort || open === undefined) {
      return open === undefined ? chosen : "unknown"
    }
    effort += constraints.length + 1
    // If a constraint leaves a single choice, its alternative is impossible.
    for (const choice of open.length > 1 ? [open[0]!, -open[0]!] : open) {
      chosen.add(choice)
      const outcome = extend()
      if (outcome !== "impossible") {
        return outcome
      }
      chosen.delete(choice)
    }
    return "impossible"
  }
  return extend()
}

/** The maximum number of constraints to examine. This takes some tenths of a second. */
const maxEffort = 1_000_000

/** The open choices of the constraint with the fewest of them. Undefined if all constraints are satisfied. */
const tightest = (constraints: ReadonlyArray<Constraint>, chosen: ReadonlySet<number>): Constraint | undefined => {
  let fewest: Constraint | undefined
  for (const constraint of constraints) {
    if (!constraint.some((choice) => chosen.has(choice))) {
      const open = constraint.filter((choice) => !chosen.has(-choice))
      if (fewest === undefined || open.length < fewest.length) {
        fewest = open
      }
      if (open.length === 0) {
        break
      }
    }
  }
  return fewest
}

/** Removes constraints as long as the remaining constraints are unsatisfiable. */
export const contradiction = <C extends Constrained>(all: ReadonlyArray<C>): ReadonlyArray<C> => {
  let left = all
  for (const candidate of all.length > maxMinimized ? [] : all) {
    const others = left.filter((other) => other !== candidate)
    if (choose(others.map(({ constraint }) => constraint)) === "impossible") {
      left = others
    }
  }
  return left
}

/** Minimizing takes quadratic time. */
const maxMinimized = 200

/** Divides constraints into groups that have no choice in common. */
export const independent = <C extends Constrained>(all: ReadonlyArray<C>): ReadonlyArray<ReadonlyArray<C>> => {
  const links = new Digraph.EdgeList()
  let highest = 0
  for (const { constraint } of all) {
    for (const choice of constraint) {
      highest = Math.max(highest, Math.abs(choice))
      links.add(Math.abs(choice), Math.abs(constraint[0]!))
      links.add(Math.abs(constraint[0]!), Math.abs(choice))
    }
  }
  const { componentOf } = Digraph.strongComponents(Digraph.make(highest + 1, links))
  return [...Map.groupBy(all, ({ constraint }) => componentOf[Math.abs(constraint[0]!)]).values()]
}
