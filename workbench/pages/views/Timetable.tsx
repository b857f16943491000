/** The messages of a film so far, with a line for each node. A film about one value lights the nodes that have it. */
import type { ComponentChildren } from "preact"
import { useEffect, useMemo, useRef, useState } from "preact/hooks"
import type { Film, Trip } from "../data/Film.ts"

interface Props {
  readonly film: Film
  readonly time: number
  /** A control that lies over the lines. */
  readonly children?: ComponentChildren
}

const gutter = 62
const top = 30

/** Longer films draw a sample of their messages, and all lost ones. */
const maxLines = 5000

/** In longer films, the crosses of lost messages would cover each other. */
const maxCrosses = 40

export const Timetable = ({ children, film, time }: Props) => {
  const { cuts, end, knowledge, nodes, trips } = film
  const [host, width] = useWidth()
  const names = ["clients", ...nodes]
  const rowHeight = Math.min(26, 190 / names.length)
  const height = top + names.length * rowHeight + 6
  const x = (at: number) => gutter + Math.min(Math.max(at / end, 0), 1) * (width - gutter)
  const y = (name: string) => top + (Math.max(names.indexOf(name), 0) + 0.5) * rowHeight
  const paths = useMemo(() => {
    const stride = Math.ceil(trips.length / maxLines)
    const drawn = trips.filter(({ isBad, sent }, index) => sent < end && (isBad || index % stride === 0))
    const line = ({ dest, isLost, sent, src, took }: Trip) => {
      const part = isLost ? 0.5 : 1
      const cross = isLost && trips.length <= maxCrosses ? "m-6-6 12 12m0-12-12 12" : ""
      return `M${x(sent)} ${y(src)}L${x(sent + took * part)} ${y(src) + (y(dest) - y(src)) * part}${cross}`
    }
    return Object.entries({
      closed: cuts.flatMap(({ from, links, to = end }) =>
        links.map((link) => `M${x(from)} ${Math.min(...link.map(y))}H${x(to)}V${Math.max(...link.map(y))}H${x(from)}Z`)
      ),
      track: Array.from(knowledge.length === 1 ? knowledge[0]! : [], ([node, at]) => `M${x(at)} ${y(node)}H${width}`),
      sent: drawn.filter(({ isBad }) => !isBad).map(line),
      lost: drawn.filter(({ isBad }) => isBad).map(line)
    }).map(([name, parts]) => <path key={name} class={name} d={parts.join("")} />)
  }, [film, width])
  return (
    <div class={children === undefined ? "time" : "time traffic"} ref={host}>
      <svg class="timetable" viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
        {names.map((name) => (
          <g key={name}>
            <text y={y(name) + 5}>{(rowHeight >= 18 || name === "clients" || name === names.at(-1)) && name}</text>
            <path class="row" d={`M${gutter} ${y(name)}H${width}`} />
          </g>
        ))}
        <clipPath id="played">
          <rect width={x(time)} height={height} />
        </clipPath>
        <g clip-path="url(#played)">{paths}</g>
      </svg>
      {children}
    </div>
  )
}

/** Follows the width of an element, in pixels at a font size of 16. `site.css` enlarges the font on large screens. */
const useWidth = () => {
  const host = useRef<HTMLDivElement>(null)
  const [width, setWidth] = useState(600)
  useEffect(() => {
    const element = host.current!
    const scale = () => parseFloat(getComputedStyle(document.documentElement).fontSize) / 16
    const observer = new ResizeObserver(() => setWidth(Math.max(element.clientWidth / scale(), 280)))
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  return [host, width] as const
}
