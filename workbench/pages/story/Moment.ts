/** What a story shows at one moment of its axis: the cluster as a picture, and its state in one sentence. */
import { inWords } from "./Numbers.ts"
import type { Story } from "./Story.ts"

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

/** The end of a story is still for this long. */
const rest = 0.4

export const at = (story: Story, time: number): Moment => {
  const { arrows, changes, cuts, lacking, nodes, since, value, width } = story
  const open = changes.filter(({ from }) => from <= time)
  const isDown = (node: string) =>
    open.findLast(({ links }) => links[0]?.[0] === node && links[0][1] === node)?.kind === "crash"
  return {
    levels: Object.fromEntries(
      nodes.map((node) => [node, Math.min(Math.max((time - (since[node] ?? Infinity)) * 5, 0), 1)])
    ),
    cut: cuts.filter(({ from, to }) => from <= time && time < to).flatMap(({ links }) => links),
    down: nodes.filter(isDown),
    badges:
      value !== undefined && time >= width - rest
        ? Object.fromEntries(
            nodes.map((node) => [node, lacking.includes(node) || since[node] === undefined ? "lacks" : "has"])
          )
        : {},
    flights: arrows
      .filter(({ from, isLost, to }) => from <= time && time < to + (isLost ? 0.6 : 0))
      .map(({ carries, dest, from, isLost, src }) => ({ src, dest, isLost, carries, part: time - from }))
  }
}

/** A sentence of a headline. `isBad`: it names what is missing or wrong. */
export interface Said {
  readonly text: string
  readonly isBad: boolean
}

/** How many nodes know the value of a story at a time. */
export const headline = ({ nodes, since, width }: Story, time: number): ReadonlyArray<Said> => {
  const times = Object.values(since)
  const know = times.filter((each) => each <= time).length
  const missing = nodes.length - know
  if (know === 0) {
    const isOver = time >= width - rest
    const text = isOver ? (nodes.length === 1 ? "It forgot." : "Nobody knows.") : "Nobody knows yet."
    return [{ text, isBad: isOver }]
  }
  if (missing === 0) {
    return [
      { text: nodes.length === 1 ? "It knows." : `All ${inWords(nodes.length).toLowerCase()} know.`, isBad: false }
    ]
  }
  return [
    { text: `${inWords(know)} know${know === 1 ? "s" : ""}.`, isBad: false },
    ...(time > Math.max(...times) + 0.5
      ? [{ text: `${inWords(missing)} ${missing === 1 ? "doesn’t" : "don’t"}.`, isBad: true }]
      : [])
  ]
}
