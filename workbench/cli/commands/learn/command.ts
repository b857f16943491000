import { Command } from "effect/cli"

export const learn = Command.make("learn").pipe(
  Command.withDescription("Write and watch nodes in your browser; works offline"),
  Command.withExamples([{ command: "glomers learn", description: "Begin with the first challenge" }])
)
