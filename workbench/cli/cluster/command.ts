/** `glomers cluster`: starts all nodes of a cluster on this machine, and deletes the data of a cluster. */
import { Console, Effect, Struct } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import * as Cluster from "../../nats/Cluster.ts"
import { http } from "../flags/CommonFlags.ts"
import * as NatsFlags from "../flags/NatsFlags.ts"
import { parameters as ofNode } from "../node/command.ts"

/** Arguments and flags of `glomers cluster up`. */
export const parameters = {
  ...Struct.pick(ofNode, ["challenge", "strategy", "dataDir", "durability"]),
  transport: NatsFlags.server,
  cluster: NatsFlags.cluster,
  nodes: NatsFlags.nodes,
  replicas: NatsFlags.replicas,
  http: http.pipe(
    Flag.withDescription("Also answer over HTTP: the first node at this port, the second at the next one, …")
  ),
  login: NatsFlags.login
}

export const up = Command.make("up", parameters).pipe(
  Command.withDescription("Start all nodes here, and print the commands that move them to other machines"),
  Command.withExamples([
    {
      command: "glomers cluster up 5b --nodes 3 --transport nats://127.0.0.1:4222",
      description: "Three nodes, which glomers call can ask"
    }
  ])
)

export const remove = Command.make(
  "remove",
  {
    cluster: Argument.String("cluster").pipe(
      Argument.withSchema(Cluster.ClusterName),
      Argument.withDescription("The name of the cluster")
    ),
    transport: NatsFlags.server,
    login: NatsFlags.login
  },
  Effect.fn("glomers.cluster.remove")(function* ({ cluster, transport, login }) {
    yield* NatsFlags.connected(transport, login)(Cluster.remove(cluster))
    yield* Console.log(`${cluster} is removed, with all that was in its stores`)
  })
).pipe(
  Command.withDescription("Delete a stopped cluster from the server: its record, and all data in its stores"),
  Command.withExamples([
    { command: "glomers cluster remove demo", description: "The next cluster of this name may run something else" }
  ])
)

/** Clusters on NATS, without its subcommands. */
export const cluster = Command.make("cluster").pipe(Command.withDescription("Clusters on NATS"))
