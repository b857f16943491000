/**
 * The `glomers` program, except for the plain form of a node (see `main.ts`).
 *
 * Schemas are compiled on first use, here and in every worker thread.
 */
import "effect/schema/SchemaJITCompiler/enable"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Stdio } from "effect"
import * as CommandLine from "./CommandLine.ts"
import { runMain } from "./process/runMain.ts"

Stdio.Stdio.use(({ args }) => args).pipe(Effect.flatMap(CommandLine.run), Effect.provide(NodeServices.layer), runMain)
