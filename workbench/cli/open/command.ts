import { Argument, Command } from "effect/cli"

export const parameters = {
  run: Argument.String("run").pipe(
    Argument.withDescription("The folder of a stored run; the last run if left out"),
    Argument.withDefault("store/latest")
  )
}

export const open = Command.make("open", parameters).pipe(
  Command.withDescription("Show a stored run in a browser: what went wrong, every message, and figures over time"),
  Command.withExamples([{ command: "glomers open", description: "Look at the last run" }])
)
