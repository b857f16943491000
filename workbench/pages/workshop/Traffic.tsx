/** All messages of a run on its own time. The slider over them moves the replay. */
import { useMemo } from "preact/hooks"
import type { Player } from "../story/Player.tsx"
import { useWidth } from "../story/Timetable.tsx"
import type { Judged } from "./Answer.ts"

const gutter = 62
const top = 30

/** Of more messages only some are drawn. Lost ones always are. */
const mostLines = 5000

export const Traffic = ({ player, run }: { readonly player: Player; readonly run: Judged }) => {
  const { data, mainMicros } = run
  const time = player.time.value
  const [host, width] = useWidth()
  const rows = ["clients", ...data.parties.slice(0, data.nodeCount)]
  const rowHeight = Math.min(25, 190 / rows.length)
  const height = top + rows.length * rowHeight + 6
  const x = (micros: number) => gutter + Math.min(Math.max(micros / mainMicros, 0), 1) * (width - gutter)
  const y = (name: string) => top + (Math.max(rows.indexOf(name), 0) + 0.5) * rowHeight
  const lines = useMemo(() => {
    const { dest, sent, src, took } = data.messages
    const stride = Math.ceil(sent.length / mostLines)
    const path = (isLost: boolean) =>
      sent.map((at, index) => {
        const [from, to] = [y(data.parties[src[index]!]!), y(data.parties[dest[index]!]!)]
        return took[index]! < 0 === isLost && at < mainMicros && (isLost || index % stride === 0)
          ? `M${x(at)} ${from}L${x(at + Math.max(took[index]!, 0))} ${from + (to - from) * (isLost ? 0.55 : 1)}`
          : ""
      })
    return { sent: path(false).join(""), lost: path(true).join("") }
  }, [run, width])
  return (
    <div class="time traffic" ref={host}>
      <svg class="timetable" viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
        {rows.map((name) => (
          <g key={name}>
            <text x={0} y={y(name) + 5}>
              {rowHeight < 18 && name !== "clients" && name !== rows.at(-1) ? "" : name}
            </text>
            <line class="row" x1={gutter} x2={width} y1={y(name)} y2={y(name)} />
          </g>
        ))}
        <clipPath id="played">
          <rect width={x(time)} height={height} />
        </clipPath>
        <g clip-path="url(#played)">
          <path class="sent" d={lines.sent} />
          <path class="lost" d={lines.lost} />
        </g>
      </svg>
      <input
        type="range"
        min={0}
        max={mainMicros}
        step="any"
        value={time}
        aria-label="Time of the run"
        aria-valuetext={`${(time / 1e6).toFixed(3)} seconds`}
        onInput={({ currentTarget }) => player.moveTo(Number(currentTarget.value))}
      />
    </div>
  )
}
