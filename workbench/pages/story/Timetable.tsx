/** A strip on its side, beneath a film: a line for each node, which is bright once the node knows the value. */
import { useEffect, useRef, useState } from "preact/hooks"
import type { Strip } from "../strip/Strip.ts"

interface Props {
  readonly nodes: ReadonlyArray<string>
  readonly strip: Strip
  /** In rows of the strip. */
  readonly time: number
}

const gutter = 62
const top = 30
const rowHeight = 27

export const Timetable = ({ nodes, strip: { lanes, rows }, time }: Props) => {
  const [host, width] = useWidth()
  const names = ["clients", ...nodes]
  const height = top + names.length * rowHeight
  const x = (at: number) => gutter + (Math.min(at, time) * (width - gutter)) / rows.length
  const y = (name: string) => top + (Math.max(names.indexOf(name), 0) + 0.5) * rowHeight
  return (
    <div class="time" ref={host}>
      <svg class="timetable" viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
        {names.map((name) => {
          const lane = lanes.findIndex((each) => each.name === name)
          const since = rows.findIndex(({ cells }) => cells[lane]?.isLit) + 0.7
          return (
            <g key={name}>
              <text y={y(name) + 5}>{name}</text>
              <path class="row" d={`M${gutter} ${y(name)}H${width}`} />
              {since > 0 && <path class="track" d={`M${x(since)} ${y(name)}H${x(time)}`} />}
            </g>
          )
        })}
        {rows.slice(0, Math.ceil(time)).map(({ cut, isBad, later, message }, at) => {
          const [from, to] = [y(message?.src ?? ""), y(message?.dest ?? "")]
          const part = Math.min((time - at) / 0.7, message?.isLost === true ? 0.5 : 1)
          const tip = `${x(at + 0.7 * part)} ${from + (to - from) * part}`
          return (
            <g key={at} class={isBad ? "is-bad" : ""}>
              {cut.map(([one, other]) => (
                <path key={one} class="closed" d={`M${x(at)} ${y(one)}H${x(at + 1)}V${y(other)}H${x(at)}Z`} />
              ))}
              {later !== undefined && (
                <text class="later" x={x(at)} y={top - 8}>
                  {width < 700 ? "…" : later}
                </text>
              )}
              {message !== undefined && <path class="mark" d={`M${x(at)} ${from}L${tip}`} />}
              {message?.isLost === true && <path class="mark" d={`M${tip}m-6-6 12 12m0-12-12 12`} />}
            </g>
          )
        })}
      </svg>
    </div>
  )
}

/** The width of an element in pixels of a usual screen, which follows the window. On large screens all is larger. */
export const useWidth = () => {
  const host = useRef<HTMLDivElement>(null)
  const [width, setWidth] = useState(600)
  useEffect(() => {
    const element = host.current!
    // See the size of the font in `site.css`.
    const scale = () => parseFloat(getComputedStyle(document.documentElement).fontSize) / 16
    const observer = new ResizeObserver(() => setWidth(Math.max(element.clientWidth / scale(), 280)))
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  return [host, width] as const
}
