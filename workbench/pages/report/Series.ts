/** The data of charts: lines over the time of a run, and histograms over many runs. Colours are named by their role. */
import type { PageData } from "./PageData.ts"

/** Times in seconds, each with a value. A line is interrupted at null. */
type Points = ReadonlyArray<readonly [seconds: number, value: number | null]>

export interface Line {
  readonly name: string
  readonly role: Role
  readonly points: Points
  /** Whether the points are drawn, and no line through them. */
  readonly isScattered?: boolean
}

export interface Chart {
  readonly title: string
  /** The chart in a sentence, for screen readers. */
  readonly description: string
  readonly lines: ReadonlyArray<Line>
}

/** The charts of a run that ended at `end` microseconds. */
export const all = (data: PageData, end: number): ReadonlyArray<Chart> => [
  latencies(data.operations, end),
  rates(data.operations, end),
  // Maelstrom's own runs have no messages that can be read here.
  ...(data.messages.id.length > 0 ? [traffic(data, end)] : []),
  ...(data.reads.at.length > 0 ? [coverage(data)] : [])
]

/** Points at times in microseconds. Those of the same time are a nanosecond apart, so none hides another. */
const scattered = (times: ReadonlyArray<number>, valueOf: (index: number) => number | null): Points =>
  times.map((at, index) => [at / 1e6 + index / 1e9, valueOf(index)])

/** One point for each operation that ended, with the median and the 99th percentile over time. */
export const latencies = (operations: PageData["operations"], end: number): Chart => {
  const { began, outcome, took } = operations
  const millisOf = (isOk: boolean) => (index: number) =>
    took[index]! >= 0 && (outcome[index] === "ok") === isOk ? took[index]! / 1000 : null
  const longest = took.reduce((most, each) => Math.max(most, each / 1000), 0)
  return {
    title: "Latency of operations, ms",
    description: `Latencies of ${took.length} operations; the longest took ${longest.toFixed(0)} ms.`,
    lines: [
      { name: "ok", role: "client", points: scattered(began, millisOf(true)), isScattered: true },
      { name: "failed or unknown", role: "lost", points: scattered(began, millisOf(false)), isScattered: true },
      { name: "median", role: "text", points: quantile(operations, end, 0.5) },
      { name: "99 %", role: "muted", points: quantile(operations, end, 0.99) }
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
  const counts = Array.from({ length: bins }, () => 0)
  for (const time of times) {
    const bin = Math.floor((time / end) * bins)
    if (bin >= 0 && bin < bins) {
      counts[bin]! += 1
    }
  }
  return counts.map((count, bin) => [((bin + 0.5) / bins) * (end / 1e6), (count * bins) / (end / 1e6)])
}

const bins = 80

/** The rate of operations that succeeded, and of those that did not. */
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
  const lost = sent.filter((_, index) => took[index]! < 0)
  return {
    title: "Messages between servers per second",
    description: `${between.length} messages between servers, ${lost.length} did not arrive.`,
    lines: [
      { name: "sent", role: "server", points: perSecond(between, end) },
      { name: "did not arrive", role: "lost", points: perSecond(lost, end) }
    ]
  }
}

/** Two runs, each as a line of the same charts. */
export const together = (runs: readonly [first: Named, second: Named]): ReadonlyArray<Chart> => {
  const end = Math.max(...runs.map(({ data: { operations } }) => operations.began.at(-1) ?? 1)) * 1.01
  // They may differ only in their flags.
  const isAlike = runs[0].name === runs[1].name
  const chart = (title: string, pointsOf: (data: PageData) => Points): Chart => ({
    title,
    description: `${title} of ${runs.map(({ name }) => name).join(" and of ")}.`,
    lines: runs.map(({ data, name }, index) => ({
      name: isAlike ? `${name} (${index === 0 ? "first" : "second"})` : name,
      role: index === 0 ? "client" : "text",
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

interface Named {
  readonly name: string
  readonly data: PageData
}

/** The number of values in reads, beside the number of acknowledged values. */
const coverage = ({ operations: { began, f, outcome, took }, reads }: PageData): Chart => {
  const added = began
    .flatMap((at, index) => (outcome[index] === "ok" && f[index] !== "read" ? [at + took[index]!] : []))
    .toSorted((left, right) => left - right)
  const sizes = scattered(reads.at, (index) => reads.size[index]!)
  return {
    title: "Values in reads",
    description: `${added.length} values were acknowledged; the last read returned ${reads.size.at(-1) ?? 0}.`,
    lines: [
      { name: "acknowledged", role: "muted", points: scattered(added, (index) => index + 1) },
      { name: "in a read", role: "client", points: sizes, isScattered: true }
    ]
  }
}

/** The colours of a page by their role, as its style sheet defines them for light and dark. */
export type Colours = Readonly<Record<Role, string>>
type Role = "text" | "muted" | "line" | "band" | "down" | "client" | "server" | "lost" | "surface"

/** The typeface of canvases, which know no variables of a style sheet. */
export const font = '13px "Atkinson Hyperlegible Next Variable", system-ui, sans-serif'

/** The distance between two marks of an axis: 1, 2 or 5 times a power of ten, and at least `least`. */
export const niceStep = (least: number): number => {
  const power = 10 ** Math.floor(Math.log10(least))
  return power * ([1, 2, 5, 10].find((factor) => factor * power >= least) ?? 10)
}

export interface Histogram {
  /** The lower bound of each bar. */
  readonly from: ReadonlyArray<number>
  /** The width of a bar. */
  readonly width: number
  readonly runs: ReadonlyArray<number>
}

/**
 * A histogram of values, lowest first, each with the number of runs that had it. It has about `bars` bars with round
 * bounds. Values have three digits, so a bar is never narrower than their third digit: others would stay empty.
 */
export const histogram = (counts: ReadonlyArray<readonly [value: number, runs: number]>, bars: number): Histogram => {
  const [least = 0] = counts[0] ?? []
  const [greatest = 0] = counts.at(-1) ?? []
  const resolution = 10 ** (Math.floor(Math.log10(Math.max(Math.abs(least), Math.abs(greatest), 1e-9))) - 2)
  const width = niceStep(Math.max((greatest - least) / bars, resolution))
  // Rounding may leave a quotient slightly below the whole number that it should be.
  const partOf = (value: number) => Math.floor(value / width + 1e-6)
  const first = partOf(least)
  const runs = Array.from({ length: partOf(greatest) - first + 1 }, () => 0)
  for (const [value, times] of counts) {
    runs[partOf(value) - first]! += times
  }
  return { from: runs.map((_, part) => Number(((first + part) * width).toPrecision(6))), width, runs }
}
