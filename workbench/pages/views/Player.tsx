/** The clock of a film, its button, and its headline. */
import { signal } from "@preact/signals"
import { useEffect, useMemo } from "preact/hooks"
import type { Said } from "../data/Moment.ts"

/** Whether the reader prefers reduced motion. If so, no film starts by itself. */
export const isCalm = matchMedia("(prefers-reduced-motion: reduce)").matches

export type Player = ReturnType<typeof usePlayer>

/** A clock that runs from `from` to `end`, by `pace` units each second. It starts over when `run` changes. */
export const usePlayer = (run: object, from: number, end: number, pace: number, onEnd?: () => void) => {
  const [time, isPlaying] = useMemo(() => [signal(from), signal(!isCalm)] as const, [run])
  const moveTo = (to: number): void => {
    isPlaying.value = false
    time.value = Math.min(Math.max(to, 0), end)
  }
  const toggle = (): void => {
    time.value = time.value >= end ? 0 : time.value
    isPlaying.value = !isPlaying.value
  }
  useEffect(() => {
    let before: number | undefined
    let frame = requestAnimationFrame(function tick(now) {
      // A tab that was hidden continues where it stopped.
      const next = time.value + (Math.min(now - (before ?? now), 60) / 1000) * pace
      before = now
      if (isPlaying.value && next >= end) {
        moveTo(end)
        onEnd?.()
      } else if (isPlaying.value) {
        time.value = next
        frame = requestAnimationFrame(tick)
      }
    })
    return () => cancelAnimationFrame(frame)
  }, [time, isPlaying.value, pace])
  return { time: time.value, isPlaying: isPlaying.value, moveTo, toggle }
}

export const PlayButton = ({ isSmall, player }: { readonly player: Player; readonly isSmall?: boolean }) => (
  <button class={isSmall === true ? "small" : ""} onClick={player.toggle}>
    {player.isPlaying ? "Pause" : "Play"}
  </button>
)

/** A headline. Sentences about a failure are red. */
export const Headline = ({ said }: { readonly said: ReadonlyArray<Said> }) =>
  said.map(({ isBad, text }) => (
    <span key={text} class={isBad ? "dark" : ""}>
      {text}{" "}
    </span>
  ))
