/**
 * The replay of a whole run: in a few seconds, at a chosen speed, or message by message. Nodes fill up with the values
 * that they receive, or with one value that the visitor follows.
 */
import { signal, useSignal } from "@preact/signals"
import { useLayoutEffect, useMemo } from "preact/hooks"
import { lost, matching, shortText } from "../../data/PageData.ts"
import { type Film, momentAt, type Trip } from "../../data/Film.ts"
import { usePlayer } from "../../views/Player.tsx"
import type { Judged } from "./Answer.ts"

/** Seconds of the run per second of the replay. By default, the whole run takes three seconds. */
export const speed = signal<number | undefined>(undefined)

/** The search text that the visitor follows through the run, see {@link matching}. */
export const followed = signal("")

/** How long a message is shown at least, in seconds of the replay. */
const minSeconds = 0.1

/** Plays a run from a time on, and calls `onEnd` when it is over. `message` is the current step in words. */
export const usePlayback = (run: Judged, from: number, onEnd: () => void) => {
  const film = useMemo(() => filmOf(run, followed.value), [run, followed.value])
  const pace = speed.value === undefined ? film.end / 3 : speed.value * 1e6
  // The extra time shows the final reads.
  const player = usePlayer(run, from, film.end * 1.15, pace, onEnd)
  // Many messages may be sent at the same time, so the time does not identify a message.
  const stepped = useSignal(-1)
  const { trips } = film
  const shown = !player.isPlaying && trips[stepped.value]?.sent === player.time ? trips[stepped.value] : undefined
  const step = (by: 1 | -1) => {
    const before = shown ? stepped.value : trips.findLastIndex(({ sent }) => sent <= player.time) + (by < 0 ? 1 : 0)
    stepped.value = Math.min(Math.max(before + by, 0), trips.length - 1)
    player.moveTo(trips[stepped.value]!.sent)
  }
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      // Space presses the focused button; only fields use the other keys.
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
  const moment = {
    ...momentAt(film, player.time, pace * minSeconds),
    ...(shown && { flights: [{ ...shown, part: 0.5 }] })
  }
  const fate = shown?.isLost === true ? " ✕ lost" : ""
  const message = shown && `${shown.src} → ${shown.dest}: ${shortText(run.data.messages.body[stepped.value]!)}${fate}`
  return { film, player, step, moment, message }
}

const filmOf = ({ data, knowledge, mainMicros }: Judged, search: string): Film => {
  const { cuts, faults, finalReads, messages, nodeCount, parties } = data
  const found = matching(data, search)
  const trips = messages.took.map((took, index): Trip => ({
    src: parties[messages.src[index]!]!,
    dest: parties[messages.dest[index]!]!,
    sent: messages.sent[index]!,
    took: Math.max(took, 0),
    isLost: took === lost,
    isBad: took === lost,
    carries: found?.has(index) ? search.replace("=", "").slice(0, 3) : undefined
  }))
  const nodes = parties.slice(0, nodeCount)
  const since = new Map<string, number>()
  for (const [index, { carries, dest, sent, took }] of trips.entries()) {
    if (carries !== undefined && messages.took[index]! >= 0 && nodes.includes(dest)) {
      since.set(dest, Math.min(since.get(dest) ?? sent + took, sent + took))
    }
  }
  const outages = faults
    .filter(({ name }) => /^(crash|pause)/.test(name))
    .map(({ from, nodes, to = Number.POSITIVE_INFINITY }) => ({ from: from / 1000, to: to / 1000, nodes }))
  const finals = new Map(finalReads.map(({ node, values }) => [node, values.length]))
  return { nodes, end: mainMicros, trips, cuts, outages, ...(found ? { knowledge: [since] } : { knowledge, finals }) }
}
