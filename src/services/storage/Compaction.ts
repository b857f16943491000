/** Decides when a checkpoint should replace a journal, so the journal's size follows the state and not the history. */
import { Effect } from "effect"
import type { NodeLimits } from "../shared/NodeLimits.ts"
import type { StorageLog } from "./LogFile.ts"
import type { StorageError } from "./StorageError.ts"

/** The thresholds that the last checkpoint has set. */
export interface Compacted {
  /** A journal with more records is too long. */
  readonly maxLength: number
  /** The journal's `size` after the checkpoint. */
  readonly size: number
}

/**
 * Whether a journal has too many records or too many characters. Either way its size must have doubled, so checkpoints
 * write about as much as the records between them, however large the state is.
 */
export const isDue = (
  limits: NodeLimits,
  log: Pick<StorageLog<unknown>, "length" | "size">,
  last: Compacted
): boolean => {
  const excess = (log.size ?? 0) - 2 * last.size
  if (excess >= 0 && log.length > last.maxLength) {
    limits.reached("journalRecords")
    return true
  }
  return limits.isReached("journalCharacters", excess)
}

export const logFailure = ({ text }: StorageError): Effect.Effect<void> =>
  Effect.logWarning("Could not write a checkpoint", text)
