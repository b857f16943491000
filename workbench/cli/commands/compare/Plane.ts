/** Draws a comparison as an SVG scatter plot: messages against median latency, both on logarithmic axes. */
import { LineChart, ScatterChart } from "echarts/charts"
import { GridComponent, LegendComponent, TitleComponent } from "echarts/components"
import * as ECharts from "echarts/core"
import { LabelLayout } from "echarts/features"
import { SVGRenderer } from "echarts/renderers"
import { isCorrect, type Measurement } from "./Measurement.ts"
import type { PublishedResult } from "../../../plan/PublishedResults.ts"
import type { Limits } from "../../../run/Figures.ts"
import { printable } from "../../../data/DisplayText.ts"
import { maxOf, minOf } from "../../../data/Extremes.ts"

ECharts.use([LineChart, ScatterChart, GridComponent, LegendComponent, TitleComponent, LabelLayout, SVGRenderer])

/**
 * Draws each strategy as a point with its name, the Pareto frontier as a line, and published results in grey. The
 * limits of each challenge are a dashed corner. A figure of 0 is drawn at the end of the logarithmic axis. Runs without
 * figures are omitted.
 */
export const svg = (
  title: string,
  measurements: ReadonlyArray<Measurement>,
  published: ReadonlyArray<PublishedResult>,
  limits: { readonly [challenge: string]: Limits }
): string => {
  const ours = measurements.flatMap(pointOf)
  const theirs = published.map((result) => ({
    name: `${result.design} (${result.author})`,
    at: [result.messagesPerOperation, result.medianMillis] as const
  }))
  const corners = Object.entries(limits).map(([challenge, limit]) => ({
    name: `limits of ${challenge}`,
    at: [limit.serverMessagesPerOperation, limit.medianLatencyMillis] as const
  }))
  const all = [...ours, ...theirs, ...corners]
  const messages = range(all.map(({ at }) => at[0]))
  const latency = range(all.map(({ at }) => at[1]))
  const place = ({ at, name }: Point) => ({
    name,
    value: [Math.max(at[0], messages.min), Math.max(at[1], latency.min)]
  })
  const frontier = ours.filter((point) => point.kind === "frontier").map(place)

  const layout = apart(all.map(({ at }) => symbolAt(at, messages, latency)))
  const chart = ECharts.init(null, null, { renderer: "svg", ssr: true, ...size })
  chart.setOption({
    animation: false,
    backgroundColor: "#ffffff",
    title: { text: title, left: "center", textStyle: { fontSize: 16 } },
    // The gap allows for fonts that are wider than the one that the legend is measured with.
    legend: { top: 48, itemGap: 56 },
    grid: { left: plot.x, top: plot.y, width: plot.width, height: plot.height, outerBoundsMode: "none" },
    xAxis: axis("server messages per operation", 32, messages),
    yAxis: axis("median latency (ms)", 48, latency),
    series: [
      ...corners.map(({ at: [x, y] }) => ({
        type: "line",
        data: [
          [messages.min, y],
          [x, y],
          [x, latency.min]
        ],
        symbol: "none",
        color: colors.limits,
        lineStyle: { width: 1, type: "dashed" },
        // Behind the points and their labels.
        z: 1
      })),
      points(names.limits, colors.limits, corners.map(place), layout),
      {
        type: "line",
        name: names.frontier,
        data: frontier.map(({ value }) => value),
        symbol: "none",
        color: colors.frontier,
        lineStyle: { width: 1.5 }
      },
      // The area below and left of the frontier is free for labels.
      points(names.frontier, colors.frontier, frontier, layout, "left"),
      points(names.valid, colors.valid, ours.filter(({ kind }) => kind === "valid").map(place), layout),
      points(names.invalid, colors.invalid, ours.filter(({ kind }) => kind === "invalid").map(place), layout),
      points(names.published, colors.published, theirs.map(place), layout)
    ].filter(({ data }) => data.length > 0)
  })
  const text = printable(chart.renderToSVGString())
  chart.dispose()
  return text
}

interface Point {
  readonly name: string
  readonly at: readonly [messages: number, latencyMillis: number]
}

const pointOf = ({ frontier, latencyMillis, messagesPerOperation, strategy: name, verdict }: Measurement) => {
  const kind = frontier ? "frontier" : isCorrect(verdict) ? "valid" : "invalid"
  return latencyMillis === null || messagesPerOperation === null
    ? []
    : [{ name, kind, at: [messagesPerOperation, latencyMillis.median] as const }]
}

interface Range {
  readonly min: number
  readonly max: number
}

/** The ends of an axis: a little beyond the positive figures, so that the points spread over the whole chart. */
const range = (figures: ReadonlyArray<number>): Range => {
  const positive = figures.filter((figure) => figure > 0)
  return positive.length === 0
    ? { min: 1, max: 10 }
    : { min: toOneDigit(minOf(positive) * 0.7, Math.floor), max: toOneDigit(maxOf(positive) * 1.05, Math.ceil) }
}

const toOneDigit = (figure: number, round: (figure: number) => number): number => {
  const unit = 10 ** Math.floor(Math.log10(figure))
  return Number((round(figure / unit) * unit).toPrecision(1))
}

const axis = (name: string, nameGap: number, { max, min }: Range) => ({
  type: "log",
  name,
  nameLocation: "middle",
  nameGap,
  min,
  max,
  minorTick: { show: true, splitNumber: 9 },
  minorSplitLine: { show: true, lineStyle: { color: "#f2f2f2" } }
})

const points = (
  name: string,
  color: string,
  data: ReadonlyArray<{ readonly name: string }>,
  labelLayout: ReturnType<typeof apart>,
  position: "left" | "right" = "right"
) => ({
  type: "scatter",
  name,
  data,
  color,
  symbolSize,
  label: { show: true, formatter: "{b}", position, distance: labelDistance, color, opacity: 1, fontSize: 11, ...halo },
  labelLine: { show: true, lineStyle: { color, width: 0.7 } },
  labelLayout
})

/**
 * Moves a label up or down, or to the other side of its point, by the smallest distance at which it covers no symbol
 * and no earlier label, and if possible begins nearer to its own point than to any other. It stays right of the axis
 * and inside the picture, and a line ties it to its point.
 */
const apart = (symbols: ReadonlyArray<Rectangle>) => {
  const taken = [...symbols]
  return ({ labelRect, rect }: Readonly<Record<"labelRect" | "rect", Rectangle>>) => {
    const isRight = labelRect.x > rect.x
    const across = (labelRect.width + 2 * labelDistance + symbolSize) * (isRight ? -1 : 1)
    // Some fonts are wider than the font that labels are measured with. A label grows away from its point.
    const width = labelRect.width * 1.15
    const moves = shifts.flatMap((dy) =>
      [isRight, !isRight].map((toRight) => {
        const dx = toRight === isRight ? 0 : across
        const x = labelRect.x + dx + (toRight ? 0 : labelRect.width - width)
        return { toRight, area: { x, y: labelRect.y + dy, width, height: labelRect.height } }
      })
    )
    const inside = moves.filter(({ area }) => area.x >= plot.x && area.x + width <= size.width)
    const free = inside.filter(({ area }) => !taken.some((other) => overlap(other, area)))
    const isAtOwnPoint = ({ area, toRight }: (typeof moves)[number]): boolean => {
      const start = { x: toRight ? area.x : area.x + width, y: area.y + area.height / 2, width: 0, height: 0 }
      // Points within a pixel of each other look like one point.
      return symbols.every((symbol) => distance(start, rect) <= distance(start, symbol) + 1)
    }
    const { area, toRight } = free.find(isAtOwnPoint) ?? free[0] ?? moves[0]!
    // The margin keeps two labels in a row from reading as one name.
    taken.push({ ...area, x: area.x - labelDistance, width: width + 2 * labelDistance })
    return {
      x: toRight ? area.x : area.x + width,
      y: area.y + area.height / 2,
      align: toRight ? "left" : "right",
      verticalAlign: "middle"
    }
  }
}

/** The pixels that the symbol of a point covers. */
const symbolAt = ([messages, latencyMillis]: Point["at"], xAxis: Range, yAxis: Range): Rectangle => {
  const share = (figure: number, { max, min }: Range) => Math.log(Math.max(figure, min) / min) / Math.log(max / min)
  return {
    x: plot.x + plot.width * share(messages, xAxis) - symbolSize / 2,
    y: plot.y + plot.height * (1 - share(latencyMillis, yAxis)) - symbolSize / 2,
    width: symbolSize,
    height: symbolSize
  }
}

type Rectangle = Readonly<Record<"x" | "y" | "width" | "height", number>>

const shifts = [0, ...Array.from({ length: 20 }, (_, index) => 4 * (index + 1)).flatMap((pixels) => [-pixels, pixels])]

const overlap = (a: Rectangle, b: Rectangle): boolean =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height

/** The distance between the centres. */
const distance = (a: Rectangle, b: Rectangle): number =>
  Math.hypot(a.x + a.width / 2 - b.x - b.width / 2, a.y + a.height / 2 - b.y - b.height / 2)

/**
 * Pixels. The picture is about as wide as the text of a page, so its labels stay readable there.
 * The room right of the plot is for labels.
 */
const size = { width: 900, height: 1000 }
const plot: Rectangle = { x: 70, y: 80, width: 740, height: 860 }
const symbolSize = 8
const labelDistance = 7
/** Keeps a label readable where a line crosses it. */
const halo = { textBorderColor: "#ffffff", textBorderWidth: 3 }

const names = {
  frontier: "Pareto frontier",
  valid: "valid",
  invalid: "not valid",
  published: "published, under Maelstrom",
  limits: "limits"
}

// Colours that colour-blind people can tell apart: Okabe and Ito, "Color Universal Design" (2008).
const colors = { frontier: "#0072b2", valid: "#d55e00", invalid: "#cc79a7", published: "#808080", limits: "#009e73" }
