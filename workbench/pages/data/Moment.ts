/** The cluster at one moment, as a picture and in one sentence. */
import { inWords } from "./Numbers.ts"

/** A message on its way. */
export interface Flight {
  readonly src: string
  readonly dest: string
  /** The share of its way that the message has travelled. A lost message ends halfway. */
  readonly part: number
  readonly isLost: boolean
  readonly carries?: string | undefined
}

export interface Moment {
  /** The share of all values that each node has, from 0 to 1. */
  readonly levels?: { readonly [node: string]: number }
  /** The label below each node's name: the number of values that the node has, such as `3/5`. */
  readonly counts?: { readonly [node: string]: string }
  /** The checker's verdict on each node. */
  readonly badges?: { readonly [node: string]: "has" | "lacks" }
  readonly cut?: ReadonlyArray<readonly [string, string]>
  /** Nodes that have crashed. */
  readonly down?: ReadonlyArray<string>
  readonly flights?: ReadonlyArray<Flight>
}

/** The cluster after a run in which only the nodes in `knowing` have a value. */
export const ending = (nodes: ReadonlyArray<string>, knowing: ReadonlyArray<string>): Moment => ({
  levels: Object.fromEntries(knowing.map((node) => [node, 1])),
  badges: Object.fromEntries(nodes.map((node) => [node, knowing.includes(node) ? "has" : "lacks"]))
})

/** A sentence of a headline. `isBad`: the sentence names a failure. */
export interface Said {
  readonly text: string
  readonly isBad: boolean
}

/** Says how many of all nodes know a value. Until the run is over, the other nodes may still learn it. */
export const headline = (know: number, all: number, isOver = true): ReadonlyArray<Said> => {
  const missing = all - know
  if (know === 0) {
    return [
      { text: isOver ? (all === 1 ? "It forgot." : "No node has the value.") : "Nobody knows yet.", isBad: isOver }
    ]
  }
  if (missing === 0) {
    return [{ text: all === 1 ? "It knows." : `All ${inWords(all).toLowerCase()} know.`, isBad: false }]
  }
  return [
    { text: `${inWords(know)} know${know === 1 ? "s" : ""}.`, isBad: false },
    ...(isOver ? [{ text: `${inWords(missing)} ${missing === 1 ? "doesn’t" : "don’t"}.`, isBad: true }] : [])
  ]
}
