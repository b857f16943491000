/**
 * The seeds of a property test: all of them in the project `sweeps` (`npm run test:all`), and in `npm test` the first
 * ten, or the first `quick` if a run takes long.
 */
export const sweep = (count: number, quick = 10): ReadonlyArray<string> =>
  Array.from({ length: process.env["SWEEP"] === "all" ? count : Math.min(count, quick) }, (_, index) =>
    String(index + 1)
  )
