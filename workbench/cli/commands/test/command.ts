import { Command } from "effect/cli"
import { parameters } from "../../command-flags/testParameters.ts"

/** All flags, by their groups in `--help`. It shows the `others` only with `--all`. */
export const flagGroups = [
  {
    title: "nodes",
    main: "bin simulated watch strategy node-count",
    others: "node nodes nodes-file topology durability abort-rate"
  },
  {
    title: "the load",
    main: "rate time-limit",
    others: "workload concurrency operations key-count max-txn-length max-writes-per-key recovery"
  },
  {
    title: "the network and faults",
    main: "latency nemesis interventions kv",
    others:
      "nemesis-interval nemesis-targets clock-skew latency-dist network loss duplicate reorder " +
      "jitter jitter-dist jitter-share"
  },
  {
    title: "finding bugs",
    main: "strict seed seeds",
    others: "search test-count fibers shrink availability consistency-models"
  },
  { title: "the output", main: "", others: "out json otlp log-stderr log-net-send log-net-recv" },
  {
    title: "a cluster on NATS",
    main: "",
    others: "transport cluster nats-user nats-password nats-token nats-creds nats-ca nats-cert nats-key"
  }
]

export const test = Command.make("test", parameters).pipe(
  Command.withDescription(
    "Test your node (--bin) or a built-in one on a challenge. Maelstrom's flags override the official ones"
  ),
  Command.withExamples([
    { command: "glomers test --help --all", description: "List all flags" },
    { command: "glomers test all", description: "Run every challenge" },
    { command: "glomers test everything", description: "Also run Maelstrom's other workloads" },
    { command: "glomers test 3c --strict --seeds 1..20", description: "Search for a seed that fails" },
    { command: "glomers test 3b --nemesis partition,loss --nemesis-interval 3", description: "Add faults" },
    {
      command: "glomers test 5b --bin ./kafka -- --verbose",
      description: "Test your program, and pass it an argument"
    },
    { command: "glomers test -w echo --bin ./echo", description: "Test a workload without a challenge" }
  ])
)
