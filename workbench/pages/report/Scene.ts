/**
 * The layout of the space-time diagram: the lane of each party, the messages of a period, and their places in pixels.
 */
import type { Messages, PageData } from "./PageData.ts"

export interface Scene {
  /** The names of the lanes: one for all clients together, and one for each other party. */
  readonly lanes: ReadonlyArray<string>
  readonly messages: Messages
  /** The lane of each message's sender and receiver. */
  readonly from: Uint16Array
  readonly to: Uint16Array
  /**
   * Without latency, many messages are sent at the same instant, each caused by the one before. To draw them side by
   * side, these columns hold the position of a message among them, their number, and the time until the next instant.
   */
  readonly rank: Uint32Array
  readonly crowd: Uint32Array
  readonly pause: Float64Array
  /** The latency with which lost messages are drawn, in microseconds. */
  readonly typicalTook: number
  /** The highest latency of any message. */
  readonly longestTook: number
  /** The end of the run. */
  readonly end: number
}

export const make = ({ messages, operations, parties }: PageData): Scene => {
  const servers = parties.filter((name) => !name.startsWith("c"))
  const laneOf = (party: number) => (party < servers.length ? party + 1 : 0)
  const times = messages.took.filter((took, index) => took > 0 && messages.src[index]! < servers.length)
  return {
    lanes: ["clients", ...servers],
    messages,
    from: Uint16Array.from(messages.src, laneOf),
    to: Uint16Array.from(messages.dest, laneOf),
    ...instants(messages.sent),
    typicalTook: times.toSorted((left, right) => left - right)[times.length >> 1] ?? 0,
    longestTook: times.reduce((longest, took) => Math.max(longest, took), 0),
    end: Math.max(messages.sent.at(-1) ?? 0, operations.began.at(-1) ?? 0, 1) * 1.01
  }
}

const instants = (sent: ReadonlyArray<number>): Pick<Scene, "rank" | "crowd" | "pause"> => {
  const rank = new Uint32Array(sent.length)
  const crowd = new Uint32Array(sent.length)
  const pause = new Float64Array(sent.length)
  for (let first = 0; first < sent.length;) {
    let next = first
    while (next < sent.length && sent[next] === sent[first]) {
      rank[next] = next - first
      next++
    }
    crowd.fill(next - first, first, next)
    pause.fill((sent[next] ?? Number.POSITIVE_INFINITY) - sent[first]!, first, next)
    first = next
  }
  return { rank, crowd, pause }
}

/** The indexes of the first message that may still be in flight at `from`, and of the first one sent after `to`. */
export const range = ({ longestTook, messages: { sent } }: Scene, from: number, to: number) => {
  const firstSince = (time: number) => sent.findLastIndex((at) => at < time) + 1
  return [firstSince(from - longestTook), firstSince(to)] as const
}

/** The size of the diagram in pixels, and the period that it shows in microseconds. */
export interface Geometry {
  readonly width: number
  readonly height: number
  readonly from: number
  readonly to: number
}

export const left = 76
export const top = 30
const right = 14

/** The more lanes there are, the closer they are together. */
const laneHeight = ({ lanes }: Scene): number => Math.min(46, Math.max(20, 640 / lanes.length))

/** The height of the diagram. */
export const heightOf = (scene: Scene): number => y(scene, scene.lanes.length - 1) + 44

export const x = ({ from, to, width }: Geometry, time: number): number =>
  left + ((time - from) / (to - from)) * (width - left - right)

export const y = (scene: Scene, lane: number): number => top + (lane + 0.5) * laneHeight(scene)

/** The time at a horizontal position. */
export const timeAt = ({ from, to, width }: Geometry, pixel: number): number =>
  from + ((pixel - left) / (width - left - right)) * (to - from)

/**
 * A message as a line. A lost message ends on its way. Messages of the same instant are drawn side by side, in the
 * order in which they were sent, as far as there is room before the next instant. A message that took no time is
 * upright.
 */
export const line = (geometry: Geometry, scene: Scene, index: number) => {
  const { crowd, from, messages, pause, rank, to, typicalTook } = scene
  const sent = messages.sent[index]!
  const took = messages.took[index]!
  const isLost = took < 0
  const part = isLost ? 0.6 : 1
  const [begin, end] = [y(scene, from[index]!), y(scene, to[index]!)]
  const at = x(geometry, sent)
  const pixels = (micros: number) => (micros * (geometry.width - left - right)) / (geometry.to - geometry.from)
  const room = Math.min(pixels(pause[index]!), geometry.width - right - at, widestInstant)
  const step = Math.max(Math.min(room / crowd[index]!, widestStep), 0)
  const x1 = at + step * rank[index]!
  const x2 = x1 + pixels(isLost ? typicalTook * part : took)
  return { x1, y1: begin, x2, y2: begin + (end - begin) * part, isLost }
}

/** The maximum distance between messages of the same instant, and the maximum width of all of them, in pixels. */
const widestStep = 130
const widestInstant = 700

export type Point = Readonly<Record<"x" | "y", number>>

/** The message that is nearest to a point, if any is close enough. Preferred messages win over slightly nearer ones. */
export const messageAt = (
  geometry: Geometry,
  scene: Scene,
  point: Point,
  isPreferred: (index: number) => boolean
): number | undefined => {
  const [first, last] = range(scene, geometry.from, geometry.to)
  let nearest: number | undefined
  let least = reach
  for (let index = first; index < last; index++) {
    const distance = distanceTo(line(geometry, scene, index), point) - (isPreferred(index) ? reach / 2 : 0)
    if (distance < least) {
      least = distance
      nearest = index
    }
  }
  return nearest
}

/** The maximum distance between the pointer and a message, in pixels. */
const reach = 10

const distanceTo = ({ x1, x2, y1, y2 }: ReturnType<typeof line>, point: Point): number => {
  const [dx, dy] = [x2 - x1, y2 - y1]
  const along = ((point.x - x1) * dx + (point.y - y1) * dy) / (dx * dx + dy * dy || 1)
  const at = Math.min(Math.max(along, 0), 1)
  return Math.hypot(point.x - x1 - at * dx, point.y - y1 - at * dy)
}

/** A text for a period, in pixels. */
export interface Span {
  readonly text: string
  readonly begin: number
  readonly end: number
}

/**
 * Places the texts of spans in a row, though the spans may overlap. A text starts at the beginning of its span, or
 * after the text before it. `fitted` cuts a text that is longer than its span; if nothing remains, the text is left
 * out.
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
    if (shown === "") {
      return []
    }
    free = x + widthOf(shown) + gap
    return [{ text: shown, x }]
  })
}

const gap = 16
