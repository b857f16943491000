import { Argument, Command } from "effect/cli"

export const parameters = {
  run: Argument.String("run").pipe(
    Argument.withDescription("The folder of a stored run (default: the last run)"),
    Argument.withDefault("store/latest")
  )
}

export const open = Command.make("open", parameters).pipe(
  Command.withDescription("Show a stored run's failures, messages and charts in a browser"),
  Command.withExamples([{ command: "glomers open", description: "Look at the last run" }])
)
