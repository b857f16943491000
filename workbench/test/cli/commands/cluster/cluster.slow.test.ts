import { join } from "node:path"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, FileSystem, Schedule } from "effect"
import { FetchHttpClient, HttpBody, HttpClient } from "effect/http"
import * as NatsServer from "../../../../testbed/NatsServer.ts"
import { Bundle } from "../../../support/cli/Bundle.ts"
import { machine } from "../../../support/cli/commands/cluster/machine.ts"
import { run, start } from "../../../support/cli/Process.ts"

const program = join(import.meta.dirname, "../../../fixtures/nodes/echo.mjs")

/** Runs `glomers call` for a cluster, and returns its output. */
const call = Effect.fnUntraced(function* (cluster: string, ...args: ReadonlyArray<string>) {
  const { url } = yield* NatsServer.NatsServer
  return yield* run(["call", ...args, "--cluster", cluster], { NATS_URL: url })
})

/** Like `call`, but retries until the node answers. */
const answer = (cluster: string, ...args: ReadonlyArray<string>) =>
  call(cluster, ...args).pipe(
    Effect.flatMap(({ code, stderr, stdout }) => (code === 0 ? Effect.succeed(stdout) : Effect.fail(stderr))),
    Effect.retry({ times: 5, schedule: Schedule.spaced("300 millis") })
  )

describe.skipIf(!NatsServer.isInstalled)("a cluster on NATS", () => {
  it.live("starts with one command, answers calls, and refuses malformed calls", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const up = yield* start(["cluster", "up", "5b", "--nodes", "3", "--cluster", "demo", "--transport", url])
      // The signal lets the command stop its nodes, which it cannot do if it is killed.
      yield* Effect.addFinalizer(() => Effect.andThen(up.signal("SIGTERM"), up.ending))
      assert.match(
        yield* up.line,
        /run its command there, with an address of this machine for 127\.0\.0\.1 in --transport:$/
      )
      assert.strictEqual(
        (yield* up.line).trim(),
        `glomers node 5b --strategy sharded --transport ${url} --cluster demo --node n0`
      )
      yield* Effect.forEach(["n0", "n1", "n2"], (node) => up.errorOutput(new RegExp(`"(${node} is up)"`)))

      const store = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const load = ["--rate", "100", "--time-limit", "1", "--recovery", "0", "--out", store]
      const faults = ["--nemesis", "pause", "--nemesis-interval", "0.3"]
      const test = yield* run(["test", "--transport", url, "--cluster", "demo", "--json", ...load, ...faults])
      assert.strictEqual(test.code, 0, test.stdout + test.stderr)
      assert.include(test.stdout, '"strategy":"sharded"')
      // The nodes start again after the test.
      yield* Effect.forEach(["n0", "n2"], (node) =>
        Effect.repeat(call("demo", node, "poll", '{"offsets":{}}'), { until: ({ code }) => code === 0 })
      )

      const silent = yield* Effect.forkScoped(call("demo", "lin-kv", "read", '{"key":1}'))
      assert.strictEqual(yield* answer("demo", "n0", "send", '{"key":"k","msg":1}'), '{"offset":0}')
      assert.strictEqual(yield* answer("demo", "n2", "poll", '{"offsets":{"k":0}}'), '{"msgs":{"k":[[0,1]]}}')
      assert.match((yield* call("demo", "n0", "sned")).stderr, /n0 has no request sned, expected one of: send, poll/)
      assert.match((yield* call("demo", "n0", "send", '{"key":"k"}')).stderr, /msg: Missing key/)
      assert.match((yield* call("demo", "n9", "send")).stderr, /no node n9, only n0, n1, n2/)
      assert.match((yield* Fiber.join(silent)).stderr, /no reply to read from lin-kv .*: is glomers services up\?$/m)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer, NodeServices.layer]))
  )

  it.live("stops its nodes even if it is killed, and can be removed", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const remove = run(["cluster", "remove", "old", "--transport", url])
      assert.match((yield* remove).stderr, /there is no cluster old/)
      const up = yield* start(["cluster", "up", "1", "--nodes", "1", "--cluster", "old", "--transport", url])
      yield* up.errorOutput(/(n0 is up)/)
      assert.match((yield* remove).stderr, /end the nodes of old first: n0 /)
      yield* up.signal("SIGKILL")
      // Nodes write to the same stderr, which ends with the last of them.
      yield* up.ending
      assert.deepStrictEqual(yield* remove, {
        code: 0,
        stdout: "old is removed, with all that was in its stores",
        stderr: ""
      })
      assert.match((yield* call("old", "n0", "echo")).stderr, /there is no cluster old/)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer]))
  )

  it.live("logs the id of each process of a node, by which that node can be crashed or stopped", () =>
    Effect.gen(function* () {
      const up = yield* (yield* machine()).start("cluster up 1 --nodes 2", "n0", "n1")
      process.kill(Number(yield* up.errorOutput(/n1 starts as process (\d+)/)), "SIGKILL")
      const restarted = yield* up.errorOutput(/n1 is up[^]*n1 starts as process (\d+)[^]*n1 is up/)
      process.kill(Number(restarted), "SIGTERM")
      assert.strictEqual(yield* up.errorOutput(/(n\d) was stopped/), "n1")
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer, NodeServices.layer]))
  )

  it.live("also answers over HTTP, but only to this machine and its own pages", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const there = ["--cluster", "web", "--transport", url]
      const node = yield* start(["node", "5b", "--nodes", "1", "--http", "0", ...there])
      const address = yield* node.errorOutput(/n0 answers at (http:\/\/127\.0\.0\.1:\d+)/)
      yield* node.errorOutput(/(n0 is up)/)
      const send = Effect.fnUntraced(function* (headers: Record<string, string>) {
        const body = HttpBody.text('{"key":"k","msg":1}')
        const response = yield* HttpClient.post(`${address}/send`, { body, headers })
        return [response.status, yield* response.json]
      }, Effect.provide(FetchHttpClient.layer))
      assert.deepStrictEqual(yield* send({}), [200, { offset: 0 }])
      assert.strictEqual((yield* send({ origin: "http://evil.example" }))[0], 403)
      // Messages reach the same node as HTTP requests do.
      assert.strictEqual(yield* answer("web", "n0", "poll", '{"offsets":{"k":0}}'), '{"msgs":{"k":[[0,1]]}}')

      const spare = yield* start(["node", "5b", ...there])
      yield* spare.errorOutput(/(All nodes of web are up)/)

      const port = new URL(address).port
      const other = yield* run(["node", "5b", "--nodes", "1", "--http", port, "--cluster", "web2", "--transport", url])
      assert.strictEqual(other.code, 2)
      assert.include(other.stderr, `port ${port} of 127.0.0.1 is in use; port 0 picks a free port`)
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer]))
  )

  it.live("runs programs in other languages as nodes, and provides their stores", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const there = ["--cluster", "mine", "--transport", url]
      const bridge = yield* start(["bridge", "1", "--bin", "node", "--nodes", "1", ...there, "--", program])
      const services = yield* start(["services", ...there])
      yield* bridge.errorOutput(/(n0 is up)/)
      yield* services.errorOutput(/(services of mine are up)/)
      assert.strictEqual(yield* answer("mine", "n0", "echo", '{"echo":7}'), '{"echo":7}')
      assert.strictEqual(yield* answer("mine", "lin-kv", "write", '{"key":1,"value":[2]}'), "{}")
      assert.strictEqual(yield* answer("mine", "lin-kv", "read", '{"key":1}'), '{"value":[2]}')
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), Bundle.layer]))
  )
})
