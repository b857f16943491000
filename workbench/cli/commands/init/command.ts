import { Argument, Command, Flag } from "effect/cli"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"
import { languageNames } from "../../templates/Language.ts"

export const parameters = {
  challenge: CommonFlags.challenge("The challenge to solve, such as 3b"),
  folder: Argument.String("folder").pipe(
    Argument.withDescription("The node's folder, created if needed (default: the current one)"),
    Argument.withDefault(".")
  ),
  lang: Flag.Literals("lang", languageNames).pipe(Flag.withDescription("The language of the node"))
}

export const init = Command.make("init", parameters).pipe(
  Command.withDescription("Create a node from a template, in the language of your choice"),
  Command.withExamples([
    { command: "glomers init 3b --lang python", description: "Create it in the current folder" },
    { command: "glomers init 5a my-log --lang go", description: "Create it in the folder my-log" }
  ])
)
