/** The layout of the space-time diagram: the lane of each party, and the positions of messages in pixels. */
import { lost, type PageData } from "../../data/PageData.ts"

export type Scene = Readonly<ReturnType<typeof make>>

/** Times are in microseconds. */
export const make = ({ messages, operations, parties }: PageData) => {
  const servers = parties.filter((name) => !name.startsWith("c"))
  const times = messages.took.filter((took, index) => took > 0 && messages.src[index]! < servers.length)
  return {
    messages,
    /** All clients share the first lane. */
    lanes: ["clients", ...servers],
    laneOf: (party: number) => (party < servers.length ? party + 1 : 0),
    /** The indexes of messages by their time. Without latency, a message and all that it causes share an instant. */
    instants: Map.groupBy(messages.sent.keys(), (index) => messages.sent[index]!),
    /** The latency with which lost messages are drawn. */
    typicalTook: times.toSorted((left, right) => left - right)[times.length >> 1] ?? 0,
    longestTook: times.reduce((longest, took) => Math.max(longest, took), 0),
    /** The messages of the set-up have negative times. */
    start: Math.min(messages.sent[0] ?? 0, 0),
    end: Math.max(messages.sent.at(-1) ?? 0, operations.began.at(-1) ?? 0, 1) * 1.01
  }
}

/** The width of the diagram in pixels, and the period that it shows. */
export type Geometry = Readonly<Record<"width" | "from" | "to", number>>

/** The index of the first message that was sent at or after a time. */
export const firstSince = ({ messages }: Scene, time: number): number =>
  messages.sent.findLastIndex((at) => at < time) + 1

/** The indexes of the messages that may be in flight during the period. */
export const visible = ({ from, to }: Geometry, scene: Scene): ReadonlyArray<number> => {
  const first = firstSince(scene, from - scene.longestTook)
  return Array.from({ length: firstSince(scene, to) - first }, (_, index) => first + index)
}

export const left = 76
export const top = 30
const right = 14

export const heightOf = (scene: Scene): number => y(scene, scene.lanes.length - 1) + 44

export const x = ({ from, to, width }: Geometry, time: number): number =>
  left + ((time - from) / (to - from)) * (width - left - right)

/** The more lanes there are, the closer they are together. */
export const y = ({ lanes }: Scene, lane: number): number =>
  top + (lane + 0.5) * Math.min(46, Math.max(20, 640 / lanes.length))

/** The time at a horizontal position. */
export const timeAt = ({ from, to, width }: Geometry, pixel: number): number =>
  from + ((pixel - left) / (width - left - right)) * (to - from)

/**
 * A message as a line. A message that did not arrive ends on its way, and one without latency is upright. Messages of
 * the same instant are drawn side by side in the order of sending, within the room before the next instant.
 */
export const line = (geometry: Geometry, scene: Scene, index: number) => {
  const { instants, laneOf, messages, typicalTook } = scene
  const sent = messages.sent[index]!
  const took = messages.took[index]!
  const isLost = took === lost
  const part = took < 0 ? 0.6 : 1
  const [begin, end] = [y(scene, laneOf(messages.src[index]!)), y(scene, laneOf(messages.dest[index]!))]
  const at = x(geometry, sent)
  const pixels = (micros: number) => (micros * (geometry.width - left - right)) / (geometry.to - geometry.from)
  const crowd = instants.get(sent)!
  const pause = (messages.sent[crowd.at(-1)! + 1] ?? Infinity) - sent
  const room = Math.min(pixels(pause), geometry.width - right - at, widestInstant)
  const step = Math.max(Math.min(room / crowd.length, widestStep), 0)
  const x1 = at + step * (index - crowd[0]!)
  const x2 = x1 + pixels(took < 0 ? typicalTook * part : took)
  return { x1, y1: begin, x2, y2: begin + (end - begin) * part, isLost }
}

/** The maximum distance between messages of the same instant, and the maximum width of an instant, in pixels. */
const widestStep = 130
const widestInstant = 700

export type Point = Readonly<Record<"x" | "y", number>>

/** The message that is nearest to a point, if any is close enough. Marked messages win over slightly nearer ones. */
export const messageAt = (geometry: Geometry, scene: Scene, point: Point, isMarked?: (index: number) => boolean) => {
  let nearest: { index?: number; distance: number } = { distance: reach }
  for (const index of visible(geometry, scene)) {
    const distance = distanceTo(line(geometry, scene, index), point) - (isMarked?.(index) ? reach / 2 : 0)
    nearest = distance < nearest.distance ? { index, distance } : nearest
  }
  return nearest.index
}

/** The maximum distance between the pointer and a message, in pixels. */
const reach = 10

const distanceTo = ({ x1, x2, y1, y2 }: ReturnType<typeof line>, point: Point): number => {
  const [dx, dy] = [x2 - x1, y2 - y1]
  const along = ((point.x - x1) * dx + (point.y - y1) * dy) / (dx * dx + dy * dy || 1)
  const at = Math.min(Math.max(along, 0), 1)
  return Math.hypot(point.x - x1 - at * dx, point.y - y1 - at * dy)
}

/** A label for a period, in pixels. */
export type Span = { readonly text: string; readonly begin: number; readonly end: number }

/**
 * Places the labels of overlapping spans in one row. A label starts where its span begins, or after the previous label.
 * `fitted` shortens a label that is longer than its span, and an empty label is left out.
 */
export const labelsInRow = (
  spans: ReadonlyArray<Span>,
  fitted: (text: string, width: number) => string,
  widthOf: (text: string) => number
): ReadonlyArray<{ readonly text: string; readonly x: number }> => {
  let free = Number.NEGATIVE_INFINITY
  return spans.flatMap(({ begin, end, text }) => {
    const x = Math.max(begin, free)
    const shown = fitted(text, end - x)
    free = shown === "" ? free : x + widthOf(shown) + gap
    return shown === "" ? [] : [{ text: shown, x }]
  })
}

const gap = 16
