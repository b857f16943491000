import { Argument, Command, Flag } from "effect/cli"
import { testFlags } from "../../../plan/test-flags/TestFlags.ts"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"
import { programFlags } from "../../command-flags/ProgramFlags.ts"

export const parameters = {
  challenge: Argument.String("challenge").pipe(Argument.withDescription("The challenge's id, such as 3c")),
  programs: Argument.String("program").pipe(
    Argument.variadic({ min: 1 }),
    Argument.withDescription("The programs, such as submissions/*/node.wasm")
  ),
  simulated: programFlags.simulated,
  seeds: CommonFlags.seeds("The seeds with which every program is tested (default: 0..9)").pipe(
    Flag.withDefault({ first: 0, last: 9 })
  ),
  ...testFlags,
  out: CommonFlags.out("The folder for the reports of failed tests").pipe(Flag.withDefault("grades")),
  json: CommonFlags.json("program")
}

export const grade = Command.make("grade", parameters).pipe(
  Command.withDescription("Test many programs with the same seeds, such as the submissions of a course"),
  Command.withExamples([
    { command: "glomers grade 3c submissions/*/node.wasm", description: "Test each program with ten seeds" },
    { command: "glomers grade 3c submissions/*.mjs --simulated --seeds 700..719", description: "Choose the seeds" }
  ])
)
