/**
 * The share of its rate that a run of Maelstrom has reached. A client waits for each reply, so slow nodes or busy cores
 * lower the rate.
 */
import * as Arguments from "../../../plan/test-flags/Arguments.ts"
import type { RunResults } from "../../../run/Figures.ts"
import * as TestOptions from "../../../run/TestOptions.ts"

/** The operations per second that a run asks for, and for how many seconds. */
export interface Load {
  readonly rate: number
  readonly timeLimit: number
}

/** The load for arguments of Maelstrom that include the official flags, which always have a time limit. */
export const loadOf = (args: Arguments.Arguments): Load => {
  const last = (flag: string) => Arguments.values(args).get(flag)?.at(-1)
  return { rate: Number(last("--rate") ?? TestOptions.defaults.rate), timeLimit: Number(last("--time-limit")) }
}

/** The names of the columns that `cells` fills. */
export const header = ["operations", "of the rate"]

export const cells = (load: Load, results: RunResults): ReadonlyArray<string> => {
  const percent = percentOf(load, results)
  return [String(operationsOf(results) ?? "-"), percent === undefined ? "-" : `${percent} %`]
}

/** A sentence about a run that fell so far below its rate that its figures change; empty for other runs. */
export const remarks = (load: Load, results: RunResults): ReadonlyArray<string> => {
  const percent = percentOf(load, results)
  return percent === undefined || percent >= lowPercent
    ? []
    : [
        `Maelstrom reached only ${percent} % of its rate of ${load.rate} operations a second. Busy cores can cause this. ` +
          "Nodes that send batches then need more messages per operation."
      ]
}

/** Maelstrom pauses at random between operations, so a run with few of them often misses its rate by a tenth. */
const lowPercent = 75

/** Chance and the final reads can raise the count above the load, which is no gain. */
const percentOf = ({ rate, timeLimit }: Load, results: RunResults): number | undefined => {
  const operations = operationsOf(results)
  return operations === undefined || rate === 0
    ? undefined
    : Math.min(100, Math.round((100 * operations) / (rate * timeLimit)))
}

/** Undefined if Maelstrom's checker of statistics has crashed. */
const operationsOf = ({ stats }: RunResults): number | undefined =>
  stats !== undefined && "count" in stats ? stats.count : undefined
