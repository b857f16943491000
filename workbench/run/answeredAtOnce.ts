import { Function } from "effect"
import type { Call } from "../record/History.ts"
import { isClient } from "../record/isClient.ts"
import type { TestRecord } from "./TestProgram.ts"

/**
 * Whether a node answered each request of an operation in the instant in which it read that request. The operation can
 * still take time, because a simulated program reads some messages late, see `ProgramDelays`.
 */
export const answeredAtOnce =
  (record: Pick<TestRecord, "journal" | "originNanos">) =>
  ({ completion, invocation }: Call): boolean =>
    completion !== undefined && (seriesOf(record).get(completion.time) ?? completion.time) <= invocation.time

/**
 * For the time at which an immediate reply reached its client, the time at which that client's series of such exchanges
 * began. In a series, each request is sent when the previous reply arrives. The times are those of the history.
 */
const seriesOf = Function.memoize(
  ({ journal, originNanos }: Pick<TestRecord, "journal" | "originNanos">): ReadonlyMap<number, number> => {
    const series = new Map<number, number>()
    /** For each client: when its series began, and the time of its latest event. */
    const open = new Map<string, { readonly began: number; last: number }>()
    for (const { event, message, timeNanos } of journal) {
      const time = Math.round(timeNanos - originNanos)
      const client = [message.src, message.dest].find(isClient)
      const own = open.get(client ?? "")
      if (event === "send" && client === message.src && own?.last !== time) {
        open.set(client, { began: time, last: time })
      } else if (event === "send" && own !== undefined && own.last !== time) {
        open.delete(client!)
      } else if (own !== undefined) {
        own.last = time
        if (event === "recv" && client === message.dest) {
          series.set(time, own.began)
        }
      }
    }
    return series
  }
)
