import { Argument, Command, Flag } from "effect/cli"
import * as NatsFlags from "../flags/NatsFlags.ts"
import * as CommonFlags from "../flags/CommonFlags.ts"

export const parameters = {
  run: Argument.String("run").pipe(Argument.withDescription("The folder of a stored run, or its results.json")),
  out: CommonFlags.out("The folder for the results").pipe(Flag.withDefault("store")),
  json: CommonFlags.json(),
  // Where the run was one of a cluster.
  login: NatsFlags.login
}

export const replay = Command.make("replay", parameters).pipe(
  Command.withDescription(
    "Run a stored run again, with the nodes, the options and the seed that its results.json names"
  ),
  Command.withExamples([
    { command: "glomers replay store/latest", description: "Run the last run again" },
    { command: "glomers replay results.json --json", description: "Run a result that you were sent" }
  ])
)
