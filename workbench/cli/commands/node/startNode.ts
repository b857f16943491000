/**
 * Starts a node on stdin and stdout with as little code as possible. `rolldown.config.ts` builds it as a separate
 * program: chunks that it shared with other commands would also have code that only those need.
 */
import { Effect } from "effect"
import { loadLayer } from "../../../../src/challenges/load.ts"
import * as NodeProcess from "../../../../src/services/node/NodeProcess.ts"
import type { NodeLayer } from "../../../../src/services/node/NodeProgram.ts"
import { cannotRun } from "../../../plan/CannotRun.ts"
import { runMain } from "../../process/runMain.ts"

/** Runs the node of a strategy as the main program. Returns whether there is such a strategy. */
export const startNode = async (node: {
  readonly challenge: string
  readonly strategy: string | undefined
}): Promise<boolean> => {
  const layer = await loadLayer(node.challenge, node.strategy)
  if (layer === undefined) {
    return false
  }
  runMain(runNode(layer))
  return true
}

/** Runs a strategy's node until its stdin ends. Fails with `CannotRun` if its storage does. */
export const runNode = (layer: NodeLayer) =>
  NodeProcess.onStdio(layer).pipe(Effect.catchTag("StorageError", ({ text }) => Effect.fail(cannotRun(text))))
