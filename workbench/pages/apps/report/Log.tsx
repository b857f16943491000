/** Draws the records of a log, and below them a lane for each poll, with the records that it returned and skipped. */
import type { PictureOf } from "../../../checkers/Verdict.ts"

type Picture = PictureOf<"log">

/** In pixels: the height of a lane, the width of its name, and the height of the row of offsets. */
const lane = 30
const left = 150
const top = 26

export const Log = ({ picture: { key, polls, records } }: { readonly picture: Picture }) => {
  const widest = Math.max(...records.map(({ offset, value }) => Math.max(offset.length, value.length)))
  const column = Math.max(46, widest * 7.5 + 16)
  const gap = 22
  const gaps = records.map((_, index) => records.slice(0, index + 1).filter(({ follows }) => !follows).length)
  const x = (index: number) => left + index * column + gaps[index]! * gap
  const width = x(records.length - 1) + column + 8
  const height = top + (polls.length + 1) * lane + 8
  const about = records.filter(({ isAbout }) => isAbout)
  return (
    <figure class="picture scrolls" tabIndex={0}>
      <svg width={width} height={height} role="img" aria-label={describe(key, about, polls)}>
        <text class="quiet" x="0" y="17">
          offset
        </text>
        <text class="strong" x="0" y={top + lane / 2 + 4}>
          log {key}
        </text>
        {records.map(({ from, isAbout, follows, offset, value }, index) => (
          <g key={offset}>
            {isAbout && <rect class="about" x={x(index) + 1} y="2" width={column - 2} height={height - 4} rx="6" />}
            <text class="quiet" x={x(index) + column / 2} y="17" text-anchor="middle">
              {offset}
            </text>
            {!follows && (
              <text class="quiet" x={x(index) - gap / 2} y={top + lane / 2 + 4} text-anchor="middle">
                …
              </text>
            )}
            <rect class="box" x={x(index) + 4} y={top + 3} width={column - 8} height={lane - 6} rx="4">
              {from !== undefined && <title>sent in entry {from}</title>}
            </rect>
            <text class="mono" x={x(index) + column / 2} y={top + lane / 2 + 4} text-anchor="middle">
              {value}
            </text>
          </g>
        ))}
        {polls.map(({ entry, passed, process, returned }, row) => {
          const y = top + (row + 1.5) * lane
          const middles = records.map((_, index) => x(index) + column / 2)
          const reached = middles.filter((_, index) => [...returned, ...passed].includes(records[index]!.offset))
          return (
            <g key={entry}>
              <text x="0" y={y + 4}>
                poll by {process} <tspan class="quiet">[{entry}]</tspan>
              </text>
              {reached.length > 1 && <line class="lane" x1={reached[0]} x2={reached.at(-1)} y1={y} y2={y} />}
              {records.map(({ offset }, index) =>
                returned.includes(offset) ? (
                  <circle key={offset} class="returned" cx={middles[index]} cy={y} r="6" />
                ) : passed.includes(offset) ? (
                  <path key={offset} class="missed" d={cross(middles[index]!, y)} />
                ) : null
              )}
            </g>
          )
        })}
      </svg>
      {polls.length > 0 && (
        <figcaption>
          <span>● returned</span>
          <span>✕ passed over</span>
        </figcaption>
      )}
    </figure>
  )
}

const cross = (x: number, y: number): string => `M${x - 5} ${y - 5}l10 10M${x - 5} ${y + 5}l10 -10`

const describe = (key: string, about: Picture["records"], polls: Picture["polls"]): string =>
  [
    `Log ${key} around ${about.map(({ offset, value }) => `${value} at offset ${offset}`).join(", ")}.`,
    ...polls
      .filter(({ passed }) => passed.length > 0)
      .map(({ passed, process }) => `A poll by process ${process} passed over offset ${passed.join(", ")}.`)
  ].join(" ")
