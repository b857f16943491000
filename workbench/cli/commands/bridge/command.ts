import { Struct } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import { parameters as ofNode } from "../../command-flags/nodeParameters.ts"

export const parameters = {
  // Variadic, since effect/cli adds the arguments after `--`.
  challenge: Argument.String("challenge").pipe(
    Argument.variadic(),
    Argument.withDescription(
      "The challenge that the program solves, if any; arguments after -- are passed to the program"
    )
  ),
  bin: Flag.String("bin").pipe(Flag.withDescription("The program, which speaks Maelstrom's protocol")),
  transport: NatsFlags.server,
  cluster: NatsFlags.cluster,
  ...Struct.pick(ofNode, ["node", "nodes", "replicas", "http", "login"])
}

export const bridge = Command.make("bridge", parameters).pipe(
  Command.withDescription("Run a Maelstrom program as a node of a NATS cluster"),
  Command.withExamples([
    {
      command: "glomers bridge 3b --bin ./node --cluster mine --nodes 3",
      description: "Run one of three nodes; glomers services provides their stores"
    },
    {
      command: "glomers bridge --bin ./main.ts --cluster locks --nodes 3 --node n0 --http 8080 -- --data-dir data",
      description: "Serve a node with calls of its own over HTTP, and pass arguments to its program"
    }
  ])
)
