/** `node --http` and `bridge --http` answer alike, and `RpcClient` calls both. */
import { request } from "node:http"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { FetchHttpClient } from "effect/http"
import { RpcClient } from "../../../../src/client.ts"
import { Echo, KeyValue } from "../../../../src/protocol.ts"
import { catalogue } from "../../../../src/protocol/RpcError.ts"
import { testEnvironment } from "../../../nats/ClusterUse.ts"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import { Calls } from "../../fixtures/nodes/folds.ts"
import { Bundle } from "../../support/cli/Bundle.ts"
import * as Process from "../../support/cli/Process.ts"

const services = Layer.mergeAll(NatsServer.layer(), Bundle.layer, NodeServices.layer, FetchHttpClient.layer)

const onServer = (test: () => Generator<any, void, any>) =>
  Effect.gen(test).pipe(Effect.scoped, Effect.provide(services)) as Effect.Effect<void>

const program = ["--", `${import.meta.dirname}/../../fixtures/nodes/folds.ts`, "local", "--durability", "memory"]

const commands = {
  node: (flags: Array<string>) => ["node", "1", ...flags],
  bridge: (flags: Array<string>) => ["bridge", "--bin", process.execPath, ...flags, ...program]
}

/** Starts a node, and returns its URL. */
const serve = Effect.fnUntraced(function* (command: typeof commands.node, { env = {}, nodes = "1" } = {}) {
  const { url } = yield* NatsServer.NatsServer
  const node = yield* Process.start(command(["--nodes", nodes, "--transport", url, "--http", "0"]), { env })
  yield* node.errorOutput(/(n0 is up)/)
  return yield* node.errorOutput(/n0 answers at (http:\/\/127\.0\.0\.1:\d+)/)
})

/** The status and the text of a response. Unlike `fetch`, this can send any `host`. */
const post = (url: string, body: string, headers = {}) =>
  Effect.callback<string>((resume) => {
    const sent = request(url, { method: "POST", headers }, async (response) => {
      resume(Effect.succeed(`${response.statusCode} ${(await response.toArray()).join("")}`))
    })
    sent.on("error", (error) => resume(Effect.die(error))).end(body)
  })

const echo = '{"echo":1}'

describe.skipIf(!NatsServer.isInstalled).each(Object.entries(commands))("%s --http", (_, command) => {
  it.live("answers a call, and refuses requests that are too large, not JSON, or from another website", () =>
    onServer(function* () {
      const url = yield* serve(command)
      const padded = (length: number) => echo.padEnd(length)
      assert.strictEqual(yield* post(`${url}/echo`, padded(2 ** 20)), `200 ${echo}`)
      assert.match(yield* post(`${url}/echo`, padded(2 ** 20 + 1)), /^413 {"code":12,"text":"expected at most 1 MiB"}$/)
      for (const text of ["{", "[1]", "7"]) {
        assert.strictEqual(yield* post(`${url}/echo`, text), '400 {"code":12,"text":"expected a JSON object"}')
      }
      assert.match(yield* post(`${url}/echo`, "{}"), /^400 {"code":12,"text":"echo: Missing key/)
      assert.match(yield* post(`${url}/init`, '{"node_id":"n7","node_ids":["n7"]}'), /^404 {"code":10/)
      assert.match(
        yield* post(`${url}/echo`, echo, { origin: "http://other.example" }),
        /^403 {"code":10,"text":".*own pages/
      )
      const rebound = { host: "other.example", origin: "http://other.example" }
      assert.match(yield* post(`${url}/echo`, echo, rebound), /^403 {"code":10,"text":".*only accepts/)
      assert.strictEqual(yield* post(`${url}/echo`, echo, { host: "my_locks.default.svc:80" }), `200 ${echo}`)
      for (const path of ["", "%zz", "echo/more", "x".repeat(200)]) {
        assert.match(yield* post(`${url}/${path}`, echo), /^(404|501) {"code":10,"text":"/, path)
      }
      assert.deepStrictEqual(yield* (yield* RpcClient.make(Echo, url)).echo({ echo: [1] }), { echo: [1] })
    })
  )

  it.live("refuses clients during a test", () =>
    onServer(function* () {
      const url = yield* serve(command, { env: testEnvironment })
      assert.match(yield* post(`${url}/echo`, echo), /^503 .*a test is running/)
    })
  )

  it.live.each(["kill", "freeze"] as const)("acknowledges nothing from the moment of a %s of its server", (fault) =>
    onServer(function* () {
      const url = yield* serve(command)
      yield* (yield* NatsServer.NatsServer)[fault]
      assert.match(yield* post(`${url}/echo`, echo), /^50[34] .*the NATS server is away/)
    })
  )
})

describe.skipIf(!NatsServer.isInstalled)("RpcClient", () => {
  it.live("gets every error with its tag, text and details, and a reply of 10 MiB whole", () =>
    onServer(function* () {
      const client = yield* RpcClient.make(Calls, yield* serve(commands.bridge))
      for (const { code, definite, name } of [...catalogue(), { code: 1001, definite: false, name: "custom-error" }]) {
        const error = yield* Effect.flip(client["fail with"]({ code }))
        assert.strictEqual(error._tag.toLowerCase(), name.replaceAll("-", ""))
        assert.deepInclude(error, { code, definite, text: `text of ${code}`, details: { key: "k" } })
      }
      const { at, text } = yield* client.long({ length: 10 << 20 })
      assert.isTrue(text === "x".repeat(10 << 20))
      assert.deepStrictEqual(at, new Date(7))
    })
  )

  it.live("waits for the error of a node without a majority", () =>
    onServer(function* () {
      const client = yield* RpcClient.make(
        KeyValue,
        yield* serve((flags) => ["node", "lin-kv", ...flags], { nodes: "3" })
      )
      assert.include((yield* Effect.flip(client.read({ key: 1 }))).text, "no leader that a majority follows")
    })
  )
})
