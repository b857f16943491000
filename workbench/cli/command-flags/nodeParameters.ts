/** The arguments and flags of `glomers node`. `bridge` and `cluster up` share some of them. */
import { Flag } from "effect/cli"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { abortRate, durabilityOfNodes } from "../../plan/test-flags/TestFlags.ts"
import * as CommonFlags from "./CommonFlags.ts"
import * as NatsFlags from "./NatsFlags.ts"

export const parameters = {
  challenge: CommonFlags.challenge("The challenge that this node solves"),
  strategy: CommonFlags.strategy("Built-in solution to run"),
  abortRate,
  durability: durabilityOfNodes("synced on NATS or with --data-dir, or else memory"),
  dataDir: Flag.String("data-dir").pipe(
    Flag.withDescription(
      "Folder for stored data, with a subfolder per node (default on NATS: in ~/.local/state/glomers)"
    ),
    Flag.optional
  ),
  transport: NatsFlags.transport,
  cluster: NatsFlags.anyCluster,
  node: Flag.String("node").pipe(
    Flag.withSchema(NodeId),
    Flag.withDescription("Name of this node in the cluster, such as n0 (default: the first free name)"),
    Flag.optional
  ),
  nodes: Flag.optional(NatsFlags.nodes),
  replicas: NatsFlags.replicas,
  http: CommonFlags.http,
  login: NatsFlags.login
}
