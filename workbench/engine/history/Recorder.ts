/** Records the history of a running test. */
import { prefixOf, withPrefix } from "../collections/GrowingList.ts"
import type { Timeline } from "../simulation/Timeline.ts"
import type { Operation } from "./History.ts"

/** An entry without its position in the history. */
export type Entry = Omit<Operation, "index" | "time"> & { readonly [key: string]: unknown }

/** A history that the clients and the nemesis of a test are writing. */
export interface Recorder {
  /** Adds an entry at the current time and returns it. */
  record(entry: Entry): Operation
  readonly history: ReadonlyArray<Operation>
  /** The time at which the history begins. The journal uses the same timeline, so the two can be compared. */
  readonly originNanos: number
}

/** Starts an empty history. Its time 0 is now. */
export const make = (timeline: Timeline): Recorder => {
  const history: Array<Operation> = []
  const originNanos = timeline.nowNanos()
  return {
    history,
    originNanos,
    record: (entry) => {
      const next = {
        index: history.length,
        time: Math.round(timeline.nowNanos() - originNanos),
        ...entry
      } as Operation
      const prefix = prefixOf(entry.value)
      const operation = prefix === undefined ? next : withPrefix(next, prefix)
      history.push(operation)
      return operation
    }
  }
}
