/** One clock that moves cluster, sentences and timetable together, and the sentences themselves. */
import { type Signal, signal } from "@preact/signals"
import { useEffect, useMemo, useRef } from "preact/hooks"
import type { Said } from "./Moment.ts"
import type { Step, Story } from "./Story.ts"

/** Whether the reader wants no motion: then a story shows its end at once. */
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

/** Plays a story, or shows its end until it is played. Readers who want no motion always see the end first. */
export const usePlayer = (story: Story | undefined, isPlayed: boolean): Player => {
  const player = useMemo(() => make(story?.width ?? 0), [story])
  useEffect(() => {
    if (isPlayed && !isCalm) {
      player.play()
    } else {
      player.moveTo(Number.POSITIVE_INFINITY)
    }
    return player.pause
  }, [player])
  return player
}

export const PlayButton = ({ isSmall, player }: { readonly player: Player; readonly isSmall?: boolean }) => (
  <button class={isSmall === true ? "small" : ""} onClick={player.toggle}>
    {player.isPlaying.value ? "Pause" : "Play"}
  </button>
)

/** The step that a story is at. */
export const stepAt = ({ steps }: Story, time: number): Step | undefined =>
  steps.findLast(({ from }) => from <= time) ?? steps[0]

/** The story in numbered sentences. Each leads to its moment. */
export const Steps = ({ player, story }: { readonly player: Player; readonly story: Story }) => {
  const current = stepAt(story, player.time.value)
  const list = useRef<HTMLOListElement>(null)
  // Only the list scrolls, and not the page with it.
  useEffect(() => {
    const item = list.current!.querySelector("[aria-current]")?.parentElement
    list.current!.scrollTop = (item?.offsetTop ?? 0) - list.current!.clientHeight / 2
  }, [current])
  return (
    <ol class="steps" ref={list}>
      {story.steps.map((step, index) => (
        <li key={step.text}>
          <button
            class={step.isBad ? "is-bad" : ""}
            aria-current={step === current ? "step" : undefined}
            onClick={() => player.moveTo(step.to - 0.05)}
          >
            <b>{index + 1}</b>
            <span>{step.text}</span>
          </button>
        </li>
      ))}
    </ol>
  )
}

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
