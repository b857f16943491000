/** The moment at which a run went wrong, with the share of its futures that fail over the time of the run. */
import { useMemo } from "preact/hooks"
import type { TurningPoint } from "../../runner/TurningPoint.ts"
import { Chart } from "./Charts.tsx"
import type { Chart as ChartData } from "./Series.ts"
import { viewport } from "./State.ts"

interface Props {
  readonly point: TurningPoint
  /** The end of the run in microseconds. */
  readonly end: number
}

export const Turn = ({ end, point }: Props) => {
  const chart = useMemo(() => curveOf(point), [point])
  const { events, from, text, to, verdict } = point
  const isFound = verdict === "stretch"
  const show = () => {
    const room = Math.max((to - from) / 1000, 2000)
    viewport.value = { from: Math.max(from / 1000 - room, 0), to: Math.min(to / 1000 + room, end) }
    document.querySelector(".diagram")?.scrollIntoView({ behavior: "smooth", block: "center" })
  }
  return (
    <section class="card turn">
      <h2>When it went wrong</h2>
      {text.map((sentence) => (
        <p key={sentence}>{sentence}</p>
      ))}
      <div onClick={isFound ? show : undefined}>
        <Chart chart={chart} faults={isFound ? [{ name: "", description: "", nodes: [], from, to }] : []} />
      </div>
      {isFound && (
        <>
          <pre class="scrolls" tabIndex={0}>
            {events.join("\n")}
          </pre>
          <button onClick={show}>Show this moment</button>
        </>
      )}
    </section>
  )
}

const curveOf = ({ shares }: TurningPoint): ChartData => ({
  title: "Futures that fail in the same way, %",
  description: `The share of futures that fail, at ${shares.length} moments of the run.`,
  lines: [
    { name: "fail", role: "lost", points: shares.map(({ atNanos, fails, of }) => [atNanos / 1e9, (100 * fails) / of]) }
  ]
})
