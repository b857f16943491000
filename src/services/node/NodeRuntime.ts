/** Runs a node as the main program of a Node.js process. Only that needs the package `@effect/platform-node`. */
import type { Layer } from "effect"
import type { Node } from "../Node.ts"
import { launch } from "./launch.ts"
import type { NodeLayer, Stores } from "./NodeProgram.ts"

/**
 * Runs a node on this process's stdin and stdout until its input ends, as Maelstrom and `glomers test --bin` expect it.
 * Logs go to stderr. `stores` are the node's storage services, by default those of Maelstrom.
 *
 * The program obeys `--durability` and `--data-dir`, as `glomers node` does, and leaves other arguments alone. With
 * `--data-dir data`, the node `n0` keeps its folds in the folder `data/n0`. Under `glomers bridge`, it has a folder by
 * default.
 *
 * ```ts
 * NodeRuntime.runMain(Echo.toLayer({ echo: ({ echo }) => Effect.succeed({ echo }) }))
 * ```
 */
export const runMain = <E>(behaviour: NodeLayer<E>, stores?: Layer.Layer<Stores, never, Node>): void =>
  launch(behaviour, { stores })
