/**
 * Puts the entries of a history into the order of their times. Checkers take the order of the entries for real time,
 * but a file may consist of several logs, such as one for each client.
 */
import { Result } from "effect"
import type { Operation } from "../record/History.ts"
import type { Loaded } from "./HistoryFile.ts"

/**
 * The history in the order of its times, with a `remark` if a time goes back in the file. The entries are renumbered in
 * place. Fails if neither the times nor the lines give an order. `file` begins each message.
 */
export const restore = (loaded: Loaded, file: string): Result.Result<Loaded & { readonly remark?: string }, string> => {
  const { history, lacksTimes, lines, setbacks } = loaded
  if (setbacks.length === 0) {
    return Result.succeed(loaded)
  }
  const placeOf = ({ index }: Operation) => (index < lines.length ? `line ${lines[index]}` : `entry ${index + 1}`)
  const goesBack = (index: number) => `${file}:${lines[index] ?? ` entry ${index + 1}`}: the time goes back`
  const placed = merge(loaded)
  const early = firstUnopened(placed)
  if (lacksTimes || early !== undefined) {
    const flaw = lacksTimes ? "some entries have no time" : `${placeOf(early!)} ends an operation before its beginning`
    const firsts = new Map(history.toReversed().map(({ index, process }) => [process, index]))
    // If a new process begins there, the file has several logs. Otherwise a clock may have been set back.
    const joint = setbacks.find((index) => firsts.get(history[index]!.process) === index)
    const ambiguous = `${goesBack(joint ?? setbacks[0]!)}, and the order is ambiguous: ${flaw}`
    return joint === undefined
      ? Result.succeed({ ...loaded, remark: `${ambiguous}. The entries are judged in the order of their lines` })
      : Result.fail(`${ambiguous}. Correct the times, or sort the lines and remove the times`)
  }
  const [begun, ended] = firstTie(placed) ?? []
  const remark =
    `${goesBack(setbacks[0]!)}, so the entries are judged and numbered in the order of their times` +
    (begun && ended
      ? `. That order is ambiguous: ${placeOf(ended)} ends an operation at the time at which ${placeOf(begun)} begins ` +
        "one. Where possible, such operations count as concurrent"
      : "")
  const origin = Math.min(0, placed[0]!.entry.time)
  return Result.succeed({
    ...loaded,
    remark,
    lines: lines.length === 0 ? lines : Int32Array.from(placed, ({ entry }) => lines[entry.index]!),
    // A copy of an entry would also copy a list that many entries share.
    history: placed.map(({ entry }, index) => Object.assign(entry, { index, time: entry.time - origin }))
  })
}

/** An entry, the number of its log, and its `turn` among equal times: even for an invocation, and else odd. */
interface Placed {
  readonly entry: Operation
  readonly log: number
  readonly turn: number
}

/**
 * Merges the logs of a file. A new log begins wherever the time goes back. Entries of one log keep their order. Among
 * equal times of different logs, invocations come first, which claims the least about the order of the operations.
 */
const merge = ({ history, setbacks }: Loaded): ReadonlyArray<Placed> => {
  const placed: Array<Placed> = []
  let log = 0
  for (const entry of history) {
    const before = placed.at(-1)
    log += Number(setbacks[log] === entry.index)
    const least = before?.entry.time === entry.time ? before.turn : 0
    placed.push({ entry, log, turn: least + ((least + Number(entry.type !== "invoke")) % 2) })
  }
  return placed.toSorted((left, right) => left.entry.time - right.entry.time || left.turn - right.turn)
}

const ofClients = (placed: ReadonlyArray<Placed>) => placed.filter(({ entry }) => entry.process !== "nemesis")

/** The first completion whose process has no open invocation. */
const firstUnopened = (placed: ReadonlyArray<Placed>): Operation | undefined => {
  const open = new Set<Operation["process"]>()
  for (const { entry } of ofClients(placed)) {
    if (entry.type === "invoke") {
      open.add(entry.process)
    } else if (!open.delete(entry.process)) {
      return entry
    }
  }
  return undefined
}

/** The first invocation that has the same time as a completion of another process in another log. */
const firstTie = (placed: ReadonlyArray<Placed>): readonly [begun: Operation, ended: Operation] | undefined => {
  for (const alike of Map.groupBy(ofClients(placed), ({ entry }) => entry.time).values()) {
    const ends = alike.filter(({ entry }) => entry.type !== "invoke")
    for (const { entry, log } of alike.filter((each) => each.entry.type === "invoke")) {
      const end = ends.find((other) => other.log !== log && other.entry.process !== entry.process)
      if (end !== undefined) {
        return [entry, end.entry]
      }
    }
  }
  return undefined
}
