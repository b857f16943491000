/** The clock of a film, its button, and its headline. */
import { type Signal, signal } from "@preact/signals"
import type { Said } from "./Moment.ts"

/** Whether the reader wants no motion: then a film shows its end at once. */
export const isCalm = matchMedia("(prefers-reduced-motion: reduce)").matches

export interface Player {
  readonly time: Signal<number>
  readonly isPlaying: Signal<boolean>
  /** Plays on, or from the beginning if the end is reached. */
  play(): void
  pause(): void
  toggle(): void
  moveTo(time: number): void
  /** By how much the time advances each second. */
  pace: number
}

/** A clock that goes from 0 to `end`, and begins at `from`. */
export const make = (end: number, pace = 0.95, onEnd: () => void = () => {}, from = 0): Player => {
  const time = signal(from)
  const isPlaying = signal(false)
  let frame = 0
  let before: number | undefined
  const tick = (now: number) => {
    // A tab that was hidden goes on from where it was.
    const next = time.value + (Math.min(now - (before ?? now), 60) / 1000) * player.pace
    before = now
    time.value = Math.min(next, end)
    if (next >= end) {
      player.pause()
      onEnd()
    } else {
      frame = requestAnimationFrame(tick)
    }
  }
  const player: Player = {
    pace,
    time,
    isPlaying,
    play: () => {
      cancelAnimationFrame(frame)
      before = undefined
      time.value = time.value >= end ? 0 : time.value
      isPlaying.value = true
      frame = requestAnimationFrame(tick)
    },
    pause: () => {
      cancelAnimationFrame(frame)
      isPlaying.value = false
    },
    toggle: () => (isPlaying.value ? player.pause() : player.play()),
    moveTo: (to) => {
      player.pause()
      time.value = Math.min(Math.max(to, 0), end)
    }
  }
  return player
}

export const PlayButton = ({ isSmall, player }: { readonly player: Player; readonly isSmall?: boolean }) => (
  <button class={isSmall === true ? "small" : ""} onClick={player.toggle}>
    {player.isPlaying.value ? "Pause" : "Play"}
  </button>
)

/** A headline, in which sentences that name what is missing have its colour. */
export const Headline = ({ said }: { readonly said: ReadonlyArray<Said> }) => (
  <>
    {said.map(({ isBad, text }) => (
      <span key={text} class={isBad ? "dark" : ""}>
        {text}{" "}
      </span>
    ))}
  </>
)
