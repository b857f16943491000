import { Argument, Command, Flag } from "effect/cli"
import * as CommonFlags from "../flags/CommonFlags.ts"
import { severalProgramFlags } from "../flags/ProgramFlags.ts"
import { testFlags } from "../../runner/TestFlags.ts"

export const parameters = {
  challenge: Argument.String("challenge").pipe(
    Argument.withDescription("A challenge's id, such as 3d, or a number, such as 3 for all of its parts")
  ),
  seed: CommonFlags.seed("Seed of all random choices").pipe(Flag.withDefault(0)),
  ...severalProgramFlags,
  ...testFlags,
  json: CommonFlags.json("a strategy"),
  out: CommonFlags.out("An SVG file to draw messages against latency into").pipe(Flag.optional)
}

export const compare = Command.make("compare", parameters).pipe(
  Command.withDescription("Run all strategies of a challenge at one setting and rank them by messages and latency"),
  Command.withExamples([
    { command: "glomers compare 3", description: "Compare all ways to broadcast at the setting of 3d" },
    { command: "glomers compare 3d --bin ./node.wasm", description: "See where a program of your own stands" },
    { command: "glomers compare 3 --out plane.svg", description: "Draw them as well" },
    { command: "glomers compare 3c --nemesis-interval 2", description: "Compare under another load or other faults" }
  ])
)
