import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import { run, start } from "../../support/cli/Process.ts"

describe.skipIf(!NatsServer.isInstalled)("a command whose NATS server is down at its start", () => {
  it.live("waits for the server and says so, if the command runs until it is stopped", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.NatsServer
      yield* server.kill
      const commands = [
        { args: ["node", "1", "--nodes", "1", "--cluster", "a"], isUp: /(n0 is up)/ },
        { args: ["cluster", "up", "1", "--nodes", "1", "--cluster", "b"], isUp: /(n0 is up)/ },
        { args: ["bridge", "1", "--bin", "false", "--nodes", "1", "--cluster", "c"], isUp: /(false has ended)/ },
        { args: ["services", "--cluster", "d"], isUp: /(services of d are up)/ },
        { args: ["worker", "--cores", "1"], isUp: /(Runs seeds)/ }
      ]
      const started = yield* Effect.forEach(commands, ({ args }) => start([...args, "--transport", server.url]))
      for (const { errorOutput } of started) {
        assert.include(yield* errorOutput(/(.*connection refused)/), "Waiting for a server of --transport")
      }
      yield* server.start
      yield* Effect.forEach(started, ({ errorOutput }, index) => errorOutput(commands[index]!.isUp))
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer]))
  )

  it.live("fails at once, if the command answers at once", () =>
    Effect.gen(function* () {
      const { kill, url } = yield* NatsServer.NatsServer
      yield* kill
      for (const args of [
        ["call", "n0", "read"],
        ["cluster", "remove", "a"],
        ["test", "1"]
      ]) {
        const { code, stderr } = yield* run([...args, "--transport", url])
        assert.deepStrictEqual([code, stderr], [2, `glomers: ${url}: connection refused\n`])
      }
    }).pipe(Effect.provide([NatsServer.layer(), Bundle.layer]))
  )
})
