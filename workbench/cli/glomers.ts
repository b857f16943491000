/**
 * The `glomers` program, except for the plain form of a node (see `main.ts`).
 *
 * Schemas are compiled on first use, here and in every worker thread.
 */
import "effect/schema/SchemaJITCompiler/enable"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Stdio } from "effect"
import { parentPort, workerData } from "node:worker_threads"
import * as CommandLine from "./CommandLine.ts"
import { runMain } from "./process/runMain.ts"

// A thread receives no signals, so a command that continues on one is interrupted by a message, see `ThreadPool.ts`.
if (workerData?.cleansUp === true) {
  parentPort?.once("message", () => process.emit("SIGINT"))
}

Stdio.Stdio.use(({ args }) => args).pipe(Effect.flatMap(CommandLine.run), Effect.provide(NodeServices.layer), runMain)
