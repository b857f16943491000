/** Finds an error that a program catches again and again, such as that of a typo in a loop of retries. */
import * as Stacks from "../../../world/guests/Stacks.ts"

export const make = () => {
  const counts = new Map<string, number>()
  let repeated: string | undefined
  return {
    /** Counts a value that the program has caught. */
    note: (thrown: unknown): void => {
      if (repeated === undefined && thrown instanceof Error && namesOfSlips.has(thrown.name)) {
        const count = (counts.get(thrown.message) ?? 0) + 1
        counts.set(thrown.message, count)
        repeated = count < minCount ? undefined : Stacks.traceOf(thrown)
      }
    },
    /** The stack of the first error that was repeated. */
    repeated: (): string | undefined => repeated
  }
}

/** The language throws these errors for a mistake. A right program catches others, such as those of `node.call`. */
const namesOfSlips: ReadonlySet<string> = new Set(["ReferenceError", "TypeError", "RangeError"])

const minCount = 3
