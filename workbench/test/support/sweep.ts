/** The seeds of tests that repeat a simulation. */

/** Whether this is the short gate, which always runs the same part of the long tests. */
export const isShortGate: boolean = process.env["GATE"] === "short"

/** Whether this is the long gate. A run by hand is neither gate, and has all fixed seeds. */
export const isLongGate: boolean = process.env["GATE"] === "long"

/** The seeds that `SWEEP_SEEDS=101..130` names. They replace those of every sweep, so that the search can try new seeds. */
export const chosen: ReadonlyArray<string> | undefined = rangeOf(process.env["SWEEP_SEEDS"] || undefined)

/** The seeds from 1 to `count`, of which the short gate runs the first tenth. */
export const sweep = (count: number): ReadonlyArray<string> => chosen ?? (isShortGate ? tenthOf(count) : seeds(count))

/** The first tenth of the seeds from 1 to `count`. */
export const tenthOf = (count: number): ReadonlyArray<string> => seeds(Math.ceil(count / 10))

/** All cases of a table, or in the short gate every tenth case from this offset on, and at least one. */
export const sample = <A>(cases: ReadonlyArray<A>, offset = 0): ReadonlyArray<A> =>
  isShortGate ? cases.filter((_, index) => index % 10 === offset % Math.min(10, cases.length)) : cases

/** The seeds from 1 to `count` in both forms of the gate, for a test that is quick or counts over all its runs. */
export const seeds = (count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, index) => String(index + 1))

function rangeOf(text: string | undefined): ReadonlyArray<string> | undefined {
  if (text === undefined) {
    return undefined
  }
  const [, first = NaN, last = NaN] = /^(\d+)\.\.(\d+)$/.exec(text)?.map(Number) ?? []
  if (!(first <= last)) {
    throw new Error(`SWEEP_SEEDS must be a range such as 101..130, but it is ${text}`)
  }
  return Array.from({ length: last - first + 1 }, (_, index) => String(first + index))
}
