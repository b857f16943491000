/** Draws a cycle of transactions, with an arrow to each transaction from the transaction that must precede it. */
import type { PictureOf } from "../../../checkers/Verdict.ts"
import * as JsonValue from "../../../data/JsonValue.ts"
import type { Operation } from "../../../record/History.ts"

type Step = PictureOf<"dependencies">["steps"][number]
type Props = { readonly picture: PictureOf<"dependencies">; readonly operations: ReadonlyArray<Operation> }

/** The meaning of the relations, for readers who do not know Adya's names. */
const meanings: { readonly [relation in Step["relation"]]: string } = {
  wr: "the second read what the first wrote",
  ww: "the second replaced what the first wrote",
  rw: "the second replaced what the first read",
  process: "one client ran them in this order",
  realtime: "the first had ended before the second began"
}

export const Dependencies = ({ operations, picture: { steps } }: Props) => {
  const entries = [...new Set(steps.flatMap(({ from, to }) => [from, to]))]
  const boxes = entries.map((entry, index) => {
    const keys = steps.flatMap(({ from, key, to }) => (from === entry || to === entry ? [key] : []))
    const operation = operations.find((each) => each.index === entry)
    return { name: `T${index + 1}`, ...placeOf(index, entries.length), ...contentOf(entry, operation, keys) }
  })
  const boxOf = (entry: number) => boxes[entries.indexOf(entry)]!
  const reach = (of: (box: Box) => number) => Math.max(...boxes.map(of))
  // Room for the labels of the arrows on the left and on the right.
  const labels = entries.length > 2 ? Math.max(...steps.map((step) => label(step).length)) * character : 0
  const width = 2 * reach(({ width, x }) => Math.abs(x) + Math.max(width, labels + 60) / 2) + 8
  const height = 2 * reach(({ height, y }) => Math.max(Math.abs(y) + height / 2, 45)) + 8
  const relations = [...new Set(steps.map(({ relation }) => relation))]
  const sentence = steps.map((step) => `${boxOf(step.from).name} before ${boxOf(step.to).name}: ${label(step)}`)
  return (
    <figure class="picture scrolls" tabIndex={0}>
      <svg
        width={width}
        height={height}
        viewBox={`${-width / 2} ${-height / 2} ${width} ${height}`}
        role="img"
        aria-label={`Transactions that depend on each other. ${sentence.join(". ")}.`}
      >
        {steps.map((step) => (
          <Arrow key={`${step.from} ${step.to}`} from={boxOf(step.from)} to={boxOf(step.to)} step={step} />
        ))}
        {boxes.map((box) => (
          <Card key={box.name} {...box} />
        ))}
      </svg>
      <figcaption>
        {relations.map((relation) => (
          <span key={relation}>
            <strong>{relation}</strong> {meanings[relation]}
          </span>
        ))}
      </figcaption>
    </figure>
  )
}

type Box = { readonly name: string } & ReturnType<typeof placeOf> & ReturnType<typeof contentOf>

/** Two transactions are side by side, from left to right. More than two form a clockwise circle. */
const placeOf = (index: number, count: number) => {
  const angle = Math.PI + (2 * Math.PI * (index + (count > 2 ? 0.5 : 0))) / count
  const [across, down] = count > 2 ? [250 + 14 * count, 70 + 32 * count] : [240, 0]
  return { x: Math.cos(angle) * across, y: Math.sin(angle) * down }
}

/** The width of a character and the height of a line in a box, in pixels. */
const character = 7.3
const lineHeight = 17

/** The maximum number of reads and writes in a box. */
const maxLines = 8

/** The text and size of a transaction's box. Reads and writes of the given keys are marked as relevant. */
const contentOf = (entry: number, operation: Operation | undefined, keys: ReadonlyArray<string | undefined>) => {
  const value: ReadonlyArray<unknown> = Array.isArray(operation?.value) ? operation.value : []
  const shown = value.slice(0, maxLines).map((part) => {
    const [f, key, what] = Array.isArray(part) ? (part as ReadonlyArray<unknown>) : []
    const whole = `${JsonValue.label(f)} ${JsonValue.label(key)} ${f === "r" ? "=" : "←"} ${JSON.stringify(what)}`
    const text = whole.length > 30 ? `${whole.slice(0, 12)}…${whole.slice(-17)}` : whole
    return { text, isRelevant: keys.includes(JsonValue.label(key)) }
  })
  const left = value.length - maxLines
  const lines = left > 0 ? [...shown, { text: `and ${left} more`, isRelevant: false }] : shown
  const about = `entry ${entry}${operation === undefined ? "" : `, process ${operation.process}`}`
  const longest = Math.max(...lines.map(({ text }) => text.length), about.length + 3)
  return { about, lines, width: longest * character + 24, height: 28 + lines.length * lineHeight }
}

const label = ({ key, next, relation, version }: Step): string =>
  key === undefined
    ? relation
    : `${relation}, key ${key}${next === undefined ? ` = ${version}` : `: ${version} → ${next}`}`

const Card = ({ about, height, lines, name, width, x, y }: Box) => (
  <g transform={`translate(${x - width / 2} ${y - height / 2})`}>
    <rect class="box" width={width} height={height} rx="8" />
    <text x="12" y="19">
      <tspan class="strong">{name}</tspan>
      <tspan class="quiet" dx="7">
        {about}
      </tspan>
    </text>
    {lines.map(({ isRelevant, text }, index) => (
      <text key={index} x="12" y={19 + (index + 1) * lineHeight} class={isRelevant ? "mono" : "mono quiet"}>
        {text}
      </text>
    ))}
  </g>
)

const Arrow = ({ from, step, to }: { readonly from: Box; readonly step: Step; readonly to: Box }) => {
  const [dx, dy] = [to.x - from.x, to.y - from.y]
  const distance = Math.hypot(dx, dy)
  // Arrows bend to their left, which is the outside of a clockwise circle.
  const bend = distance > 0 ? 46 / distance : 0
  const middle = { x: (from.x + to.x) / 2 + dy * bend, y: (from.y + to.y) / 2 - dx * bend }
  const [start, end] = [border(from, middle), border(to, middle)]
  const apex = { x: (start.x + end.x) / 4 + middle.x / 2, y: (start.y + end.y) / 4 + middle.y / 2 }
  const angle = Math.atan2(end.y - middle.y, end.x - middle.x)
  const head = [-0.4, 0.4].map(
    (turn) => `${end.x - 11 * Math.cos(angle + turn)} ${end.y - 11 * Math.sin(angle + turn)}`
  )
  return (
    <g class={`arrow ${step.relation}`}>
      <path class="line" d={`M${start.x} ${start.y}Q${middle.x} ${middle.y} ${end.x} ${end.y}`} />
      <path class="head" d={`M${end.x} ${end.y}L${head.join("L")}Z`} />
      <text {...apex} text-anchor="middle" dy="4">
        {label(step)}
      </text>
    </g>
  )
}

/** The point where a line from the middle of a box leaves the box, plus a small margin. */
const border = ({ height, width, x, y }: Box, to: { readonly x: number; readonly y: number }) => {
  const [dx, dy] = [to.x - x, to.y - y]
  const part = Math.min((width / 2 + 3) / Math.abs(dx || 1e-9), (height / 2 + 3) / Math.abs(dy || 1e-9), 1)
  return { x: x + dx * part, y: y + dy * part }
}
