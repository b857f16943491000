/** Keeps the log of a program within bounds. */
import { truncate } from "../../data/DisplayText.ts"
import { endsThread } from "../../data/Exceptions.ts"

/**
 * Adds lines to the log of a program and keeps only the last ones, since it may log without end. The report of its
 * first dead thread stays at the beginning.
 */
export const keepLast = (log: Array<string>) => (line: string) => {
  if (log.push(truncate(withoutColours(line), keptLength)) > keptLines) {
    log.splice(endsThread.test(log[0]!) ? reportLines : 0, 1)
  }
}

/** A copy of a log with the line that its program has begun, but not ended. That line often says where it hangs. */
export const withOpenLine = (log: ReadonlyArray<string>, open: string): ReadonlyArray<string> => {
  const lines = [...log]
  if (open !== "") {
    keepLast(lines)(open)
  }
  return lines
}

/** Removes the escape sequences with which programs colour their output. */
// oxlint-disable-next-line no-control-regex -- These sequences begin with the control character ESC.
export const withoutColours = (text: string): string => text.replaceAll(/\u001b\[[\d;:]*m/g, "")

const keptLines = 1000
const keptLength = 4000

/** The lines that are kept from the beginning of the report of a dead thread. */
const reportLines = 100

/** Truncates lines to {@link keptLength}, since a line that never ends would fill the memory. */
export const makeShortener = (): ((text: string) => string) => {
  let length = 0
  return (text) => {
    const lines = text.split("\n")
    const shortened = lines.map((line, index) => line.slice(0, Math.max(0, keptLength - (index === 0 ? length : 0))))
    length = (lines.length === 1 ? length : 0) + lines.at(-1)!.length
    return shortened.join("\n")
  }
}
