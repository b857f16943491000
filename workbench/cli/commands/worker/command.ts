import { Command } from "effect/cli"
import { cores } from "../../command-flags/CommonFlags.ts"
import * as NatsFlags from "../../command-flags/NatsFlags.ts"

export const parameters = { transport: NatsFlags.server, login: NatsFlags.login, cores }

export const worker = Command.make("worker", parameters).pipe(
  Command.withDescription("Run the seeds of sweeps from a NATS server until stopped"),
  Command.withExamples([
    { command: "glomers worker --transport nats://10.0.0.1:4222", description: "Use all cores of this machine" }
  ])
)
