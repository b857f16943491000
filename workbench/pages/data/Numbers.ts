/** Formats numbers for sentences. */

const words = ["No", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine"]

/** A small number as a word that begins a sentence. */
export const inWords = (count: number): string => words[count] ?? String(count)

/** Formats a duration, in seconds unless it is short. */
export const duration = (millis: number): string =>
  millis < 95 ? `${Math.round(millis)} ms` : `${(millis / 1000).toFixed(1)} s`
