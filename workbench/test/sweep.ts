/**
 * The seeds of a property test: all of them with `SWEEP=all`, which the project `sweeps` sets. Otherwise the first ten,
 * or the first `quick`.
 */
export const sweep = (count: number, quick = 10): ReadonlyArray<string> =>
  Array.from({ length: process.env["SWEEP"] === "all" ? count : Math.min(count, quick) }, (_, index) =>
    String(index + 1)
  )
