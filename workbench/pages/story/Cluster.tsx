/** The cluster as a picture: nodes are lamps, links are lines, and a message is a light on its way. */
import type { TargetedKeyboardEvent } from "preact"
import { useMemo } from "preact/hooks"
import { type Flight, isCut, type Moment } from "./Moment.ts"

interface Props {
  readonly nodes: ReadonlyArray<string>
  readonly moment: Moment
  /** With these, links can be cut and nodes crashed, with the pointer and with the keyboard. */
  readonly onLink?: (names: readonly [string, string]) => void
  readonly onNode?: (name: string) => void
}

export const Cluster = ({ moment, nodes, onLink, onNode }: Props) => {
  const layout = useMemo(() => layoutOf(nodes), [nodes.join()])
  const { clientsOf, height, isLarge, links, places, width } = layout
  return (
    <svg
      viewBox={`0 0 ${width} ${height}`}
      class={`stage ${isLarge ? "is-large" : ""}`}
      {...(onLink === undefined
        ? { "aria-hidden": "true" }
        : { role: "group", "aria-label": "The cluster: arrow keys lead to its links and nodes", onKeyDown: onArrow })}
    >
      {links.map((names, index) => (
        <Link
          key={names.join(" ")}
          from={places.get(names[0])!}
          to={places.get(names[1])!}
          isCut={isCut(moment, names)}
          {...(onLink !== undefined &&
            choice(`Cut the link between ${names.join(" and ")}`, () => onLink(names), index === 0))}
        />
      ))}
      {nodes.map((name) => (
        <g key={name}>
          {!isLarge && <Client from={places.get(name)!} to={clientsOf(name)} />}
          <Lamp name={name} place={places.get(name)!} moment={moment} onNode={onNode} />
        </g>
      ))}
      {(moment.flights ?? []).slice(0, mostFlights).map((flight, index) => (
        <Message key={`${flight.src} ${flight.dest} ${index}`} flight={flight} layout={layout} />
      ))}
    </svg>
  )
}

/** More messages at once only cover each other. */
const mostFlights = 120

/**
 * Attributes of a part of the picture that works as a button. Only the first one is a stop for the key Tab: a large
 * cluster would have sixty.
 */
const choice = (label: string, act: () => void, isFirst = false) => ({
  class: "choice",
  role: "button" as const,
  // In lower case: SVG knows no other spelling.
  tabindex: isFirst ? 0 : -1,
  "aria-label": label,
  onClick: act,
  onKeyDown: (event: KeyboardEvent) => {
    if (event.key === "Enter" || event.key === " ") {
      event.preventDefault()
      act()
    }
  }
})

const arrows: { readonly [key: string]: number } = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }

/** Moves the focus to the next or the previous choice. */
const onArrow = (event: TargetedKeyboardEvent<SVGSVGElement>) => {
  const choices = [...event.currentTarget.querySelectorAll<SVGElement>(".choice")]
  const at = choices.findIndex((each) => each === document.activeElement)
  const step = arrows[event.key]
  if (step !== undefined && at >= 0) {
    event.preventDefault()
    choices.at((at + step) % choices.length)!.focus()
  }
}

const radius = 46

interface Point {
  readonly x: number
  readonly y: number
}

interface Layout {
  readonly places: ReadonlyMap<string, Point>
  readonly links: ReadonlyArray<readonly [string, string]>
  readonly isLarge: boolean
  readonly width: number
  readonly height: number
  /** The place of a node's clients, above or below it. */
  readonly clientsOf: (node: string) => Point
}

/** Maelstrom's grid, with room for a client at every node. */
const layoutOf = (nodes: ReadonlyArray<string>): Layout => {
  const side = Math.max(Math.ceil(Math.sqrt(nodes.length)), 1)
  const rows = Math.ceil(nodes.length / side)
  const isLarge = side > 3
  const [gapX, gapY, room] = isLarge ? [130, 118, 70] : [215, 190, 112]
  const at = (index: number): Point => ({
    x: 84 + (index % side) * gapX,
    y: room + Math.floor(index / side) * gapY
  })
  const places = new Map(nodes.map((name, index) => [name, at(index)]))
  const links = nodes.flatMap((name, index) => [
    ...((index + 1) % side !== 0 && index + 1 < nodes.length ? [[name, nodes[index + 1]!] as const] : []),
    ...(index + side < nodes.length ? [[name, nodes[index + side]!] as const] : [])
  ])
  return {
    places,
    links,
    isLarge,
    width: 168 + (side - 1) * gapX,
    height: 2 * room + (rows - 1) * gapY,
    clientsOf: (node) => {
      const { x, y } = places.get(node) ?? at(0)
      const isTop = nodes.indexOf(node) < side
      return { x, y: y + (isTop ? -1 : 1) * 88 }
    }
  }
}

interface LinkProps {
  readonly from: Point
  readonly to: Point
  readonly isCut: boolean
  readonly class?: string
}

const Link = ({ from, isCut, to, class: choice = "", ...rest }: LinkProps) => (
  <g {...rest} class={`${choice} ${isCut ? "is-cut" : ""}`}>
    <line class="grip" x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
    <line class="link" x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
    <g transform={`translate(${(from.x + to.x) / 2} ${(from.y + to.y) / 2})`}>
      <circle class="gap" />
      <path class="cross" d="M-9-9 9 9M-9 9 9-9" />
    </g>
  </g>
)

/** The clients of a node, drawn as one computer. */
const Client = ({ from, to }: { readonly from: Point; readonly to: Point }) => (
  <g class="client">
    <path class="wire" d={`M${from.x} ${from.y}L${to.x} ${to.y}`} />
    <path d="M-13-11H13V6H-13ZM-19 10H19" transform={`translate(${to.x} ${to.y})`} />
  </g>
)

const tick = "M-7 0-2 6 7-5"
const cross = "M-6-6 6 6M-6 6 6-6"

interface LampProps {
  readonly name: string
  readonly place: Point
  readonly moment: Moment
  readonly onNode: ((name: string) => void) | undefined
}

const Lamp = ({ moment, name, onNode, place }: LampProps) => {
  const { badges = {}, counts = {}, down = [], levels = {} } = moment
  const level = levels[name] ?? 0
  const count = counts[name]
  const badge = badges[name]
  const states = [
    level >= 0.999 && "is-lit",
    // Words are dark where the lamp is bright.
    level > 0.5 && "is-bright",
    count !== undefined && "has-count",
    down.includes(name) && "is-down"
  ]
  return (
    <g transform={`translate(${place.x} ${place.y})`} class={`lamp ${states.filter(Boolean).join(" ")}`}>
      <circle class="halo" r={radius} />
      <circle class="glass" r={radius} />
      <circle class="level" r={radius} style={{ clipPath: `inset(${(1 - level) * 100}% 0 0)` }} />
      <circle class="ring" r={radius} />
      <text class="name" y={8}>
        {name}
      </text>
      <text class="count" y={25}>
        {count}
      </text>
      {onNode !== undefined && <circle r={radius} {...choice(`Crash ${name}`, () => onNode(name))} />}
      {badge !== undefined && (
        <g class={`badge ${badge}`} transform={`translate(${radius * 0.8} ${-radius * 0.8})`}>
          <circle r={17} />
          <path d={badge === "has" ? tick : cross} />
        </g>
      )}
    </g>
  )
}

const Message = ({ flight, layout }: { readonly flight: Flight; readonly layout: Layout }) => {
  const { carries, dest, isLost, part, src } = flight
  const { clientsOf, places } = layout
  const from = places.get(src) ?? clientsOf(dest)
  const to = places.get(dest) ?? clientsOf(src)
  const length = Math.max(Math.hypot(to.x - from.x, to.y - from.y), 1)
  // From the edge of one lamp to the edge of the other.
  const [begin, end] = [src, dest].map((name) => (places.has(name) ? radius : 12) / length) as [number, number]
  const along = begin + (isLost ? Math.min(part, 0.5) : part) * (1 - begin - end)
  const isGone = isLost && part >= 0.5
  return (
    <g
      class={`message ${isGone ? "is-gone" : ""} ${carries === undefined ? "is-bare" : ""}`}
      transform={`translate(${from.x + (to.x - from.x) * along} ${from.y + (to.y - from.y) * along})`}
      opacity={isGone ? Math.max(1 - (part - 0.5) * 1.2, 0) : 1}
    >
      <circle r={carries === undefined ? 8 : 17} />
      {isGone ? <path d={cross} /> : <text y={7}>{carries}</text>}
    </g>
  )
}
