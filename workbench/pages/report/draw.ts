/** Draws the space-time diagram on a canvas: lanes, faults and messages, with the relevant messages on top. */
import type { TurningPoint } from "../../runner/TurningPoint.ts"
import { type PageData, shortText } from "./PageData.ts"
import { type Geometry, labelsInRow, left, line, type Point, range, type Scene, type Span, top, x, y } from "./Scene.ts"
import { type Colours, font, niceStep } from "./Series.ts"

export interface Picture {
  readonly geometry: Geometry
  readonly scene: Scene
  readonly faults: PageData["faults"]
  /** The stretch in which the run went wrong. */
  readonly turn: Pick<TurningPoint, "from" | "to"> | undefined
  readonly colours: Colours
  /** Whether a message is found, highlighted or selected; undefined if no message is. */
  readonly isMarked: ((index: number) => boolean) | undefined
}

type Context = CanvasRenderingContext2D

export const draw = (context: Context, picture: Picture): void => {
  const { geometry, scene } = picture
  context.clearRect(0, 0, geometry.width, geometry.height)
  context.font = font
  context.textBaseline = "middle"
  faults(context, picture)
  lanes(context, picture)
  const [first, last] = range(scene, geometry.from, geometry.to)
  context.save()
  context.beginPath()
  context.rect(left - 6, top - 12, geometry.width - left, geometry.height)
  context.clip()
  messages(context, picture, first, last)
  context.restore()
  axis(context, picture)
  turn(context, picture)
}

/** Marks the stretch in which the run went wrong by a bracket above the lanes. */
const turn = (context: Context, { colours, geometry, turn }: Picture) => {
  const [begin, end] = [x(geometry, (turn?.from ?? Infinity) / 1000), x(geometry, (turn?.to ?? 0) / 1000)]
  if (end >= left && begin <= geometry.width) {
    context.fillStyle = colours.lost
    context.fillRect(Math.max(begin, left), top - 12, Math.max(end - Math.max(begin, left), 3), 4)
    context.fillText("it went wrong", Math.max(begin, left), 10)
  }
}

const faults = (context: Context, { colours, faults, geometry, scene }: Picture) => {
  const bottom = y(scene, scene.lanes.length - 1) + 20
  const ofLinks: Array<Span> = []
  for (const { description, from, name, nodes, to } of faults) {
    const begin = Math.max(x(geometry, from / 1000), left)
    const end = Math.min(x(geometry, (to ?? Number.POSITIVE_INFINITY) / 1000), geometry.width)
    if (end <= begin) {
      continue
    }
    if (!/crash|pause|kill/.test(name)) {
      context.fillStyle = colours.band
      context.fillRect(begin, top - 12, end - begin, bottom - top + 12)
      ofLinks.push({ text: description, begin: begin + 4, end: end - 4 })
      continue
    }
    for (const node of nodes) {
      const lane = scene.lanes.indexOf(node)
      context.fillStyle = colours.down
      context.fillRect(begin, y(scene, lane) - 9, end - begin, 18)
      context.fillStyle = colours.text
      context.fillText(name.startsWith("pause") ? "paused" : "down", begin + 4, y(scene, lane))
    }
  }
  context.fillStyle = colours.muted
  const widthOf = (text: string) => context.measureText(text).width
  for (const { text, x } of labelsInRow(ofLinks, (text, width) => fitted(context, text, width), widthOf)) {
    context.fillText(text, x, 10)
  }
}

const fitted = (context: Context, text: string, width: number): string => {
  let length = text.length
  while (length > 0 && context.measureText(text.slice(0, length)).width > width) {
    length = Math.floor(length * 0.8)
  }
  return length === text.length ? text : length < 4 ? "" : `${text.slice(0, length - 1)}…`
}

const lanes = (context: Context, { colours, geometry, scene }: Picture) => {
  for (const [index, name] of scene.lanes.entries()) {
    context.strokeStyle = colours.line
    context.lineWidth = 1
    context.beginPath()
    context.moveTo(left, y(scene, index))
    context.lineTo(geometry.width - 8, y(scene, index))
    context.stroke()
    context.fillStyle = colours.text
    context.fillText(name, 8, y(scene, index))
  }
}

const messages = (context: Context, picture: Picture, first: number, last: number) => {
  const { colours, isMarked, scene } = picture
  const inOrder = Array.from({ length: last - first }, (_, index) => first + index)
  const marked = isMarked === undefined ? [] : inOrder.filter(isMarked)
  // Messages that cover each other look the same if some are left out. Lost messages are always drawn.
  const shown = (indexes: ReadonlyArray<number>, most: number) => {
    const stride = Math.ceil(indexes.length / most)
    return indexes.filter((index, place) => place % stride === 0 || scene.messages.took[index]! < 0)
  }
  const density = Math.min(1, 1500 / Math.max(inOrder.length, 1))
  for (const [indexes, width, opacity] of [
    [shown(inOrder, maxLines), 1, isMarked === undefined ? 0.25 + 0.6 * density : 0.06 + 0.12 * density],
    [shown(marked, maxArrows), 2, 1]
  ] as const) {
    // One path for all messages of the same colour: a hundred thousand strokes would take seconds.
    const paths = { client: new Path2D(), server: new Path2D(), lost: new Path2D() }
    for (const index of indexes) {
      trace(paths, picture, index, width)
    }
    context.lineWidth = width
    context.globalAlpha = opacity
    for (const kind of ["client", "server", "lost"] as const) {
      context.strokeStyle = colours[kind]
      context.stroke(paths[kind])
    }
  }
  if (marked.length <= maxLabels) {
    labels(context, picture, marked)
  }
}

/** The approximate number of messages that are drawn at once. */
const maxLines = 5000

/** The maximum number of arrows that are drawn at once. */
const maxArrows = 1000

/** The maximum number of marked messages that are labelled. */
const maxLabels = 24

/** Adds a message to the path of its colour: with a cross if it was lost, or a head if it is as wide as an arrow. */
const trace = (paths: Record<"client" | "server" | "lost", Path2D>, picture: Picture, index: number, width: number) => {
  const { geometry, scene } = picture
  const { isLost, x1, x2, y1, y2 } = line(geometry, scene, index)
  const isOfClient = scene.from[index] === 0 || scene.to[index] === 0
  const path = isLost ? paths.lost : isOfClient ? paths.client : paths.server
  path.moveTo(x1, y1)
  path.lineTo(x2, y2)
  if (isLost) {
    // A cross is recognized without colours.
    const size = 1 + 2 * width
    path.moveTo(x2 - size, y2 - size)
    path.lineTo(x2 + size, y2 + size)
    path.moveTo(x2 - size, y2 + size)
    path.lineTo(x2 + size, y2 - size)
  } else if (width > 1) {
    const angle = Math.atan2(y2 - y1, x2 - x1)
    for (const turn of [-0.4, 0.4]) {
      path.moveTo(x2, y2)
      path.lineTo(x2 - 9 * Math.cos(angle + turn), y2 - 9 * Math.sin(angle + turn))
    }
  }
}

/** Positions of a label along its message, the best one first. */
const places = [0.5, 0.25, 0.75, 0.1, 0.9]

/** Labels messages with their bodies, as far as there is room. */
const labels = (context: Context, { colours, geometry, scene }: Picture, marked: ReadonlyArray<number>) => {
  const taken: Array<Point & { readonly width: number }> = []
  for (const index of marked) {
    const { isLost, x1, x2, y1, y2 } = line(geometry, scene, index)
    const text = shortText(scene.messages.body[index]!)
    const { width } = context.measureText(text)
    const isFree = (at: Point) =>
      at.x + width < geometry.width &&
      taken.every((box) => Math.abs(box.y - at.y) > 14 || at.x > box.x + box.width + 6 || at.x + width + 6 < box.x)
    // The label of a lost message is beside its cross, on the left if there is no room on the right.
    const beside = [x2 + 12, x2 - width - 12].map((x) => ({ x, y: y2 }))
    const along = places.map((part) => ({ x: x1 + (x2 - x1) * part + 9, y: y1 + (y2 - y1) * part }))
    const at = (isLost ? beside : along).find(isFree)
    if (at !== undefined) {
      taken.push({ ...at, width })
      context.lineWidth = 4
      context.strokeStyle = colours.surface
      context.strokeText(text, at.x, at.y)
      context.fillStyle = isLost ? colours.lost : colours.text
      context.fillText(text, at.x, at.y)
    }
  }
}

const axis = (context: Context, { colours, geometry, scene }: Picture) => {
  const bottom = y(scene, scene.lanes.length - 1) + 32
  const step = niceStep((geometry.to - geometry.from) / Math.max(2, geometry.width / 110))
  const digits = Math.max(0, Math.ceil(6 - Math.log10(step)))
  context.fillStyle = colours.muted
  for (let time = Math.ceil(geometry.from / step) * step; time < geometry.to; time += step) {
    context.fillText(`${(time / 1e6).toFixed(Math.min(digits, 6))} s`, x(geometry, time), bottom)
  }
}
