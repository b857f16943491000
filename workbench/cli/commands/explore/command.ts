import { Argument, Command, Flag } from "effect/cli"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"
import { programFlags } from "../../command-flags/ProgramFlags.ts"

/** A number with a default. The number of orders grows faster than exponentially with each of these. */
const count = (name: string, [min, max]: readonly [number, number], usual: number, what: string) =>
  CommonFlags.whole(name, { min, max }).pipe(
    Flag.withDescription(`${what} (default: ${usual})`),
    Flag.withDefault(usual)
  )

export const parameters = {
  challenge: Argument.String("challenge").pipe(Argument.withDescription("The challenge's id")),
  args: CommonFlags.programArguments("Arguments after -- are passed to the program of --bin"),
  strategy: CommonFlags.strategy("Strategy of our own nodes"),
  nodes: CommonFlags.whole("nodes", { min: 1, max: 10 }).pipe(
    Flag.withDescription("Number of nodes (default: 2, or 1 if the challenge has one)"),
    Flag.optional
  ),
  operations: count("operations", [1, 100], 3, "Number of client operations"),
  gap: CommonFlags.whole("gap", { min: 1, max: 10_000 }).pipe(
    Flag.withDescription(
      "Milliseconds between operations (default: 1; also 10, 100, 300 and 1000 if nodes send messages from timers)"
    ),
    Flag.optional
  ),
  bin: programFlags.bin.pipe(
    Flag.withDescription("A program to explore instead, in WebAssembly, JavaScript, TypeScript or Ruby")
  ),
  simulated: CommonFlags.toggle("simulated", "Has no effect, since explore always runs programs in simulated time"),
  drops: count("drops", [0, 100], 0, "Maximum number of lost messages in a run"),
  crashes: count("crashes", [0, 100], 0, "Maximum number of crashes with a restart in a run"),
  waits: CommonFlags.whole("waits", { min: 0, max: 100 }).pipe(
    Flag.withDescription(
      "Maximum number of times that an operation or timer may happen before messages in flight " +
        "(default: 0, then 1, and so on)"
    ),
    Flag.optional
  ),
  atMost: count("at-most", [1, 1_000_000], 60, "Seconds of CPU time after which the search is cut off"),
  seed: CommonFlags.seed("Seed of the operations and of the nodes' random choices").pipe(Flag.withDefault(0)),
  out: CommonFlags.out("The folder for a run in which something is wrong").pipe(Flag.withDefault("store"))
}

export const explore = Command.make("explore", parameters).pipe(
  Command.withDescription("Run a few operations in every order in which the network may deliver their messages"),
  Command.withExamples([
    { command: "glomers explore 3b", description: "Two nodes, three operations, all orders" },
    { command: "glomers explore 3b --strategy flood --drops 1", description: "Find the message that must not be lost" }
  ])
)
