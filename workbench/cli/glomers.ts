/**
 * The `glomers` program, except for the plain form of a node (see `main.ts`).
 *
 * Schemas are compiled on first use, here and in every worker thread.
 */
import "effect/schema/SchemaJITCompiler/enable"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Stdio } from "effect"
import { isMainThread } from "node:worker_threads"
import { isNode } from "../plan/test-flags/Arguments.ts"
import * as CommandLine from "./CommandLine.ts"
import * as Heap from "./process/Heap.ts"
import { runMain } from "./process/runMain.ts"

Stdio.Stdio.use(({ args }) => args).pipe(
  // A node bounds its memory by its own limits, and must not pause for a debugger to attach.
  Effect.flatMap((args) =>
    isMainThread && !isNode(args) ? Heap.guarded(CommandLine.run(args)) : CommandLine.run(args)
  ),
  Effect.provide(NodeServices.layer),
  runMain
)
