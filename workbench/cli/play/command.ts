import { Argument, Command, Flag } from "effect/cli"
import * as CommonFlags from "../flags/CommonFlags.ts"
import { programFlags } from "../flags/ProgramFlags.ts"
import { testFlags } from "../../runner/TestFlags.ts"

export const parameters = {
  args: Argument.String("args").pipe(
    Argument.variadic(),
    Argument.withDescription("Arguments after -- are passed to the program")
  ),
  workload: CommonFlags.workload("The workload, which determines the requests that you can type"),
  bin: Flag.String("bin").pipe(
    Flag.withDescription("The program: WebAssembly in simulated time, any other as one process a node")
  ),
  simulated: programFlags.simulated,
  nodeCount: testFlags.nodeCount,
  latency: testFlags.latency,
  topology: testFlags.topology
}

export const play = Command.make("play", parameters).pipe(
  Command.withDescription(
    "Start nodes that run a program, send them requests, and partition, crash and pause them by hand"
  ),
  Command.withExamples([
    { command: "glomers play -w broadcast --bin ./node", description: "Three nodes; help shows what to type" },
    {
      command: 'echo "n0 broadcast 7; wait 1; n1 read" | glomers play -w broadcast --bin ./node',
      description: "The same without a keyboard"
    }
  ])
)
