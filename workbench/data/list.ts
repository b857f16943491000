/** Joins words: `a`, `a and b`, `a, b and c`. */
export const list = (words: ReadonlyArray<string>, conjunction = "and"): string =>
  words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} ${conjunction} ${words.at(-1)}`
