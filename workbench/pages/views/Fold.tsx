/** A card of a report that the reader can fold. Its content is drawn when it is first opened. */
import { useSignal } from "@preact/signals"
import type { ComponentChildren } from "preact"

interface Props {
  readonly title: ComponentChildren
  readonly isOpen: boolean
  readonly class?: string
  readonly children: ComponentChildren
}

export const Fold = ({ children, class: kind = "", isOpen, title }: Props) => {
  const wasOpened = useSignal(isOpen)
  return (
    <details class={`card fold ${kind}`} open={isOpen} onToggle={() => (wasOpened.value = true)}>
      <summary>
        <h2>{title}</h2>
      </summary>
      {wasOpened.value && children}
    </details>
  )
}
