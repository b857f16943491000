import { Struct } from "effect"
import { Argument, Command } from "effect/cli"
import { parameters as ofTest } from "../../command-flags/testParameters.ts"

export const parameters = {
  ...Struct.omit(ofTest, ["shrink", "watch"]),
  challenge: Argument.String("run").pipe(
    Argument.variadic(),
    Argument.withDescription(
      "The folder of a stored run, or its results.json; or a challenge, with any flag of glomers test"
    )
  )
}

export const shrink = Command.make("shrink", parameters).pipe(
  Command.withDescription("Find the smallest run that fails in the same way"),
  Command.withExamples([
    { command: "glomers shrink store/latest", description: "Shrink the last run" },
    {
      command: "glomers shrink 3b --strategy flood --loss 0.1 --seeds 1..100",
      description: "Find a failing seed, and shrink its run"
    }
  ])
)
