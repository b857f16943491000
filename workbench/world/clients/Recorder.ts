/** Records the history of a running test. */
import { prefixOf, withPrefix } from "../../data/GrowingList.ts"
import type { Timeline } from "../time/Timeline.ts"
import type { History, Operation } from "../../record/History.ts"

/** An entry without its position in the history. */
export type Entry = Omit<Operation, "index" | "time"> & { readonly [key: string]: unknown }

export type Recorder = ReturnType<typeof make>

/** Starts an empty history, whose time 0 is now. */
export const make = (timeline: Timeline) => {
  const history: Array<Operation> = []
  const originNanos = timeline.nowNanos()
  return {
    history: history as History,
    /** The time at which the history begins. The journal uses the same timeline, so the two can be compared. */
    originNanos,
    /** Adds an entry at the current time and returns it. */
    record: (entry: Entry): Operation => {
      const next = { index: history.length, time: Math.round(timeline.nowNanos() - originNanos), ...entry } as Operation
      const prefix = prefixOf(entry.value)
      const operation = prefix === undefined ? next : withPrefix(next, prefix)
      history.push(operation)
      return operation
    }
  }
}
