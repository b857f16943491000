import { Argument, Command, Flag } from "effect/cli"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"

export const parameters = {
  run: Argument.String("run").pipe(Argument.withDescription("The folder of a stored run that is not valid")),
  atMost: CommonFlags.whole("at-most", { min: 1, max: 1_000_000 }).pipe(
    Flag.withDescription("Seconds of CPU time after which the search is cut off (default: 300)"),
    Flag.withDefault(300)
  ),
  json: CommonFlags.json()
}

export const pinpoint = Command.make("pinpoint", parameters).pipe(
  Command.withDescription("Find the moment after which a stored run was bound to fail"),
  Command.withExamples([{ command: "glomers pinpoint store/latest", description: "Find it in the last run" }])
)
