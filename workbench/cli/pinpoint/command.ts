import { Argument, Command } from "effect/cli"
import * as CommonFlags from "../flags/CommonFlags.ts"

export const parameters = {
  run: Argument.String("run").pipe(Argument.withDescription("The folder of a stored run that is not valid")),
  json: CommonFlags.json()
}

export const pinpoint = Command.make("pinpoint", parameters).pipe(
  Command.withDescription(
    "Find the moment at which a stored run went wrong: from then on, it fails whatever chance decides"
  ),
  Command.withExamples([{ command: "glomers pinpoint store/latest", description: "Find it in the last run" }])
)
