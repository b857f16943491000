/** A button that copies a text. */
import { useSignal } from "@preact/signals"

export const Copy = ({ name, text }: { readonly name: string; readonly text: () => string }) => {
  const copied = useSignal(false)
  return (
    <button class="small" onClick={() => void copyText(text()).then(() => (copied.value = true))}>
      {copied.value ? "Copied" : name}
    </button>
  )
}

/**
 * Browsers offer the Clipboard API only to pages that use HTTPS or are local. Other pages, such as those of `glomers
 * serve` on another machine, need the older command.
 */
export const copyText = (text: string): Promise<void> => {
  // Undefined on such pages, despite its type.
  const clipboard = navigator.clipboard as Clipboard | undefined
  if (clipboard !== undefined) {
    return clipboard.writeText(text)
  }
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData("text/plain", text)
    event.preventDefault()
  }
  document.addEventListener("copy", fill, { once: true })
  return document.execCommand("copy") ? Promise.resolve() : Promise.reject(new Error("The browser does not copy"))
}

/** A command that wraps between its arguments, but not at the hyphens of a flag. */
export const CommandLine = ({ text }: { readonly text: string }) => (
  <code>{text.split(/( )/).map((word) => (word.startsWith("-") ? <span class="word">{word}</span> : word))}</code>
)
