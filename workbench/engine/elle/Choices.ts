/**
 * Choices between two alternatives each, under constraints: a small solver for satisfiability.
 *
 * A choice is a number from 1 on, and its negative stands for the other alternative.
 */

import * as Digraph from "./Digraph.ts"

/** At least one of these must hold. */
export type Constraint = ReadonlyArray<number>

type Constrained = { readonly constraint: Constraint }

/**
 * Makes choices that satisfy all constraints. The result is `"impossible"` if there are none, and `"unknown"` if the
 * search would take too long.
 *
 * This is the algorithm of Davis, Logemann and Loveland ("A Machine Program for Theorem-Proving", 1962).
 */
export const choose = (constraints: ReadonlyArray<Constraint>): ReadonlySet<number> | "impossible" | "unknown" => {
  const chosen = new Set<number>()
  /** The choices in the order in which they were made. If `isForced`, the alternative is impossible. */
  const path: Array<{ readonly choice: number; readonly isForced: boolean }> = []
  const take = (choice: number, isForced: boolean) => {
    chosen.add(choice)
    path.push({ choice, isForced })
  }
  for (let effort = 0; effort < maxEffort; effort += constraints.length + 1) {
    const open = tightest(constraints, chosen)
    if (open === undefined) {
      return chosen
    }
    if (open.length > 0) {
      take(open[0]!, open.length === 1)
      continue
    }
    let last = path.pop()
    for (; last?.isForced === true; last = path.pop()) {
      chosen.delete(last.choice)
    }
    if (last === undefined) {
      return "impossible"
    }
    chosen.delete(last.choice)
    take(-last.choice, true)
  }
  return "unknown"
}

/** The number of constraints to look at. This takes some tenths of a second. */
const maxEffort = 1_000_000

/** The open choices of the constraint that leaves the fewest. Undefined if all constraints are satisfied. */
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

/** Leaves out constraints as long as the others remain impossible. */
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
