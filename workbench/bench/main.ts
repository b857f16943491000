/** `npm run bench -- <name>`: measurements as a report, not as a test. */
import "effect/schema/SchemaJITCompiler/enable"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { Command } from "effect/cli"
import { chaos } from "./chaos.ts"
import { checkers } from "./checkers.ts"
import { cluster } from "./cluster.ts"
import { fuzz } from "./fuzz.ts"
import { linearizability } from "./linearizability.ts"
import { node } from "./node.ts"
import { pinpoint } from "./pinpoint.ts"
import { planted } from "./planted.ts"
import { search } from "./search.ts"
import { shrink } from "./shrink.ts"
import { soak } from "./soak.ts"
import { sweep } from "./sweep.ts"
import { workbench } from "./workbench.ts"

Command.make("bench").pipe(
  Command.withDescription("Measure the built program"),
  Command.withSubcommands([
    node,
    cluster,
    chaos,
    workbench,
    checkers,
    linearizability,
    shrink,
    search,
    planted,
    pinpoint,
    soak,
    sweep,
    fuzz
  ]),
  Command.run({ version: "" }),
  Effect.provide(NodeServices.layer),
  NodeRuntime.runMain
)
