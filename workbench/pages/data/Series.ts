/** The data of charts: lines over the time of a run, and histograms over many runs. Colours are named by their role. */
import type { Share } from "../../search/pinpoint.ts"
import { lost, type PageData } from "./PageData.ts"

/** Times in seconds, each with a value. A line is interrupted at null. */
type Points = ReadonlyArray<readonly [seconds: number, value: number | null]>

export interface Chart {
  readonly title: string
  /** The chart in a sentence, for screen readers. */
  readonly description: string
  /** A scattered line is drawn as points only. */
  readonly lines: ReadonlyArray<{ name: string; role: Role; points: Points; isScattered?: boolean }>
}

/** The charts of a run that ended at `end` microseconds. */
export const all = (data: PageData, end: number): ReadonlyArray<Chart> => [
  latencies(data.operations, end),
  rates(data.operations, end),
  // Maelstrom's own runs have no messages that can be read here.
  ...(data.messages.id.length > 0 ? [traffic(data, end)] : []),
  ...(data.reads.length > 0 ? [coverage(data)] : [])
]

/** A point at a time in microseconds. Its index adds as many nanoseconds, so that no point hides another. */
const pointAt = (at: number, index: number, value: number | null) => [at / 1e6 + index / 1e9, value] as const

/** One point for each operation that ended, with the median and the 99th percentile over time. */
export const latencies = (operations: PageData["operations"], end: number): Chart => {
  const { began, outcome, took } = operations
  const pointsOf = (isOk: boolean) =>
    took.map((each, i) => pointAt(began[i]!, i, each >= 0 && (outcome[i] === "ok") === isOk ? each / 1000 : null))
  const longest = took.reduce((most, each) => Math.max(most, each / 1000), 0)
  return {
    title: "Latency of operations, ms",
    description: `Latencies of ${took.length} operations; the longest took ${longest.toFixed(0)} ms.`,
    lines: [
      { name: "ok", role: "client", points: pointsOf(true), isScattered: true },
      { name: "failed or unknown", role: "lost", points: pointsOf(false), isScattered: true },
      { name: "median", role: "ink", points: quantile(operations, end, 0.5) },
      { name: "99 %", role: "soft", points: quantile(operations, end, 0.99) }
    ]
  }
}

/** A quantile of the latencies in each period of the run; null for a period without any. */
const quantile = ({ began, took }: PageData["operations"], end: number, part: number): Points => {
  const ended = took.flatMap((each, index) => (each < 0 ? [] : { at: began[index]!, millis: each / 1000 }))
  const bySpan = Map.groupBy(ended, ({ at }) => Math.floor((at / end) * spans))
  return Array.from({ length: spans }, (_, span) => {
    const sorted = (bySpan.get(span) ?? []).map(({ millis }) => millis).toSorted((left, right) => left - right)
    const value = sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))]
    return [((span + 0.5) / spans) * (end / 1e6), value ?? null]
  })
}

/** The number of periods for which quantiles are computed. */
const spans = 20

/** For each period of the run, its middle in seconds and its events per second. */
export const perSecond = (times: ReadonlyArray<number>, end: number): ReadonlyArray<readonly [number, number]> => {
  const byBin = Map.groupBy(times, (time) => Math.floor((time / end) * bins))
  const seconds = end / 1e6 / bins
  return Array.from({ length: bins }, (_, bin) => [(bin + 0.5) * seconds, (byBin.get(bin)?.length ?? 0) / seconds])
}

const bins = 80

export const rates = ({ began, outcome }: PageData["operations"], end: number): Chart => {
  const of = (isOk: boolean) => began.filter((_, index) => (outcome[index] === "ok") === isOk)
  return {
    title: "Operations per second",
    description: `${of(true).length} operations succeeded, ${of(false).length} did not.`,
    lines: [
      { name: "ok", role: "client", points: perSecond(of(true), end) },
      { name: "failed or unknown", role: "lost", points: perSecond(of(false), end) }
    ]
  }
}

/** The times at which messages between servers were sent. */
const betweenServers = ({ messages: { dest, sent, src }, parties }: PageData): ReadonlyArray<number> => {
  const isServer = parties.map((name) => !name.startsWith("c"))
  return sent.filter((_, index) => isServer[src[index]!] && isServer[dest[index]!])
}

const traffic = (data: PageData, end: number): Chart => {
  const { sent, took } = data.messages
  const between = betweenServers(data)
  const losses = sent.filter((_, index) => took[index] === lost)
  return {
    title: "Messages between servers per second",
    description: `${between.length} messages between servers, ${losses.length} were lost.`,
    lines: [
      { name: "sent", role: "ink", points: perSecond(between, end) },
      { name: "lost", role: "lost", points: perSecond(losses, end) }
    ]
  }
}

/** Two runs, each as a line of the same charts. */
export const together = (
  runs: ReadonlyArray<{ readonly name: string; readonly data: PageData }>
): ReadonlyArray<Chart> => {
  const end = Math.max(...runs.map(({ data: { operations } }) => operations.began.at(-1) ?? 1)) * 1.01
  // Runs that differ only in their flags have the same name.
  const isAlike = runs[0]!.name === runs[1]!.name
  const chart = (title: string, pointsOf: (data: PageData) => Points): Chart => ({
    title,
    description: `${title} of ${runs.map(({ name }) => name).join(" and of ")}.`,
    lines: runs.map(({ data, name }, index) => ({
      name: isAlike ? `${name} (${index === 0 ? "first" : "second"})` : name,
      role: index === 0 ? "client" : "ink",
      points: pointsOf(data)
    }))
  })
  const charts = [
    chart("Messages between nodes per second", (data) => perSecond(betweenServers(data), end)),
    chart("Median latency of operations, ms", ({ operations }) => quantile(operations, end, 0.5))
  ]
  // Without latency, there is nothing to compare.
  return charts.filter(({ lines }) => lines.some(({ points }) => points.some(([, value]) => (value ?? 0) > 0)))
}

/** The share of replays that fail, by the moment at which they left the run. */
export const failing = (shares: ReadonlyArray<Share>): Chart => ({
  title: "Replays that fail in the same way, %",
  description: `The share of replays that fail, at ${shares.length} moments of the run.`,
  lines: [
    { name: "fail", role: "lost", points: shares.map(({ atNanos, fails, of }) => [atNanos / 1e9, (100 * fails) / of]) }
  ]
})

/** The number of values in reads, beside the number of acknowledged values. */
const coverage = ({ operations: { began, f, outcome, took }, reads }: PageData): Chart => {
  const added = began
    .flatMap((at, index) => (outcome[index] === "ok" && f[index] !== "read" ? [at + took[index]!] : []))
    .toSorted((left, right) => left - right)
  const sizes = reads.map(({ at, size }, index) => pointAt(at, index, size))
  return {
    title: "Values in reads",
    description: `${added.length} values were acknowledged; the last read returned ${reads.at(-1)?.size ?? 0}.`,
    lines: [
      { name: "acknowledged", role: "soft", points: added.map((at, index) => pointAt(at, index, index + 1)) },
      { name: "in a read", role: "client", points: sizes, isScattered: true }
    ]
  }
}

/** The names of the style sheet's variables for colours. */
export const roles = ["ink", "soft", "rule", "band", "down", "client", "lost", "paper"] as const
type Role = (typeof roles)[number]
export type Colours = Readonly<Record<Role, string>>

/** The typeface of canvases, which cannot use CSS variables. */
export const font = '13px "Atkinson Hyperlegible Next Variable", system-ui, sans-serif'

/** The distance between two marks of an axis: 1, 2 or 5 times a power of ten, and at least `least`. */
export const niceStep = (least: number): number => {
  const power = 10 ** Math.floor(Math.log10(least))
  return power * ([1, 2, 5, 10].find((factor) => factor * power >= least) ?? 10)
}

/**
 * A histogram of values, lowest first, each with its number of runs. It has about `bars` bars, whose lower bounds
 * `from` are round. Values have three digits, so a bar is never narrower than the third digit: some would stay empty.
 */
export const histogram = (counts: ReadonlyArray<readonly [value: number, runs: number]>, bars: number) => {
  const [least = 0] = counts[0] ?? []
  const [greatest = 0] = counts.at(-1) ?? []
  const resolution = 10 ** (Math.floor(Math.log10(Math.max(Math.abs(least), Math.abs(greatest), 1e-9))) - 2)
  const width = niceStep(Math.max((greatest - least) / bars, resolution))
  // Rounding may leave a quotient slightly below a whole number.
  const partOf = (value: number) => Math.floor(value / width + 1e-6)
  const first = partOf(least)
  const runs = Array.from({ length: partOf(greatest) - first + 1 }, () => 0)
  for (const [value, times] of counts) {
    runs[partOf(value) - first]! += times
  }
  return { from: runs.map((_, part) => Number(((first + part) * width).toPrecision(6))), width, runs }
}
