/** Runs a node as the main program of a Node.js process. Only this module needs the package `@effect/platform-node`. */
import type { Layer } from "effect"
import type { Node } from "../Node.ts"
import type { NodeLayer, Stores } from "./NodeProgram.ts"

/**
 * Runs a node on this process's stdin and stdout until its input ends, as Maelstrom and `glomers test --bin` expect it.
 * Logs go to stderr. `stores` are the node's storage services, by default those of Maelstrom.
 *
 * The program obeys `--durability` and `--data-dir`, as `glomers node` does, and leaves other arguments alone. With
 * `--data-dir data`, the node `n0` keeps its folds in the folder `data/n0`.
 *
 * ```ts
 * NodeRuntime.runMain(Echo.toLayer({ echo: ({ echo }) => Effect.succeed({ echo }) }))
 * ```
 */
export const runMain = <E>(behaviour: NodeLayer<E>, stores?: Layer.Layer<Stores, never, Node>): void => {
  // Loaded on demand, so that tests of nodes do not need the platform.
  void Promise.all([import("./NodeProcess.ts"), import("./DiskFlags.ts")]).then(([program, flags]) =>
    program.runMain(behaviour, stores, flags.layer(process.argv.slice(2)))
  )
}
