/** Joins words: `a`, `a and b`, `a, b and c`. */
export const list = (words: ReadonlyArray<string>, conjunction = "and"): string =>
  words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} ${conjunction} ${words.at(-1)}`

/** A count with its noun: "no faults", "1 node", "27 orders". */
export const counted = (count: number, noun: string): string => `${count || "no"} ${noun}${count === 1 ? "" : "s"}`
