/** The cluster as a picture: nodes are lamps, stores are boxes, links are lines, and messages are moving lights. */
import type { TargetedKeyboardEvent } from "preact"
import { arrowKeys, classes } from "./attributes.ts"
import type { Flight, Moment } from "../data/Moment.ts"
import { fitsGrid, type Link, sideOf, type Wiring } from "../data/Wiring.ts"

interface Props {
  readonly wiring: Wiring
  readonly moment: Moment
  /** Turns links and nodes into buttons. `names` has the two ends of a link, or one node. */
  readonly onPress?: ((names: ReadonlyArray<string>, isBroken: boolean) => void) | undefined
}

const radius = 46
const tick = "M-7 0-2 6 7-5"
const cross = "M-6-6 6 6M-6 6 6-6"

export const ClusterView = ({ moment, onPress, wiring }: Props) => {
  const { links, nodes, stores } = wiring
  const { badges = {}, counts = {}, cut = [], down = [], flights = [], levels = {} } = moment
  const isLarge = nodes.length > 9
  const { height, placeOf, width } = (fitsGrid(wiring) ? inGrid : inRing)(wiring, isLarge)

  /** Only the first button is a stop for Tab, because a large cluster would have hundreds. */
  const first = links.find(([, other]) => nodes.includes(other)) ?? nodes[0]

  const button = (label: string, names: ReadonlyArray<string>, isBroken: boolean) =>
    onPress && {
      role: "button" as const,
      // SVG attributes are case-sensitive, so `tabIndex` would be ignored.
      tabindex: String(names) === String(first) ? 0 : -1,
      "aria-label": label,
      onClick: () => onPress(names, isBroken)
    }

  const link = (names: Link) => {
    const [from, to] = [placeOf(names[0]), placeOf(names[1])]
    const isCut = cut.some((ends) => names.every((name) => ends.includes(name)))
    const cutter = nodes.includes(names[1]) && button(`Cut the link between ${names.join(" and ")}`, names, isCut)
    return (
      <g key={names.join()} class={classes({ choice: Boolean(cutter), "is-cut": isCut })} {...cutter}>
        <line class="grip" x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
        <line class="link" x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
        <g transform={`translate(${(from.x + to.x) / 2} ${(from.y + to.y) / 2})`}>
          <circle class="gap" />
          <path class="cross" d="M-9-9 9 9M-9 9 9-9" />
        </g>
      </g>
    )
  }

  const lamp = (name: string) => {
    const { client, x, y } = placeOf(name)
    const [level = 0, count, badge, isDown] = [levels[name], counts[name], badges[name], down.includes(name)]
    // Text is dark on a bright lamp.
    const states = { "is-lit": level >= 0.999, "is-bright": level > 0.5, "has-count": count !== undefined }
    return (
      <g key={name} transform={`translate(${x} ${y})`} class={classes({ lamp: true, "is-down": isDown, ...states })}>
        {!isLarge && (
          <g class="client">
            <path class="wire" d={`M0 0L${client.x} ${client.y}`} />
            <path d="M-13-11H13V6H-13ZM-19 10H19" transform={`translate(${client.x} ${client.y})`} />
          </g>
        )}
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
        {onPress && <circle class="choice" r={radius} {...button(`Crash ${name}`, [name], isDown)} />}
        {badge !== undefined && (
          <g class={`badge ${badge}`} transform={`translate(${radius * 0.8} ${-radius * 0.8})`}>
            <circle r={17} />
            <path d={badge === "has" ? tick : cross} />
          </g>
        )}
      </g>
    )
  }

  const store = (name: string) => (
    <g key={name} class="store" transform={`translate(${placeOf(name).x} ${placeOf(name).y})`}>
      <rect x={-58} y={-32} width={116} height={64} rx={8} />
      <text y={8}>{name}</text>
    </g>
  )

  /** A message travels from the edge of one server to the edge of the other. A client is beside its node. */
  const endOf = (name: string, other: string) => {
    const isServer = nodes.includes(name) || stores.includes(name)
    const { client, x, y } = placeOf(isServer ? name : other)
    return isServer ? { x, y, edge: radius } : { x: x + client.x, y: y + client.y, edge: 12 }
  }

  const message = ({ carries, dest, isLost, part, src }: Flight, index: number) => {
    const [from, to] = [endOf(src, dest), endOf(dest, src)]
    const length = Math.max(Math.hypot(to.x - from.x, to.y - from.y), 1)
    const isGone = isLost && part >= 0.5
    const along = (from.edge + (isGone ? 0.5 : part) * (length - from.edge - to.edge)) / length
    return (
      <g
        key={`${src} ${dest} ${index}`}
        class={classes({ message: true, "is-gone": isGone, "is-bare": carries === undefined })}
        transform={`translate(${from.x + (to.x - from.x) * along} ${from.y + (to.y - from.y) * along})`}
        opacity={isGone ? 1 - (part - 0.5) * 1.2 : 1}
      >
        <circle r={carries === undefined ? 8 : 17} />
        {isGone ? <path d={cross} /> : <text y={7}>{carries}</text>}
      </g>
    )
  }

  return (
    <svg
      viewBox={`0 0 ${width} ${height}`}
      class={classes({ stage: true, "is-large": isLarge, "is-dense": links.length > 2 * nodes.length })}
      {...(onPress === undefined
        ? { "aria-hidden": "true" }
        : { role: "group", "aria-label": "The cluster: arrow keys lead to its links and nodes", onKeyDown })}
    >
      {links.map(link)}
      {stores.map(store)}
      {nodes.map(lamp)}
      {flights.map(message)}
    </svg>
  )
}

/** Arrow keys move the focus between links and nodes. Enter and Space press the focused one. */
const onKeyDown = (event: TargetedKeyboardEvent<SVGSVGElement>) => {
  const choices = [...event.currentTarget.querySelectorAll<SVGElement>(".choice")]
  const at = choices.findIndex((each) => each === event.target)
  const by = arrowKeys[event.key]
  if (at >= 0 && by !== undefined) {
    event.preventDefault()
    choices.at((at + by) % choices.length)!.focus()
  } else if (event.key === "Enter" || event.key === " ") {
    event.preventDefault()
    choices[at]?.dispatchEvent(new MouseEvent("click"))
  }
}

interface Point {
  readonly x: number
  readonly y: number
}

interface Layout {
  readonly width: number
  readonly height: number
  /** The centre of a server, and the offset of its client from there. */
  readonly placeOf: (name: string) => Point & { readonly client: Point }
}

const clientDistance = 88

/** Maelstrom's grid, with room for a client above or below every node. */
const inGrid = ({ nodes }: Wiring, isLarge: boolean): Layout => {
  const side = sideOf(nodes)
  const [gapX, gapY, room] = isLarge ? [130, 118, 70] : [215, 190, 112]
  return {
    width: 168 + (side - 1) * gapX,
    height: 2 * room + (Math.ceil(nodes.length / side) - 1) * gapY,
    placeOf: (name) => {
      const index = Math.max(nodes.indexOf(name), 0)
      const row = Math.floor(index / side)
      const client = { x: 0, y: row === 0 ? -clientDistance : clientDistance }
      return { x: 84 + (index % side) * gapX, y: room + row * gapY, client }
    }
  }
}

/** All servers on an ellipse, where no link passes behind a third server. Clients are outside. */
const inRing = ({ nodes, stores }: Wiring, isLarge: boolean): Layout => {
  const servers = [...nodes, ...stores]
  const radiusY = Math.max(servers.length * 17, 135)
  const radiusX = radiusY * 1.5
  const room = isLarge ? 70 : 112
  return {
    width: 2 * (radiusX + room),
    height: 2 * (radiusY + room),
    placeOf: (name) => {
      // The last server is at the bottom.
      const angle = (2 * Math.PI * (servers.indexOf(name) + 1)) / servers.length
      const [x, y] = [-Math.sin(angle), Math.cos(angle)]
      const client = { x: x * clientDistance, y: y * clientDistance }
      return { x: room + radiusX * (1 + x), y: room + radiusY * (1 + y), client }
    }
  }
}
