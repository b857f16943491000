import { Struct } from "effect"
import { Command, Flag } from "effect/cli"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import { parameters as ofNode } from "../../command-flags/nodeParameters.ts"

export const parameters = {
  challenge: CommonFlags.challenge("The challenge that the program solves"),
  args: CommonFlags.programArguments(),
  bin: Flag.String("bin").pipe(Flag.withDescription("The program, which speaks Maelstrom's protocol")),
  transport: NatsFlags.server,
  cluster: NatsFlags.cluster,
  ...Struct.pick(ofNode, ["node", "nodes", "replicas", "login"])
}

export const bridge = Command.make("bridge", parameters).pipe(
  Command.withDescription("Run a Maelstrom program as a node of a NATS cluster"),
  Command.withExamples([
    {
      command: "glomers bridge 3b --bin ./node --cluster mine --nodes 3",
      description: "Run one of three nodes; glomers services provides their stores"
    }
  ])
)
