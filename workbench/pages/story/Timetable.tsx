/**
 * The proof as a timetable: a line for each node, which is bright from the moment at which it knows the value. The
 * numbers are those of the sentences, which say the same to readers who do not see the picture.
 */
import { useEffect, useRef, useState } from "preact/hooks"
import type { Arrow, LinkChange, Story } from "./Story.ts"

interface Props {
  readonly story: Story
  readonly time: number
  /** The height of a row, if there are few enough of them. */
  readonly rowHeight?: number
}

const gutter = 62

/** The height of a line of labels above the rows, and the space below it. */
const label = 18
const space = 12

/** Narrower pictures have shorter labels, and the key above them. */
const narrow = 700

/** The least distance between two numbers, or the number of a lost message and its cross, in pixels. */
const apart = 21

/** The maximum height of all rows together, in pixels. */
const highest = innerHeight < 900 ? 130 : 190

export const Timetable = ({ rowHeight: usual = 25, story, time }: Props) => {
  const { arrows, changes, gaps, lacking, nodes, services, since, steps, value } = story
  const [host, width] = useWidth()
  const rows = ["clients", ...nodes, ...services]
  const rowHeight = Math.min(usual, highest / rows.length)
  const isDense = rowHeight < 18
  const isNarrow = width < narrow
  const top = space + label * (isNarrow && value !== undefined ? 2 : 1)
  const height = top + rows.length * rowHeight + (isDense ? 6 : 0)
  const isOver = time >= story.width
  const x = (at: number) => gutter + (at * (width - gutter - 12)) / story.width
  const y = (name: string) => top + (Math.max(rows.indexOf(name), 0) + 0.5) * rowHeight
  const now = x(Math.min(time, story.width)) + (isOver ? 12 : 0)
  const isNamed = (name: string) => !isDense || name === "clients" || name === rows.at(-1)

  /** The number of a step, at the first of its marks. */
  const numbered = new Set<number>()
  const numberOf = ({ kind, step }: Arrow | LinkChange) => {
    // Of the last question and its answer, the answer matters.
    if (isDense || numbered.has(step) || (value !== undefined && kind === "request")) {
      return undefined
    }
    numbered.add(step)
    return step
  }

  /** The places of numbers on arrows. Arrows that begin or end together would have theirs at nearly the same one. */
  const taken: Array<Point> = []
  const freeOf = (places: ReadonlyArray<Point>): Point => {
    const free = places.find((place) => taken.every(({ x, y }) => Math.hypot(place.x - x, place.y - y) >= apart))
    return free ?? places[0]!
  }

  return (
    <div class="time" ref={host}>
      <svg
        class={`timetable ${isDense ? "is-dense" : ""}`}
        width={width}
        height={height}
        viewBox={`0 0 ${width} ${height}`}
        aria-hidden="true"
      >
        {value !== undefined && (
          <>
            <line class="key" x1={gutter} x2={gutter + 18} y1={14} y2={14} />
            <text x={gutter + 26} y={19}>
              knows {value}
            </text>
          </>
        )}
        {rows.map((name) => (
          <g key={name}>
            <text class="party" x={0} y={y(name) + 5}>
              {isNamed(name) ? name : ""}
            </text>
            <line class="row" x1={gutter} x2={width} y1={y(name)} y2={y(name)} />
          </g>
        ))}
        {changes.map(({ from, kind, links }, index) => {
          const heal = changes.slice(index).find((change) => change.kind === "heal")
          const [link] = links
          const end = Math.min(x(heal?.to ?? story.width), now)
          return kind === "cut" && links.length === 1 && from <= time ? (
            <rect
              key={from}
              class="closed"
              x={x(from)}
              width={Math.max(end - x(from), 0)}
              y={Math.min(y(link![0]), y(link![1]))}
              height={Math.abs(y(link![0]) - y(link![1]))}
            />
          ) : null
        })}
        {nodes
          .filter((name) => since[name]! <= time && !lacking.includes(name))
          .map((name) => (
            <g key={name}>
              {!isDense && <line class="edge" x1={x(since[name]!)} x2={now} y1={y(name)} y2={y(name)} />}
              <line
                class="track"
                style={{ strokeWidth: isDense ? rowHeight * 0.6 : 8 }}
                x1={x(since[name]!)}
                x2={now}
                y1={y(name)}
                y2={y(name)}
              />
            </g>
          ))}
        {arrows.map((arrow, index) => {
          const { dest, from, isLost, kind, src, to } = arrow
          const part = isLost ? 0.55 : 1
          const [begin, end] = [y(src), y(dest)]
          const tip = { x: x(from + (to - from) * part), y: begin + (end - begin) * part }
          const length = Math.hypot(tip.x - x(from), tip.y - begin)
          const isOfReply = kind === "reply" || (kind === "lacks" && value === undefined)
          const along = isLost ? Math.min(0.3, Math.max(part * (1 - apart / length), 0)) : isOfReply ? 0.62 : 0.3
          const number = numberOf(arrow)
          const place = freeOf(
            [along, isLost ? part * (1 + apart / length) : isOfReply ? 0.35 : 0.6].map((part) => ({
              x: x(from + (to - from) * part),
              y: begin + (end - begin) * part
            }))
          )
          if (number !== undefined) {
            taken.push(place)
          }
          return (
            <g key={`${index} ${src}`} class={`mark is-${kind} ${from > time ? "is-ahead" : ""}`}>
              <line x1={x(from)} y1={begin} x2={tip.x} y2={tip.y} />
              {isLost ? (
                <path class="cross" d="M-6-6 6 6M-6 6 6-6" transform={`translate(${tip.x} ${tip.y})`} />
              ) : (
                <circle class="end" cx={tip.x} cy={tip.y} r={4} />
              )}
              <Number number={number} isBad={steps[arrow.step - 1]?.isBad === true} {...place} />
            </g>
          )
        })}
        {changes.map((change) => {
          const { from, kind, links, to } = change
          return (
            <g key={`${kind} ${from}`} class={`mark ${from > time ? "is-ahead" : ""}`}>
              <Number
                number={numberOf(change)}
                isBad={steps[change.step - 1]?.isBad === true}
                x={x((from + to) / 2)}
                y={(y(links[0]![0]) + y(links[0]![1])) / 2}
              />
            </g>
          )
        })}
        {gaps.map(({ from, text, to }) => {
          const tear = (at: number) =>
            `M${x(at)} ${top}${rows.map(() => `l5 ${rowHeight / 2}l-5 ${rowHeight / 2}`).join("")}`
          return (
            <g key={from}>
              <rect class="gap" x={x(from)} width={x(to) - x(from)} y={top} height={height - top} />
              <path class="tear" d={`${tear(from)}${tear(to)}`} />
              <text class="later" x={(x(from) + x(to)) / 2} y={top - space}>
                {isNarrow ? text.replace(" later", "") : text}
              </text>
            </g>
          )
        })}
        {!isOver && <line class="playhead" x1={now} x2={now} y1={top} y2={height} />}
      </svg>
    </div>
  )
}

interface Point {
  readonly x: number
  readonly y: number
}

interface NumberProps extends Point {
  readonly number: number | undefined
  readonly isBad: boolean
}

const Number = ({ isBad, number, x, y }: NumberProps) =>
  number === undefined ? null : (
    <g class={`number ${isBad ? "is-bad" : ""}`}>
      <circle cx={x} cy={y} r={10} />
      <text x={x} y={y + 4.5}>
        {number}
      </text>
    </g>
  )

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
