/** The seeds of tests that repeat a simulation. */
import * as Share from "../gate/Share.ts"

/**
 * The seeds from 1 to `count`, of which the short gate runs a tenth. It always runs the seeds `found`, which have once
 * found a bug.
 */
export const sweep = (count: number, found: ReadonlyArray<string> = []): ReadonlyArray<string> => [
  ...new Set([...Share.tenth(Share.current, seeds(count)), ...found])
]

/** The seeds from 1 to `count` in both forms of the gate, for a test that is quick or counts over all its runs. */
export const seeds = (count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, index) => String(index + 1))
