/** The arguments and flags of `glomers test`. `shrink` and `sweep` share most of them. */
import { Argument, Flag } from "effect/cli"
import * as NatsFlags from "./NatsFlags.ts"
import { nodeFlags } from "../../plan/test-flags/NodeFlags.ts"
import * as CommonFlags from "./CommonFlags.ts"
import { programFlags } from "./ProgramFlags.ts"
import { abortRate, ignoredFlags, testCount, testFlags } from "../../plan/test-flags/TestFlags.ts"

export const parameters = {
  // Variadic, since effect/cli adds the arguments after `--`.
  challenge: Argument.String("challenge").pipe(
    Argument.variadic(),
    Argument.withDescription(
      "The challenge's id, all, or everything; arguments after -- are passed to the program of --bin"
    )
  ),
  workload: CommonFlags.workload("The workload (default: that of the challenge)").pipe(Flag.optional),
  strategy: CommonFlags.strategy("Built-in solution to test"),
  ...programFlags,
  seed: CommonFlags.seed(
    "Seed of all random choices (default: 0, or with partitions the first seed that separates nodes at once)"
  ).pipe(Flag.optional),
  seeds: CommonFlags.seeds("Run all seeds of a range, such as 1..100, on all cores").pipe(Flag.optional),
  search: Flag.Literals("search", ["random", "pct", "guided"]).pipe(
    Flag.withDescription(
      "What each seed varies: latencies (random), the order of messages (pct, default with --seeds), or faults, guided by coverage (guided)"
    ),
    Flag.optional
  ),
  testCount,
  ...nodeFlags,
  ...testFlags,
  abortRate,
  out: CommonFlags.out("The folder for the results").pipe(Flag.withDefault("store")),
  json: CommonFlags.json("run"),
  otlp: CommonFlags.otlp,
  shrink: Flag.Boolean("shrink").pipe(
    Flag.withDescription("Shrink an invalid run to the fewest steps; --no-shrink turns this off"),
    Flag.withDefault(true)
  ),
  watch: CommonFlags.toggle("watch", "Repeat the test whenever the program of --bin changes"),
  logStderr: CommonFlags.toggle("log-stderr", "Print the logs of nodes"),
  logNetSend: CommonFlags.toggle("log-net-send", "Print messages as they were sent"),
  logNetRecv: CommonFlags.toggle("log-net-recv", "Print messages as they were received"),
  transport: NatsFlags.transport.pipe(
    Flag.withDescription("Test a running cluster on this NATS server, such as nats://127.0.0.1:4222")
  ),
  cluster: NatsFlags.anyCluster.pipe(Flag.withDescription("Name of that cluster (default with --transport: glomers)")),
  login: NatsFlags.login,
  ...ignoredFlags
}
