/** Finds out whether the workbench's own delay in real time can explain why processes missed a limit of latency. */
import * as Trace from "../record/Trace.ts"

/** A missed limit of latency and the measured figure, in milliseconds. */
interface Miss {
  readonly limit: number
  readonly measured: number
  readonly isMaximum: boolean
}

/**
 * A remark if messages between servers were unusually late, and the delay can explain every miss. Limits hold only on
 * the official network, where each such message is due exactly `latencyMillis` after it was sent.
 */
export const remarks = (
  record: Trace.Source,
  latencyMillis: number,
  misses: ReadonlyArray<Miss>
): ReadonlyArray<string> => {
  if (misses.length === 0) {
    return []
  }
  const delays = sortedDelays(record, latencyMillis)
  const [p90, longest] = [delays[Math.floor(delays.length * 0.9)] ?? 0, delays.at(-1) ?? 0]
  const isOftenLate = p90 > idleMillis.p90
  const slowdown = 1 + (waitsPerHop * p90) / latencyMillis
  // Slow nodes can keep the cores busy themselves, so a delay alone does not excuse them.
  const isExplained = ({ isMaximum, limit, measured }: Miss): boolean =>
    measured < limit * slowdown + (isMaximum ? longest : 0)
  if (!(isOftenLate || longest > idleMillis.longest) || !misses.every(isExplained)) {
    return []
  }
  const share = isOftenLate ? `, and one in ten at least ${p90} ms late` : ""
  return [
    `The workbench itself delivered messages up to ${longest} ms late${share}. ` +
      "The machine may have been busy, so repeat the test on an idle machine or with --simulated."
  ]
}

/** The delays that an idle machine does not exceed: for nine in ten messages, and for any message. */
const idleMillis = { p90: 4, longest: 100 } as const

/** A hop waits for a core at the delivery, in the node, and when its output is read. A journal shows the first wait. */
const waitsPerHop = 3

/** The whole milliseconds by which each message between servers arrived after it was due, in ascending order. */
const sortedDelays = (record: Trace.Source, latencyMillis: number): Float64Array =>
  Float64Array.from(
    Trace.make(record).messages.filter((each) => each.received !== undefined && Trace.isBetweenServers(each)),
    ({ received, sent }) => Math.max(0, Math.floor((received! - sent) / 1e6 - latencyMillis))
  ).toSorted()
