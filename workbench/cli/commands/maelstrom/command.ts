import { Argument, Command, Flag } from "effect/cli"
import { durabilityOfNodes } from "../../../plan/test-flags/TestFlags.ts"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"

export const parameters = {
  challenge: Argument.String("challenge").pipe(
    Argument.optional,
    Argument.withDescription("The challenge's id, all, or everything")
  ),
  // Everything that is not one of our flags, see `passThrough` in Arguments.ts.
  flags: Argument.String("flags").pipe(
    Argument.variadic(),
    Argument.withDescription("Flags of Maelstrom, which override the official ones")
  ),
  strategy: CommonFlags.strategy("Built-in solution to run"),
  durability: durabilityOfNodes("synced with --data-dir, or else memory"),
  dataDir: CommonFlags.path("data-dir", "a path").pipe(
    Flag.withDescription("Folder for the nodes' data, with a new subfolder per run; implies --durability synced"),
    Flag.optional
  ),
  out: CommonFlags.out("The folder in which Maelstrom runs and creates its store").pipe(Flag.withDefault(".")),
  json: CommonFlags.json("run"),
  verbose: CommonFlags.toggle("verbose", "Print Maelstrom's output on stderr")
}

export const maelstrom = Command.make("maelstrom", parameters).pipe(
  Command.withDescription("Run the built-in nodes under the real Maelstrom, from the PATH or $MAELSTROM"),
  Command.withExamples([
    { command: "glomers maelstrom all", description: "Run every challenge with its official flags" },
    { command: "glomers maelstrom 3d --strategy tree --verbose", description: "Show Maelstrom's output" },
    { command: "glomers maelstrom 4 --time-limit 60 --log-stderr", description: "Pass flags on to Maelstrom" }
  ])
)
