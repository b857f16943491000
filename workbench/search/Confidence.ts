/** What the runs with many seeds say about how often a bug shows, with 99 % confidence. */
import { counted } from "../plan/Text.ts"

/** The accepted probability of a wrong conclusion. */
const risk = 0.01

/** The conclusion from `n` valid runs. They miss a bug in a share `p` of runs with probability `(1 - p) ** n`. */
export const afterSuccess = (runs: number): string =>
  `With 99 % confidence, any remaining bug shows in less than ${percent(1 - risk ** (1 / runs), Math.ceil)} of runs.`

/** The conclusion from runs that are all valid or unknown, with at least one unknown run. */
export const afterUnknown =
  "Runs with an unknown verdict neither show a bug nor rule one out, so these seeds give no bound."

/** How to confirm a fix after `failed` of `runs` runs failed. `again` is the command that repeats a failed seed. */
export const afterFailures = (failed: number, runs: number, again: string): string =>
  [
    `After a fix, first repeat the failed seed: ${again}`,
    `With 99 % confidence, the bug shows in at least ${percent(lowerBound(failed, runs), Math.floor)} of runs, ` +
      `so it takes ${counted(seedsToConfirm(failed, runs), "passing seed")} in a row to confirm the fix.`
  ].join("\n")

/** The number of runs that would show the bug again, even if it is as rare as its lower bound. */
export const seedsToConfirm = (failed: number, runs: number): number =>
  Math.ceil(Math.log(risk) / Math.log1p(-lowerBound(failed, runs)))

/**
 * The one-sided Clopper-Pearson bound: a bug that shows in a smaller share of runs would hardly fail this many. The
 * share that was observed is only an estimate, and a poor one after few runs.
 */
export const lowerBound = (failed: number, runs: number): number => {
  let [low, high] = [0, 1]
  for (let step = 0; step < 60; step++) {
    const share = (low + high) / 2
    ;[low, high] = 1 - chanceOfFewer(failed, runs, share) < risk ? [share, high] : [low, share]
  }
  return low
}

/** The binomial probability of fewer than `failed` failures. It uses logarithms, since its factors underflow. */
const chanceOfFewer = (failed: number, runs: number, share: number): number => {
  const logOdds = Math.log(share) - Math.log1p(-share)
  let logChance = runs * Math.log1p(-share)
  let sum = 0
  for (let count = 0; count < failed; count++) {
    sum += Math.exp(logChance)
    logChance += Math.log((runs - count) / (count + 1)) + logOdds
  }
  return sum
}

/** A share with two digits. A bound is rounded in the direction in which it stays true. */
const percent = (share: number, round: (value: number) => number): string => {
  const unit = 10 ** (Math.floor(Math.log10(100 * share)) - 1)
  return `${Number((round((100 * share) / unit) * unit).toPrecision(2))} %`
}
