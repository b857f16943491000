/**
 * Finds the reports of race detectors in the log of a program: of `go build -race`, and of ThreadSanitizer for C, C++
 * and Rust. A report may be followed by millions of lines, so the log is read while it is written.
 */
import { anyPlace, ownPlace } from "./StackFrames.ts"

/** Two accesses to the same memory that nothing orders, the later access first. */
export type Race = readonly [Access, Access]

export interface Access {
  readonly kind: "read" | "write"
  /** The innermost line of the program's own code, or else of a library. Absent if the report has no stack. */
  readonly place?: string
}

export interface Reader {
  /** Takes the next line of the log. Other threads may log lines in the middle of a report. */
  readonly read: (line: string) => void
  /** The races so far. Each pair of accesses is listed once. */
  readonly races: () => ReadonlyArray<Race>
}

export const makeReader = (): Reader => {
  const races = new Map<string, Race>()
  /** The stacks of the report that is being read. */
  let stacks: Array<Stack> | undefined
  const read = (line: string) => {
    if (beginsReport.test(line)) {
      stacks = []
    }
    if (stacks === undefined) {
      return
    }
    const kind = beginsStack.exec(line)?.[1]
    const [later, earlier] = stacks
    if (kind !== undefined) {
      stacks.push({ kind: kind.toLowerCase() === "read" ? "read" : "write", frames: [] })
    } else if (line === "" && later !== undefined && earlier !== undefined) {
      const race: Race = [accessOf(later), accessOf(earlier)]
      races.set(keyOf(race), races.get(keyOf(race)) ?? race)
      stacks = undefined
    } else if (/^\s/.test(line)) {
      stacks.at(-1)?.frames.push(line)
    }
  }
  return { read, races: () => [...races.values()] }
}

/** The same text for two reports of the same accesses, in either order. */
export const keyOf = (race: Race): string => race.map(inWords).toSorted().join(" and ")

/** An access in words, such as `a write at main.go:21`. */
export const inWords = ({ kind, place = "an unknown line" }: Access): string => `a ${kind} at ${place}`

interface Stack {
  readonly kind: Access["kind"]
  readonly frames: Array<string>
}

const beginsReport = /WARNING: (DATA RACE|ThreadSanitizer: data race)/

const beginsStack = /\b(read|write)(?: of size \d+)? at 0x[\da-f]+ by /i

const accessOf = ({ frames, kind }: Stack): Access => {
  const place = ownPlace(frames) ?? anyPlace(frames)
  return place === undefined ? { kind } : { kind, place }
}
