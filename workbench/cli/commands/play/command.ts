import { Command, Flag } from "effect/cli"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"
import { programFlags } from "../../command-flags/ProgramFlags.ts"
import { testFlags } from "../../../plan/test-flags/TestFlags.ts"

export const parameters = {
  args: CommonFlags.programArguments(),
  workload: CommonFlags.workload("The workload, which determines the requests that you can type"),
  bin: Flag.String("bin").pipe(
    Flag.withDescription("Your program. WebAssembly runs in simulated time, anything else as one process per node")
  ),
  simulated: programFlags.simulated,
  nodeCount: testFlags.nodeCount,
  latency: testFlags.latency,
  topology: testFlags.topology
}

export const play = Command.make("play", parameters).pipe(
  Command.withDescription("Send requests to your nodes, and partition, crash and pause them by hand"),
  Command.withExamples([
    { command: "glomers play -w broadcast --bin ./node", description: "Start three nodes; type help for the commands" },
    {
      command: 'echo "n0 broadcast 7; wait 1; n1 read" | glomers play -w broadcast --bin ./node',
      description: "Read the commands from a pipe"
    }
  ])
)
