/** Compares the output that a page shows with the output of the program. */

/**
 * Whether the program printed a line that a page shows. Words must be equal, and numbers nearly equal: a page need not
 * change with every additional message, but it must not mislead. `…` stands for one or more words that differ between
 * runs in real time.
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

/** 5 %, or 0.05 messages for small figures. */
const tolerance = (expected: string): number => Math.max(0.05, Number(expected) / 20)
