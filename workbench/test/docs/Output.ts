/** What a page shows of a program's output, against what the program prints. */

/**
 * Whether a line that a page shows is among those that were printed. Words have to be the same, numbers nearly so: a
 * page need not change with every message more or less, but it does with what a reader would be misled by. `…` stands
 * for any words, at least one, where real time makes each run differ.
 */
export const isPrinted = (line: string, printed: string): boolean => {
  const expected = words(line)
  return printed.split("\n").some((candidate) => isMatch(words(candidate), expected))
}

const isMatch = (actual: ReadonlyArray<string>, [expected, ...others]: ReadonlyArray<string>): boolean => {
  if (expected === undefined) {
    return actual.length === 0
  }
  const [word, ...rest] = actual
  return (
    word !== undefined &&
    (expected.startsWith("…")
      ? isMatch(rest, others) || isMatch(rest, [expected, ...others])
      : isLike(word, expected) && isMatch(rest, others))
  )
}

const words = (line: string): ReadonlyArray<string> => line.trim().split(/\s+/)

const isLike = (actual: string, expected: string): boolean =>
  actual === expected || Math.abs(Number(actual) - Number(expected)) <= tolerance(expected)

/** A twentieth, or a twentieth of a message where there are few. */
const tolerance = (expected: string): number => Math.max(0.05, Number(expected) / 20)
