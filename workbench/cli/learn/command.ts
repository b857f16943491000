import { Command } from "effect/cli"

export const learn = Command.make("learn").pipe(
  Command.withDescription("Write nodes in your browser, and see what happens on the cluster; needs no network"),
  Command.withExamples([{ command: "glomers learn", description: "Begin with the first challenge" }])
)
