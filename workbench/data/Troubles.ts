/**
 * The remarks that say what went wrong in the nodes, or what a run has left untried. They change no verdict, so every
 * runner shows them for a valid run too. A stored report has only their sentences, so a phrase marks each kind.
 */

export const phrases = {
  defect: " had a defect: ",
  mistakenResult: " replied ok, but returned ",
  deadThread: "A thread or a task died.",
  missingHandler: "A node has no handler for ",
  noArrival: " between nodes arrived",
  ignoredWords: "Simulated time has ignored "
} as const

/** Whether a text has such a remark. These remarks name a likely cause of a failure, so they are printed first. */
export const isRemark = (text: string): boolean => phraseIn(text) !== undefined

/** Makes a filter for many runs. It passes only such remarks, and each trouble once. */
export const makeIsNew = (): ((remark: string) => boolean) => {
  const seen = new Set<string>()
  return (remark) => {
    const phrase = phraseIn(remark)
    const trouble = phrase !== undefined && varying.has(phrase) ? phrase : remark
    if (phrase === undefined || seen.has(trouble)) {
      return false
    }
    seen.add(trouble)
    return true
  }
}

const phraseIn = (text: string): string | undefined => Object.values(phrases).find((phrase) => text.includes(phrase))

/** The kinds whose node, values or counts vary with the seed. */
const varying: ReadonlySet<string> = new Set([phrases.defect, phrases.deadThread, phrases.noArrival])
