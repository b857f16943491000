/** Node's `performance` with the clock of a guest. */
import { Function } from "effect"
import type { EventLoop } from "./EventLoop.ts"

/** A time in milliseconds, or the name of a mark. */
type Time = string | number | undefined

export interface Options {
  readonly start?: Time
  readonly end?: Time
  readonly duration?: number
  readonly detail?: unknown
}

export const performanceOf = ({ now, timeOrigin }: EventLoop["performance"]) => {
  let entries: Array<{ name: string; entryType: string; startTime: number; duration: number; detail: unknown }> = []
  const add = (name: string, entryType: string, startTime: number, duration: number, detail: unknown = null) =>
    entries[entries.push({ name, entryType, startTime, duration, detail }) - 1]
  const getEntriesByName = (name: string, type?: string) =>
    entries.filter((entry) => entry.name === name && entry.entryType === (type ?? entry.entryType))
  const timeOf = (time: Time) => (typeof time === "string" ? getEntriesByName(time, "mark").at(-1)!.startTime : time)
  const clear = (type: string) => (name?: string) => {
    entries = entries.filter((entry) => entry.entryType !== type || entry.name !== (name ?? entry.name))
  }
  return {
    now,
    timeOrigin,
    toJSON: () => ({ timeOrigin }),
    onresourcetimingbufferfull: null,
    getEntries: () => [...entries],
    getEntriesByName,
    getEntriesByType: (type: string) => entries.filter(({ entryType }) => entryType === type),
    clearMarks: clear("mark"),
    clearMeasures: clear("measure"),
    timerify: Function.identity,
    eventLoopUtilization: () => ({ idle: now(), active: 0, utilization: 0 }),
    mark: (name: string, options?: { readonly startTime?: number; readonly detail?: unknown }) =>
      add(name, "mark", options?.startTime ?? now(), 0, options?.detail),
    measure: (name: string, first?: Time | Options, second?: Time) => {
      const { detail, duration, end = second, start }: Options = typeof first === "object" ? first : { start: first }
      const from = timeOf(start) ?? (end === undefined || duration === undefined ? 0 : timeOf(end)! - duration)
      const until = timeOf(end) ?? (start === undefined || duration === undefined ? now() : from + duration)
      return add(name, "measure", from, until - from, detail)
    }
  }
}
