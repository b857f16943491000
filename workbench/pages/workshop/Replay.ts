/**
 * The replay of a whole run: first in a few seconds, then at any speed or message by message. Nodes fill up with what
 * they know, or with one value that the visitor follows.
 */
import { signal, useSignal } from "@preact/signals"
import { useEffect, useMemo } from "preact/hooks"
import { type PageData, patternOf, shortText } from "../report/PageData.ts"
import type { Flight, Moment } from "../story/Moment.ts"
import * as Player from "../story/Player.tsx"
import type { Judged } from "./Answer.ts"

/** Seconds of the run in each second. Without it, the whole run takes three. */
export const speed = signal<number | undefined>(undefined)

/** What the visitor follows through the run, see {@link patternOf}. */
export const followed = signal("")

export interface Replay {
  readonly player: Player.Player
  readonly moment: Moment
  /** The message to which the visitor has stepped. */
  readonly message: string | undefined
  /** Goes to the next message, or to the one before. */
  readonly step: (by: 1 | -1) => void
}

/** Plays a run from a time on, and calls `onEnd` when it is over. */
export const useReplay = (run: Judged, from: number, onEnd: () => void): Replay => {
  const { messages } = run.data
  // A short look at what the nodes say in the end.
  const player = useMemo(() => Player.make(run.mainMicros * 1.15, 0, onEnd, from), [run])
  player.pace = speed.value === undefined ? run.mainMicros / 3 : speed.value * 1e6
  const stepped = useSignal(-1)
  /** Many messages may be sent at the same time, and so it does not tell which one is shown. */
  const shown = () =>
    !player.isPlaying.value && messages.sent[stepped.value] === player.time.value ? stepped.value : undefined
  const step = (by: 1 | -1) => {
    const before = shown() ?? messages.sent.findLastIndex((sent) => sent <= player.time.value) + (by < 0 ? 1 : 0)
    stepped.value = Math.min(Math.max(before + by, 0), messages.sent.length - 1)
    player.moveTo(messages.sent[stepped.value]!)
  }
  useEffect(() => {
    if (!Player.isCalm) {
      player.play()
    }
    return player.pause
  }, [player])
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      // Space presses the focused button; the other keys belong to fields only.
      const takers =
        event.key === " " ? "input, select, a, button, summary, .choice" : "input:not([type=range]), select"
      const isTaken = event.target instanceof Element && event.target.closest(`.cm-editor, ${takers}`)
      const act = { " ": player.toggle, ".": () => step(1), ",": () => step(-1) }[event.key]
      if (act !== undefined && !isTaken && !event.ctrlKey && !event.metaKey) {
        event.preventDefault()
        act()
      }
    }
    document.addEventListener("keydown", onKey)
    return () => document.removeEventListener("keydown", onKey)
  })

  const time = player.time.value
  const index = shown()
  const news = useMemo(() => follow(run.data, followed.value), [run, followed.value])
  return {
    player,
    step,
    moment: {
      ...momentAt(run, time, news),
      flights:
        index === undefined
          ? flightsAt(run.data, time, player.pace * shortest, news)
          : [flightOf(run.data, index, 0.5, news)]
    },
    message: index === undefined ? undefined : inWords(run.data, index)
  }
}

const inWords = ({ messages: { body, dest, src, took }, parties }: PageData, index: number): string => {
  const fate = took[index]! < 0 ? " ✕ does not arrive" : ""
  return `${parties[src[index]!]} → ${parties[dest[index]!]}: ${shortText(body[index]!)}${fate}`
}

/** The way of a value through the cluster. */
interface News {
  readonly text: string
  readonly pattern: RegExp
  /** Since when each node has had it, in microseconds. */
  readonly since: ReadonlyMap<string, number>
}

const follow = ({ messages, parties }: PageData, text: string): News | undefined => {
  const pattern = patternOf(text)
  if (pattern === undefined) {
    return undefined
  }
  const since = new Map<string, number>()
  for (const [index, body] of messages.body.entries()) {
    const took = messages.took[index]!
    if (took >= 0 && pattern.test(body)) {
      const [dest, at] = [parties[messages.dest[index]!]!, messages.sent[index]! + took]
      since.set(dest, Math.min(since.get(dest) ?? at, at))
    }
  }
  return { text: text.replace("=", "").slice(0, 3), pattern, since }
}

/** The nodes and links at a time of the run, in microseconds. */
const momentAt = ({ data, knowledge, mainMicros }: Judged, time: number, news: News | undefined): Moment => {
  const nodes = data.parties.slice(0, data.nodeCount)
  // In the end, what a node says counts, and not what it was told.
  const finals = time < mainMicros ? [] : data.finalReads
  const known = (node: string) =>
    finals.find((read) => read.node === node)?.values.length ??
    knowledge.filter((had) => had.some(([name, since]) => name === node && since <= time)).length
  // In a large cluster, lamps have room for one large number.
  const all = nodes.length > 9 ? "" : `/${knowledge.length}`
  const isDown = (node: string) =>
    data.faults.some(
      ({ from, name, nodes: struck, to = Number.POSITIVE_INFINITY }) =>
        /^(crash|pause)/.test(name) && struck.includes(node) && from / 1000 <= time && time < to / 1000
    )
  return {
    ...(news !== undefined
      ? { levels: Object.fromEntries(nodes.map((node) => [node, news.since.get(node)! <= time ? 1 : 0])) }
      : knowledge.length > 0 && {
          levels: Object.fromEntries(nodes.map((node) => [node, known(node) / knowledge.length])),
          counts: Object.fromEntries(nodes.map((node) => [node, `${known(node)}${all}`]))
        }),
    cut: data.cuts
      .filter(({ from, to = Number.POSITIVE_INFINITY }) => from <= time && time < to)
      .flatMap(({ links }) => links),
    down: nodes.filter(isDown)
  }
}

/** How long a message is shown at least, in real time: it may have no latency at all. */
const shortest = 0.1

/** The maximum number of messages on the stage. */
const mostFlights = 60

/** Messages that were sent longer ago than so many times the shortest way are no longer looked for. */
const farthest = 5

const flightOf = ({ messages, parties }: PageData, index: number, part: number, news: News | undefined): Flight => ({
  src: parties[messages.src[index]!]!,
  dest: parties[messages.dest[index]!]!,
  part,
  isLost: messages.took[index]! < 0,
  ...(news?.pattern.test(messages.body[index]!) && { carries: news.text })
})

/** The latest messages that are on their way. */
const flightsAt = (data: PageData, time: number, least: number, news: News | undefined): ReadonlyArray<Flight> => {
  const { sent, took } = data.messages
  const found: Array<Flight> = []
  for (let index = sent.findLastIndex((at) => at <= time); index >= 0 && found.length < mostFlights; index--) {
    const part = (time - sent[index]!) / Math.max(took[index]!, least)
    if (part > farthest) {
      break
    }
    if (part < 1) {
      found.push(flightOf(data, index, part, news))
    }
  }
  return found
}
