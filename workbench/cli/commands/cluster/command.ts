/** `glomers cluster`: starts all nodes of a cluster on this machine, and deletes the data of a cluster. */
import { Console, Effect, Option, Struct } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import * as NatsCluster from "../../../nats/NatsCluster.ts"
import { http } from "../../command-flags/CommonFlags.ts"
import * as DefaultDataDirectory from "../../member/DefaultDataDirectory.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import { parameters as ofNode } from "../../command-flags/nodeParameters.ts"

/** Arguments and flags of `glomers cluster up`. */
export const parameters = {
  ...Struct.pick(ofNode, ["challenge", "strategy", "dataDir", "durability"]),
  transport: NatsFlags.server,
  cluster: NatsFlags.cluster,
  nodes: NatsFlags.nodes,
  replicas: NatsFlags.replicas,
  http: http.pipe(Flag.withDescription("Also serve HTTP, on consecutive ports that start at this one")),
  login: NatsFlags.login
}

export const up = Command.make("up", parameters).pipe(
  Command.withDescription("Start all nodes on this machine, and print the commands that move them elsewhere"),
  Command.withExamples([
    {
      command: "glomers cluster up 5b --nodes 3 --transport nats://127.0.0.1:4222",
      description: "Start three nodes; send them requests with glomers call"
    }
  ])
)

export const remove = Command.make(
  "remove",
  {
    cluster: Argument.String("cluster").pipe(
      Argument.withSchema(NatsCluster.ClusterName),
      Argument.withDescription("The name of the cluster")
    ),
    transport: NatsFlags.server,
    login: NatsFlags.login
  },
  Effect.fn("glomers.cluster.remove")(function* ({ cluster, transport, login }) {
    const lockFolders = (id: string) => DefaultDataDirectory.lockAll(DefaultDataDirectory.pathOf(cluster, id))
    const id = yield* NatsFlags.connected(transport, login)(NatsCluster.remove(cluster, lockFolders))
    yield* Console.log(`${cluster} is removed, with all that was in its stores`)
    const directory = Option.isSome(id) ? DefaultDataDirectory.pathOf(cluster, id.value) : undefined
    if (directory !== undefined && (yield* DefaultDataDirectory.remove(directory))) {
      yield* Console.log(`${directory} is removed, with the data of its nodes on this machine`)
    }
  }, Effect.scoped)
).pipe(
  Command.withDescription("Delete a stopped cluster: its stores, and its default folder on this machine"),
  Command.withExamples([
    { command: "glomers cluster remove demo", description: "Free the name demo for another challenge" }
  ])
)

/** Clusters on NATS, without its subcommands. */
export const cluster = Command.make("cluster").pipe(Command.withDescription("Start or remove a NATS cluster"))
