/** Defects of the workbench itself. A defect in an explanation becomes one line, and the verdict is still printed. */
import { Predicate } from "effect"
import { truncate } from "./DisplayText.ts"

/** The line about a defect. `what` names the work that failed, as the subject of a sentence. */
export const report = (what: string, defect: unknown): string => {
  const [reason] = (Predicate.isError(defect) ? `${defect.name}: ${defect.message}` : "an unknown error").split("\n")
  const line = `${what} failed ${marker} (${truncate(reason!, 200)}).`
  observer.see(line)
  return line
}

/** Every line about a defect has these words. */
export const marker = "because of a defect in glomers"

/** Sees every line about a defect in this thread. The tests replace it, so that such a line fails them. */
export const observer = { see: (_line: string): void => {} }
