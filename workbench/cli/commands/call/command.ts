import { Argument, Command } from "effect/cli"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"

export const parameters = {
  node: Argument.String("node").pipe(
    Argument.withSchema(NodeId),
    Argument.withDescription("A node or a service of the cluster, such as n0 or lin-kv")
  ),
  type: Argument.String("type").pipe(Argument.withDescription("The type of the request, such as send")),
  request: Argument.String("request").pipe(
    Argument.withDescription('The fields of the request as JSON, such as \'{"key":"k","msg":1}\''),
    Argument.withDefault("{}")
  ),
  transport: NatsFlags.server,
  cluster: NatsFlags.cluster,
  login: NatsFlags.login
}

export const call = Command.make("call", parameters).pipe(
  Command.withDescription("Send a request to a node of a NATS cluster, and print the reply"),
  Command.withExamples([
    { command: `glomers call n0 send '{"key":"k","msg":1}' --cluster demo`, description: "Append to a log of 5b" }
  ])
)
