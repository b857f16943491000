import { Argument, Command, Flag } from "effect/cli"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"

export const parameters = {
  run: Argument.String("run").pipe(Argument.withDescription("The folder of a stored run, or its results.json")),
  out: CommonFlags.out("The folder for the results").pipe(Flag.withDefault("store")),
  json: CommonFlags.json(),
  // Used if the run tested a cluster.
  login: NatsFlags.login
}

export const replay = Command.make("replay", parameters).pipe(
  Command.withDescription("Repeat a stored run with the same nodes, options and seed"),
  Command.withExamples([
    { command: "glomers replay store/latest", description: "Repeat the last run" },
    { command: "glomers replay results.json --json", description: "Repeat a run from its results.json alone" }
  ])
)
