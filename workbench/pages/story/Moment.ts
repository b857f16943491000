/** The cluster at one moment, as a picture and in one sentence. */
import { inWords } from "./Numbers.ts"
import type { Strip } from "../strip/Strip.ts"

/** A message on its way. */
export interface Flight {
  readonly src: string
  readonly dest: string
  /** The part of the way that is behind it. A lost message ends halfway. */
  readonly part: number
  readonly isLost: boolean
  readonly carries?: string | undefined
}

/** A cluster at one moment. */
export interface Moment {
  /** How much each node knows, from 0 to 1. */
  readonly levels?: { readonly [node: string]: number }
  /** A few characters below the name of a node. */
  readonly counts?: { readonly [node: string]: string }
  /** The checker's verdict on each node. */
  readonly badges?: { readonly [node: string]: "has" | "lacks" }
  readonly cut?: ReadonlyArray<readonly [string, string]>
  /** Nodes that have crashed. */
  readonly down?: ReadonlyArray<string>
  readonly flights?: ReadonlyArray<Flight>
}

export const isCut = ({ cut = [] }: Moment, [a, b]: readonly [string, string]): boolean =>
  cut.some((link) => link.includes(a) && link.includes(b))

/** The cluster while a strip is played as a film, in which each row takes one unit of time. */
export const at = ({ lanes, rows, value }: Strip, time: number): Moment => {
  const index = Math.min(Math.floor(time), rows.length - 1)
  const { cut, message } = rows[index]!
  const part = (time - index) / flightShare
  // A node lights up when the message arrives.
  const cells = rows[part < 1 ? index - 1 : index]?.cells ?? []
  const isFlying = message !== undefined && time < rows.length && (part < 1 || message.isLost)
  return {
    levels: Object.fromEntries(cells.map(({ isLit }, lane) => [lanes[lane]!.name, Number(isLit)])),
    cut,
    flights: isFlying ? [{ ...message, part, carries: message.carries ? value : undefined }] : []
  }
}

/** The share of a row's time in which its message travels. */
const flightShare = 0.7

/** The cluster after a run in which only the nodes in `knowing` have a value. */
export const ending = (nodes: ReadonlyArray<string>, knowing: ReadonlyArray<string>): Moment => ({
  levels: Object.fromEntries(knowing.map((node) => [node, 1])),
  badges: Object.fromEntries(nodes.map((node) => [node, knowing.includes(node) ? "has" : "lacks"]))
})

/** A sentence of a headline. `isBad`: it names what is missing or wrong. */
export interface Said {
  readonly text: string
  readonly isBad: boolean
}

/** Says how many of all nodes know a value. Until the run is over, the others may still learn it. */
export const headline = (know: number, all: number, isOver = true): ReadonlyArray<Said> => {
  const missing = all - know
  if (know === 0) {
    return [{ text: isOver ? (all === 1 ? "It forgot." : "Nobody knows.") : "Nobody knows yet.", isBad: isOver }]
  }
  if (missing === 0) {
    return [{ text: all === 1 ? "It knows." : `All ${inWords(all).toLowerCase()} know.`, isBad: false }]
  }
  return [
    { text: `${inWords(know)} know${know === 1 ? "s" : ""}.`, isBad: false },
    ...(isOver ? [{ text: `${inWords(missing)} ${missing === 1 ? "doesn’t" : "don’t"}.`, isBad: true }] : [])
  ]
}
