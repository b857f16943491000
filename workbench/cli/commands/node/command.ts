/** `glomers node <challenge>`: runs one node, as Maelstrom starts it, or of a cluster on NATS. */
import { Effect, Layer, Option } from "effect"
import { Command } from "effect/cli"
import { withAborts } from "../../../../src/challenges/shared/AbortRate.ts"
import { Durability } from "../../../../src/services/storage/Storage.ts"
import * as ChallengeLookup from "../../../plan/ChallengeLookup.ts"
import { abortRateProblem } from "../../../plan/test-flags/TestFlags.ts"
import { cannotRun } from "../../../plan/CannotRun.ts"
import { remark } from "../../output/Output.ts"
import * as DataDirectory from "../../member/DataDirectory.ts"
import { parameters } from "../../command-flags/nodeParameters.ts"
import { runNode } from "./startNode.ts"

/** The command. It does not load the workbench. */
export const node = Command.make(
  "node",
  parameters,
  Effect.fn("glomers.node")(function* (input) {
    const { abortRate, challenge, dataDir, durability, node, strategy, transport } = input
    const problem = Option.isSome(abortRate) ? abortRateProblem(challenge) : undefined
    if (problem !== undefined) {
      return yield* cannotRun(problem)
    }
    const chosen = yield* ChallengeLookup.strategy(challenge, Option.getOrUndefined(strategy))
    const disk = ChallengeLookup.disk(challenge, chosen, {
      dataDir,
      durability,
      hasUsualFolder: Option.isSome(transport)
    })
    if (disk.problem !== undefined) {
      return yield* cannotRun(disk.problem)
    }
    const ofCluster = ["cluster", "node", "nodes", "replicas", "http"] as const
    const given = ofCluster.find((flag) => Option.isSome<unknown>(input[flag]))
    if (given !== undefined && Option.isNone(transport)) {
      return yield* cannotRun(`--${given} requires --transport`)
    }
    // The first free name may belong to a node whose data is on another machine.
    if (Option.isSome(transport) && Option.isSome(dataDir) && Option.isNone(node)) {
      return yield* cannotRun("--data-dir requires --node, such as --node n0: the data belongs to one node")
    }
    yield* remark(disk.remarks)
    const level = Layer.succeed(Durability, disk.level)
    const layer = Option.isSome(abortRate) ? withAborts(chosen.layer, abortRate.value) : chosen.layer
    if (Option.isNone(transport)) {
      const storage = Option.isSome(dataDir) ? DataDirectory.layer(dataDir.value) : Layer.empty
      return yield* Effect.provide(runNode(layer), [level, storage])
    }
    const { runMember } = yield* Effect.promise(() => import("./runMember.ts"))
    return yield* Effect.provide(runMember(layer, chosen, disk, transport.value, input), level)
  })
).pipe(
  Command.withDescription("Run one built-in node, on stdin and stdout or in a NATS cluster"),
  Command.withExamples([
    {
      command: "maelstrom test -w echo --bin dist/glomers.mjs --node-count 1 --time-limit 10 -- node 1",
      description: "Run challenge 1 under Maelstrom"
    },
    {
      command: "glomers node 5b --transport nats://host:4222 --cluster demo --nodes 3 --node n0",
      description: "Run one node of a cluster that spans several machines"
    },
    {
      command: "glomers node 5b --transport nats://host:4222 --cluster demo --http 8080",
      description: "Also serve HTTP, with a page at http://127.0.0.1:8080"
    }
  ])
)
