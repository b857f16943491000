/** Runs a node as the main program of a Node.js process. Only this module needs the package `@effect/platform-node`. */
import type { Layer } from "effect"
import type { Node } from "../services/Node.ts"
import type { NodeLayer, Stores } from "../services/node/NodeProgram.ts"

/**
 * Runs a node on this process's stdin and stdout until its input ends, as Maelstrom and `glomers test --bin` expect it.
 * Logs go to stderr. `stores` are the node's storage services, by default those of Maelstrom.
 *
 * ```ts
 * NodeRuntime.runMain(Echo.toLayer({ echo: ({ echo }) => Effect.succeed({ echo }) }))
 * ```
 */
export const runMain = <E>(behaviour: NodeLayer<E>, stores?: Layer.Layer<Stores, never, Node>): void => {
  // Loaded on demand, so that tests of nodes do not need the platform.
  void import("../services/node/NodeProcess.ts").then((program) => program.runMain(behaviour, stores))
}
