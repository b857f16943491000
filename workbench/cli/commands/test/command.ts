import { Command } from "effect/cli"
import { parameters } from "../../command-flags/testParameters.ts"

/** The flags that `--help` shows without `--all`. */
export const mainFlags = "bin simulated strategy strict seed seeds nemesis node-count rate time-limit".split(" ")

export const test = Command.make("test", parameters).pipe(
  Command.withDescription(
    "Test your node (--bin) or a built-in one on a challenge. Maelstrom's flags override the official ones"
  ),
  Command.withExamples([
    {
      command: "glomers test --help --all",
      description: "List all other flags; workbench/docs/commands.md groups them"
    },
    { command: "glomers test all", description: "Run every challenge" },
    { command: "glomers test everything", description: "Also run Maelstrom's other workloads" },
    { command: "glomers test 3d --strategy tree --seeds 1..100", description: "Search for a seed that fails" },
    { command: "glomers test 3b --nemesis partition,loss --nemesis-interval 3", description: "Add faults" },
    {
      command: "glomers test 5b --bin ./kafka -- --verbose",
      description: "Test your program, and pass it an argument"
    },
    { command: "glomers test -w echo --bin ./echo", description: "Test a workload without a challenge" },
    {
      command: "glomers test 5b --transport nats://127.0.0.1:4222 --cluster demo",
      description: "Test a cluster that glomers cluster up has started"
    }
  ])
)
