/** Draws the space-time diagram on a canvas: lanes, faults and messages, with the relevant messages on top. */
import { lost, type PageData, shortText } from "../../data/PageData.ts"
import { type Geometry, labelsInRow, left, line, type Scene, type Span, top, visible, x, y } from "./Scene.ts"
import { type Colours, font, niceStep } from "../../data/Series.ts"

export interface Picture {
  readonly geometry: Geometry
  readonly scene: Scene
  readonly data: PageData
  readonly colours: Colours
  /** Whether a message is found, highlighted or selected; undefined if no message is. */
  readonly isMarked: ((index: number) => boolean) | undefined
}

type Context = CanvasRenderingContext2D

/** Draws on an empty canvas. */
export const draw = (context: Context, picture: Picture): void => {
  context.font = font
  context.textBaseline = "middle"
  faults(context, picture)
  lanes(context, picture)
  context.save()
  context.beginPath()
  context.rect(left - 6, top - 12, picture.geometry.width - left, context.canvas.height)
  context.clip()
  messages(context, picture)
  context.restore()
  axis(context, picture)
  turn(context, picture)
}

const write = (context: Context, colour: string, ...text: Parameters<Context["fillText"]>): void => {
  context.fillStyle = colour
  context.fillText(...text)
}

/** Marks the stretch in which the run went wrong with a bracket above the lanes, below the faults' labels. */
const turn = (context: Context, { colours, data, geometry }: Picture) => {
  const { from = 0, to = 0, verdict } = data.summary.pinpoint ?? {}
  const [begin, end] = [Math.max(x(geometry, from / 1000), left), x(geometry, to / 1000)]
  if (verdict === "stretch" && end >= left && begin <= geometry.width) {
    write(context, colours.lost, "it went wrong", begin, top)
    context.fillRect(begin, top - 12, Math.max(end - begin, 3), 4)
  }
}

const faults = (context: Context, { colours, data, geometry, scene }: Picture) => {
  const bottom = y(scene, scene.lanes.length - 1) + 20
  const ofLinks: Array<Span> = []
  for (const { description, from, name, nodes, to } of data.faults) {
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
      write(context, colours.ink, name.startsWith("pause") ? "paused" : "down", begin + 4, y(scene, lane))
    }
  }
  const widthOf = (text: string) => context.measureText(text).width
  for (const { text, x } of labelsInRow(ofLinks, (text, width) => fitted(context, text, width), widthOf)) {
    write(context, colours.soft, text, x, 10)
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
    context.fillStyle = colours.rule
    context.fillRect(left, y(scene, index) - 0.5, geometry.width - 8 - left, 1)
    write(context, colours.ink, name, 8, y(scene, index))
  }
}

const messages = (context: Context, picture: Picture) => {
  const { colours, geometry, isMarked, scene } = picture
  const inOrder = visible(geometry, scene)
  const marked = isMarked === undefined ? [] : inOrder.filter(isMarked)
  // Overlapping messages look the same if some are left out. Lost messages are always drawn.
  const shown = (indexes: ReadonlyArray<number>, most: number) => {
    const stride = Math.ceil(indexes.length / most)
    return indexes.filter((index, place) => place % stride === 0 || scene.messages.took[index] === lost)
  }
  const density = Math.min(1, 1500 / Math.max(inOrder.length, 1))
  for (const [indexes, width, opacity] of [
    [shown(inOrder, maxLines), 1, isMarked === undefined ? 0.25 + 0.6 * density : 0.06 + 0.12 * density],
    [shown(marked, maxArrows), 2, 1]
  ] as const) {
    // One path for all messages of the same colour: a hundred thousand strokes would take seconds.
    const paths = { client: new Path2D(), ink: new Path2D(), lost: new Path2D() }
    for (const index of indexes) {
      trace(paths, picture, index, width)
    }
    context.lineWidth = width
    context.globalAlpha = opacity
    for (const kind of ["client", "ink", "lost"] as const) {
      context.strokeStyle = colours[kind]
      context.stroke(paths[kind])
    }
  }
  if (marked.length <= maxLabels) {
    labels(context, picture, marked)
  }
}

/** The approximate maximum numbers of thin lines, of arrows for marked messages, and of their labels. */
const maxLines = 5000
const maxArrows = 1000
const maxLabels = 24

/** Adds a message to the path of its colour: with a cross if it was lost, or an arrowhead if the line is thick. */
const trace = (paths: Record<"client" | "ink" | "lost", Path2D>, picture: Picture, index: number, width: number) => {
  const { geometry, scene } = picture
  const { isLost, x1, x2, y1, y2 } = line(geometry, scene, index)
  const isOfClient = scene.laneOf(scene.messages.src[index]!) === 0 || scene.laneOf(scene.messages.dest[index]!) === 0
  const path = isLost ? paths.lost : isOfClient ? paths.client : paths.ink
  path.moveTo(x1, y1)
  path.lineTo(x2, y2)
  if (isLost) {
    // Readers can recognise a cross without its colour.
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
  const taken: Array<Record<"x" | "y" | "width", number>> = []
  for (const index of marked) {
    const { isLost, x1, x2, y1, y2 } = line(geometry, scene, index)
    const text = shortText(scene.messages.body[index]!)
    const { width } = context.measureText(text)
    const isFree = (at: Record<"x" | "y", number>) =>
      at.x + width < geometry.width &&
      taken.every((box) => Math.abs(box.y - at.y) > 14 || at.x > box.x + box.width + 6 || at.x + width + 6 < box.x)
    // The label of a lost message is beside its cross, on the left if there is no room on the right.
    const beside = [x2 + 12, x2 - width - 12].map((x) => ({ x, y: y2 }))
    const along = places.map((part) => ({ x: x1 + (x2 - x1) * part + 9, y: y1 + (y2 - y1) * part }))
    const at = (isLost ? beside : along).find(isFree)
    if (at !== undefined) {
      taken.push({ ...at, width })
      context.lineWidth = 4
      context.strokeStyle = colours.paper
      context.strokeText(text, at.x, at.y)
      write(context, isLost ? colours.lost : colours.ink, text, at.x, at.y)
    }
  }
}

const axis = (context: Context, { colours, geometry, scene }: Picture) => {
  const bottom = y(scene, scene.lanes.length - 1) + 32
  const step = niceStep((geometry.to - geometry.from) / Math.max(2, geometry.width / 110))
  const digits = Math.max(0, Math.ceil(6 - Math.log10(step)))
  for (let time = Math.ceil(geometry.from / step) * step; time < geometry.to; time += step) {
    write(context, colours.soft, `${(time / 1e6).toFixed(Math.min(digits, 6))} s`, x(geometry, time), bottom)
  }
}
