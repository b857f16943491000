/** State that the parts of a page share: the messages and the period that the reader looks at, and the colours. */
import { signal } from "@preact/signals"
import { maxOf } from "../../data/Extremes.ts"
import type { Evidence } from "../../explain/Evidence.ts"
import { type Colours, font, roles } from "../data/Series.ts"

/** The ids of highlighted messages; undefined if none are highlighted. */
export const highlighted = signal<ReadonlySet<number> | undefined>(undefined)

/** The period that the diagram shows, in microseconds. */
export const viewport = signal({ from: 0, to: 1 })

/** Unfolds the diagram, and scrolls to it. */
export const scrollToDiagram = (): void => {
  const card = document.querySelector<HTMLDetailsElement>(".fold.messages")
  card?.setAttribute("open", "")
  card?.scrollIntoView({ behavior: "smooth" })
}

/** Highlights the messages of a proof, and moves the diagram to them. */
export const lookAt = ({ messages }: Evidence, end: number): void => {
  highlighted.value = new Set(messages.map(({ message: { id } }) => id))
  const times = messages.flatMap(({ received, sent }) => [sent / 1000, (received ?? sent) / 1000])
  if (times.length > 0) {
    viewport.value = around(times, end)
  }
}

/**
 * A period around the given times. If a wide gap separates them, as between the loss of a value and the read that
 * reveals it, the period ends before the gap, because the earlier times show the cause.
 */
const around = (times: ReadonlyArray<number>, end: number) => {
  const sorted = times.toSorted((left, right) => left - right)
  const gaps = sorted.slice(1).map((time, index) => time - sorted[index]!)
  const widest = gaps.indexOf(maxOf(gaps))
  const whole = sorted.at(-1)! - sorted[0]!
  const last = gaps[widest]! > whole / 2 && whole > 1_000_000 ? sorted[widest]! : sorted.at(-1)!
  const room = Math.max((last - sorted[0]!) * 0.15, 5_000)
  return { from: Math.max(sorted[0]! - room, 0), to: Math.min(last + room, end) }
}

/** Reads the theme's colours from a probe element, because a canvas cannot use CSS variables. */
const readColours = (): Colours => {
  const probe = document.documentElement.appendChild(document.createElement("i"))
  const found = roles.map((role) => {
    probe.style.color = `var(--${role})`
    return [role, getComputedStyle(probe).color]
  })
  probe.remove()
  return Object.fromEntries(found) as Colours
}

/** The colours of the style sheet, for canvases. They follow the reader's choice of light or dark. */
export const colours = signal(readColours())

const drawAgain = () => (colours.value = readColours())
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", drawAgain)
// A canvas keeps the typeface with which it was drawn.
void document.fonts.load(font).then(drawAgain)
