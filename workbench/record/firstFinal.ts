import type { History, Operation } from "./History.ts"

/**
 * The entry that begins the final phase, if there is one. As in Maelstrom, the final polls of a log are not marked as
 * `final`. Its clients begin that phase by seeking to the beginning of the logs, which they never do earlier.
 */
export const firstFinal = (history: History): Operation | undefined =>
  history.find((entry) => entry.final === true || entry["seek-to-beginning"] === true)
