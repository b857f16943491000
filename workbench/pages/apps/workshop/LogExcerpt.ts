/** Keeps the first and the last lines that the nodes of a run log, since a stuck program may log without end. */
import { truncate } from "../../../data/DisplayText.ts"

export const make = () => {
  const [first, last]: [Array<string>, Array<string>] = [[], []]
  let leftOut = 0
  return {
    add: (node: string, text: string): void => {
      for (const line of text.replace(/\n$/, "").split("\n")) {
        const lines = first.length < keptLines ? first : last
        if (lines.push(`${node}: ${truncate(line, keptLength)}`) > keptLines) {
          lines.shift()
          leftOut++
        }
      }
    },
    lines: (): ReadonlyArray<string> => [...first, ...(leftOut === 0 ? [] : [`… ${leftOut} more …`]), ...last]
  }
}

/** The number of lines at each end of the log, and their maximum length. */
const keptLines = 40
const keptLength = 1000
