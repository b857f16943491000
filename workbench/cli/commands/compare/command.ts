import { Argument, Command, Flag } from "effect/cli"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"
import { severalProgramFlags } from "../../command-flags/ProgramFlags.ts"
import { testFlags } from "../../../plan/test-flags/TestFlags.ts"

export const parameters = {
  challenge: Argument.String("challenge").pipe(
    Argument.withDescription("A challenge's id, such as 3d, or a number, such as 3 for all of its parts")
  ),
  seed: CommonFlags.seed("Seed of all random choices (default: as for glomers test)").pipe(Flag.optional),
  ...severalProgramFlags,
  ...testFlags,
  json: CommonFlags.json("strategy"),
  out: CommonFlags.out("An SVG file for a chart of messages against latency").pipe(Flag.optional)
}

export const compare = Command.make("compare", parameters).pipe(
  Command.withDescription("Rank the strategies of a challenge by messages and latency"),
  Command.withExamples([
    { command: "glomers compare 3", description: "Compare all broadcast strategies with the flags of 3d" },
    { command: "glomers compare 3d --bin ./node.wasm", description: "Add your program to the ranking" },
    { command: "glomers compare 3 --out plane.svg", description: "Also draw a chart" },
    { command: "glomers compare 3c --nemesis-interval 2", description: "Compare under another load or other faults" }
  ])
)
