import { Argument, Command, Flag } from "effect/cli"
import * as CommonFlags from "../flags/CommonFlags.ts"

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
  strategy: CommonFlags.strategy("How our nodes solve it"),
  out: CommonFlags.out("The folder to run Maelstrom in, where it makes its store").pipe(Flag.withDefault(".")),
  json: CommonFlags.json("a run"),
  verbose: CommonFlags.toggle("verbose", "Print what Maelstrom prints, on stderr")
}

export const maelstrom = Command.make("maelstrom", parameters).pipe(
  Command.withDescription(
    "Run challenges under the real Maelstrom, which is `maelstrom` on the PATH or what $MAELSTROM names"
  ),
  Command.withExamples([
    { command: "glomers maelstrom all", description: "Run every challenge with its official flags" },
    { command: "glomers maelstrom 3d --strategy tree --verbose", description: "Follow all that Maelstrom prints" },
    { command: "glomers maelstrom 4 --time-limit 60 --log-stderr", description: "Give Maelstrom flags of its own" }
  ])
)
