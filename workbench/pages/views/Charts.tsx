/** Charts of a run: latencies, operations and messages over time, failing replays, and published results. */
import { useEffect, useMemo, useRef } from "preact/hooks"
import uPlot from "uplot"
import type { TurningPoint } from "../../search/TurningPoint.ts"
import type { PageData, Plane } from "../data/PageData.ts"
import * as Series from "../data/Series.ts"
import { colours, scrollToDiagram, viewport } from "./Viewport.ts"

/** `end` is the end of the run in microseconds, and the times of `Periods` are in nanoseconds. */
type Props = { readonly data: PageData; readonly end: number }
type Periods = ReadonlyArray<{ readonly from: number; readonly to?: number }>

export const Charts = ({ data, end }: Props) => {
  const charts = useMemo(() => Series.all(data, end), [data, end])
  const faults = [...new Set(data.faults.map(({ name }) => name))]
  return (
    <div class="charts">
      {faults.length > 0 && (
        <p class="shading muted">
          <i /> Shading marks the times when a fault was in force: {faults.join(", ")}.
        </p>
      )}
      {charts.map((chart) => (
        <Chart key={chart.title} chart={chart} shaded={data.faults} />
      ))}
      <Clients data={data} end={end} />
    </div>
  )
}

export const Chart = ({ chart, shaded = [] }: { readonly chart: Series.Chart; readonly shaded?: Periods }) => {
  const place = useRef<HTMLDivElement>(null)
  const theme = colours.value
  useEffect(() => {
    const size = () => ({ width: place.current!.clientWidth, height: 190 })
    const grid = { stroke: theme.rule, width: 1 }
    const axis = { stroke: theme.soft, font: Series.font, grid, ticks: { show: false } }
    const plot = new uPlot(
      {
        ...size(),
        title: chart.title,
        scales: { x: { time: false }, y: { range: (_plot, _least, most) => [0, Math.max(most * 1.1, 1)] } },
        axes: [{ ...axis, size: 30, values: (_plot, ticks) => ticks.map((tick) => `${tick} s`) }, axis],
        series: [
          { label: "time", value: (_plot, seconds) => (seconds === null ? "" : `${seconds.toFixed(2)} s`) },
          ...chart.lines.map(({ isScattered = false, name, role }) => ({
            label: name,
            value: (_plot: uPlot, value: number | null) => (value === null ? "" : String(Number(value.toPrecision(3)))),
            stroke: theme[role],
            width: isScattered ? 0 : 1.5,
            points: { show: isScattered, size: 3, fill: theme[role] },
            ...(isScattered && { paths: () => null })
          }))
        ],
        hooks: { drawClear: [(plot) => shade(plot, shaded, theme.band)] }
      },
      uPlot.join(chart.lines.map(({ points }) => [points.map(([at]) => at), points.map(([, value]) => value)])),
      place.current!
    )
    const observer = new ResizeObserver(() => plot.setSize(size()))
    observer.observe(place.current!)
    return () => {
      observer.disconnect()
      plot.destroy()
    }
  }, [chart, theme])
  return <div ref={place} role="img" aria-label={chart.description} />
}

const shade = (plot: uPlot, periods: Periods, colour: string) => {
  const { height, left, top, width } = plot.bbox
  plot.ctx.save()
  plot.ctx.fillStyle = colour
  for (const { from, to } of periods) {
    const begin = Math.max(plot.valToPos(from / 1e9, "x", true), left)
    const end = Math.min(to === undefined ? Infinity : plot.valToPos(to / 1e9, "x", true), left + width)
    plot.ctx.fillRect(begin, top, Math.max(end - begin, 0), height)
  }
  plot.ctx.restore()
}

/** Every operation as a bar from its beginning to its end, with one lane for each client. */
const Clients = ({ data, end }: Props) => {
  const { began, client, outcome, took } = data.operations
  const lanes = client.reduce((most, each) => Math.max(most, each), 0) + 1
  const width = (from: number, to = end) => Math.max((to - from) / end, 0.001)
  const bars = ([top, height]: readonly [number, number], wanted: string): string =>
    began
      .flatMap((at, index) => {
        const long = width(at, took[index]! < 0 ? end : at + took[index]!)
        return outcome[index] === wanted ? `M${at / end} ${client[index]! + top}h${long}v${height}h${-long}z` : []
      })
      .join("")
  const count = (wanted: string) => outcome.filter((each) => each === wanted).length
  return (
    <div class="clients">
      <h3>Operations of each client</h3>
      <svg
        viewBox={`0 0 1 ${lanes}`}
        preserveAspectRatio="none"
        style={{ height: `${Math.min(Math.max(lanes * 14, 140), 420)}px` }}
        role="img"
        aria-label={`${lanes} clients: ${count("ok")} operations succeeded, ${count("fail")} failed, ${count("info")} have an unknown outcome.`}
      >
        {data.faults.map(({ from, to }) => (
          <rect class="band" x={from / 1000 / end} width={width(from / 1000, to && to / 1000)} height={lanes} />
        ))}
        <path class="ok" d={bars([0.12, 0.76], "ok")} />
        <path class="fail" d={bars([0.6, 0.28], "fail")} />
        <path class="info" d={bars([0.15, 0.7], "info")} />
      </svg>
      <p class="muted">
        {(end / 1e6).toFixed(1)} s in all. Full height: ok ({count("ok")}). Low: failed ({count("fail")}). Hollow:
        outcome unknown ({count("info")}).
      </p>
    </div>
  )
}

/** The moment at which a run went wrong, with the share of failing replays over the time of the run. */
export const Turn = ({ end, point }: { readonly point: TurningPoint; readonly end: number }) => {
  const { events, from, shares, text, to, verdict } = point
  const chart = useMemo(() => Series.failing(shares), [shares])
  const isFound = verdict === "stretch"
  const show = () => {
    const room = Math.max((to - from) / 1000, 2000)
    viewport.value = { from: Math.max(from / 1000 - room, 0), to: Math.min(to / 1000 + room, end) }
    scrollToDiagram()
  }
  return (
    <section class="card turn">
      <h2>When it went wrong</h2>
      {text.map((sentence) => (
        <p key={sentence}>{sentence}</p>
      ))}
      <div onClick={isFound ? show : undefined}>
        <Chart chart={chart} shaded={isFound ? [point] : []} />
      </div>
      {isFound && (
        <pre class="scrolls" tabIndex={0}>
          {events.join("\n")}
        </pre>
      )}
      {isFound && <button onClick={show}>Show this moment</button>}
    </section>
  )
}

/** The run among the published designs that keep its limits, fewest messages first. `glomers compare` draws them. */
export const Others = ({ own, published }: Plane) => (
  <ol class="others">
    {[own, ...published]
      .toSorted((left, right) => left.messages - right.messages)
      .map((point) => (
        <li key={point.name}>
          {point === own ? <b>{point.name}</b> : point.name}: {point.messages} messages between servers for each
          request, a median latency of {point.latency} ms
        </li>
      ))}
  </ol>
)
