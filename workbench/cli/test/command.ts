import { Argument, Command, Flag } from "effect/cli"
import * as NatsFlags from "../flags/NatsFlags.ts"
import { nodeFlags } from "../../runner/NodeFlags.ts"
import * as CommonFlags from "../flags/CommonFlags.ts"
import { programFlags } from "../flags/ProgramFlags.ts"
import { abortRate, ignoredFlags, testCount, testFlags } from "../../runner/TestFlags.ts"

export const parameters = {
  // Variadic, since effect/cli adds the arguments after `--`.
  challenge: Argument.String("challenge").pipe(
    Argument.variadic(),
    Argument.withDescription(
      "The challenge's id, all, or everything; arguments after -- are passed to the program of --bin"
    )
  ),
  workload: CommonFlags.workload("The workload (default: that of the challenge)").pipe(Flag.optional),
  strategy: CommonFlags.strategy("Strategy of our own nodes"),
  ...programFlags,
  seed: CommonFlags.seed("Seed of all random choices (default: 0)").pipe(Flag.optional),
  seeds: CommonFlags.seeds("Run all seeds of a range, such as 1..100, on all cores").pipe(Flag.optional),
  search: Flag.Literals("search", ["random", "pct", "guided"]).pipe(
    Flag.withDescription(
      "How to search for failing runs: random draws latencies, pct the order of messages (default for --seeds), guided repeats faults that reached new states with small changes"
    ),
    Flag.optional
  ),
  testCount,
  ...nodeFlags,
  ...testFlags,
  abortRate,
  out: CommonFlags.out("The folder for the results").pipe(Flag.withDefault("store")),
  json: CommonFlags.json("a run"),
  otlp: CommonFlags.otlp,
  shrink: Flag.Boolean("shrink").pipe(
    Flag.withDescription(
      "Search for the smallest run that fails in the same way as an invalid one; --no-shrink turns this off"
    ),
    Flag.withDefault(true)
  ),
  watch: CommonFlags.toggle("watch", "Test the program of --bin again each time it changes"),
  logStderr: CommonFlags.toggle("log-stderr", "Print what nodes logged"),
  logNetSend: CommonFlags.toggle("log-net-send", "Print messages as they were sent"),
  logNetRecv: CommonFlags.toggle("log-net-recv", "Print messages as they were received"),
  transport: NatsFlags.transport.pipe(
    Flag.withDescription("Test a running cluster on this NATS server, such as nats://127.0.0.1:4222")
  ),
  cluster: NatsFlags.anyCluster.pipe(Flag.withDescription("Name of that cluster (default with --transport: glomers)")),
  login: NatsFlags.login,
  ...ignoredFlags
}

export const test = Command.make("test", parameters).pipe(
  Command.withDescription("Run challenges with their official flags and judge them; any flag of Maelstrom overrides"),
  Command.withExamples([
    { command: "glomers test all", description: "Run every challenge" },
    { command: "glomers test everything", description: "Also run Maelstrom's other workloads" },
    { command: "glomers test 3d --strategy tree --seeds 1..100", description: "Search for a seed that fails" },
    { command: "glomers test 3b --nemesis partition,loss --nemesis-interval 3", description: "Make it harder" },
    { command: "glomers test 5b --bin ./kafka -- --verbose", description: "Test a program of your own" },
    { command: "glomers test -w echo --bin ./echo", description: "Test a workload without a challenge" },
    {
      command: "glomers test 5b --transport nats://127.0.0.1:4222 --cluster demo",
      description: "Test a cluster that glomers cluster up has started"
    }
  ])
)
