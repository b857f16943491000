/** Starts a node as the main program of a process, with the disk that its arguments and its bridge ask for. */
import type { Layer } from "effect"
import type { Node } from "../Node.ts"
import type { Subject } from "../storage/DiskChoice.ts"
import type { NodeLayer, Stores } from "./NodeProgram.ts"

/** Runs a node as `NodeRuntime.runMain` does. With a `strategy`, a level that it does not implement has no effect. */
export const launch = <E>(behaviour: NodeLayer<E>, { stores, strategy }: Options): void => {
  // Loaded on demand, so that tests of nodes do not need the platform.
  void Promise.all([import("./NodeProcess.ts"), import("./DiskFlags.ts")]).then(([program, flags]) => {
    const usualDirectory = process.env[flags.usualDirectoryVariable] || undefined
    program.runMain(behaviour, stores, flags.layer(process.argv.slice(2), { strategy, usualDirectory }))
  })
}

export interface Options {
  readonly stores?: Layer.Layer<Stores, never, Node> | undefined
  readonly strategy?: Subject
}
