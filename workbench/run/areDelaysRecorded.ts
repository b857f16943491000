import { Duration } from "effect"
import { isOfMessage } from "../world/faults/Intervention.ts"
import type { TestOptions } from "./TestOptions.ts"

/**
 * Whether a reply can only be late because of the node, or of the faults in the history. If the order of messages is
 * chosen, or messages and nodes are slow, a reply can take seconds.
 */
export const areDelaysRecorded = (options: TestOptions): boolean =>
  options.changePoints === undefined &&
  options.interventions?.some(isOfMessage) !== true &&
  options.schedule === undefined &&
  options.faults.loss === 0 &&
  Duration.isLessThanOrEqualTo(Duration.sum(options.latency, options.jitter.mean), shortDelay)

/** Clients wait at least a hundred times as long for a reply. */
export const shortDelay = Duration.millis(10)
