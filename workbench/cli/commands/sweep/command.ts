import { Struct } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"
import * as CommonFlags from "../../command-flags/CommonFlags.ts"
import { parameters as ofTest } from "../../command-flags/testParameters.ts"

export const parameters = {
  ...Struct.omit(ofTest, ["cluster", "logNetRecv", "logNetSend", "logStderr", "otlp", "seed", "testCount", "watch"]),
  challenge: ofTest.challenge.pipe(Argument.withDescription("The challenge's id, all, or everything")),
  seeds: CommonFlags.seeds("The seeds to run, such as 1..1000000"),
  transport: NatsFlags.transport.pipe(
    Flag.withDescription("Run the seeds on the workers of this NATS server instead of this machine: see glomers worker")
  ),
  login: NatsFlags.login,
  cores: CommonFlags.cores,
  resume: CommonFlags.toggle("resume", "Continue an interrupted sweep; needs the same command line and build"),
  json: CommonFlags.json("challenge")
}

export const sweep = Command.make("sweep", parameters).pipe(
  Command.withDescription("Run a test with up to millions of seeds, on one machine or many"),
  Command.withExamples([
    { command: "glomers sweep 3c --seeds 1..10000", description: "Use all cores of this machine" },
    {
      command: "glomers sweep 3c --seeds 1..1000000 --transport nats://10.0.0.1:4222",
      description: "Use all machines that run glomers worker"
    },
    { command: "glomers sweep 3c --seeds 1..10000 --resume", description: "Continue after an interruption" }
  ])
)
