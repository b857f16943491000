/** `glomers thread`: the program of the worker threads in `ThreadPool.ts`. */
import { Command } from "effect/cli"

export const thread = Command.make("thread").pipe(
  Command.withDescription("Run tests for the thread that started this one"),
  Command.unlisted
)
