import { Argument, Command, Flag } from "effect/cli"
import { challenges } from "../../../src/challenges/registry.ts"
import { languageNames } from "./Language.ts"

export const parameters = {
  challenge: Argument.ChoiceWithValue(
    "challenge",
    challenges.map((challenge) => [challenge.id, challenge] as const)
  ).pipe(Argument.withDescription("The challenge that the node is to solve, such as 3b")),
  folder: Argument.String("folder").pipe(
    Argument.withDescription("The folder to write it to, which is created if needed (default: the current one)"),
    Argument.withDefault(".")
  ),
  lang: Flag.Literals("lang", languageNames).pipe(Flag.withDescription("The language of the node"))
}

export const init = Command.make("init", parameters).pipe(
  Command.withDescription("Write a node to begin with, in a language of your own"),
  Command.withExamples([
    { command: "glomers init 3b --lang python", description: "Write it here" },
    { command: "glomers init 5a my-log --lang go", description: "Write it into a folder of its own" }
  ])
)
