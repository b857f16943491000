/** `npm run bench -- <name>`: measurements as a report, not as a test. */
import "effect/schema/SchemaJITCompiler/enable"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { Command } from "effect/cli"
import { chaos } from "./chaos.ts"
import { checkers } from "./checkers.ts"
import { client } from "./client.ts"
import { fuzz } from "./fuzz.ts"
import { node } from "./node.ts"
import { pinpoint } from "./pinpoint.ts"
import { planted } from "./planted.ts"
import { search } from "./search.ts"
import { service } from "./service.ts"
import { soak } from "./soak.ts"
import { workbench } from "./workbench.ts"

Command.make("bench").pipe(
  Command.withDescription("Measure the built program"),
  Command.withSubcommands([node, client, service, chaos, workbench, checkers, search, planted, pinpoint, soak, fuzz]),
  Command.run({ version: "" }),
  Effect.provide(NodeServices.layer),
  NodeRuntime.runMain
)
