import { assert, describe, it } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { ConfigProvider, Effect, Option } from "effect"
import { Command } from "effect/cli"
import * as NatsFlags from "../../../cli/command-flags/NatsFlags.ts"
import { Nats } from "../../../nats/Nats.ts"
import * as NatsServer from "../../../testbed/NatsServer.ts"

/** Connects as a command with these arguments and this environment would. */
const connect = (args: ReadonlyArray<string>, env: Record<string, string> = {}) => {
  const command = Command.make("test", { server: NatsFlags.server, login: NatsFlags.login }, ({ server, login }) =>
    Effect.provide(Effect.asVoid(Nats), NatsFlags.layer(server, login))
  )
  return Command.runWith(command, { version: "0", renderErrors: false })(args).pipe(
    Effect.provide(ConfigProvider.layer(ConfigProvider.fromEnv({ env }))),
    Effect.provide(NodeServices.layer)
  )
}

describe("the flags of a NATS server", () => {
  it.effect("refuse an invalid server URL", () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(connect(["--transport", "localhost:4222"]))
      assert.strictEqual(error._tag, "ShowHelp")
    })
  )

  it.effect("hide the password of a refused URL", () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(connect([], { NATS_URL: "http://ada:secret@host" }))
      assert(error._tag === "ShowHelp")
      const text = error.errors.map(({ message }) => message).join()
      assert.include(text, "http://…@host")
      assert.notInclude(text, "secret")
    })
  )

  it.effect("ignore NATS_URL for commands that can run without a server", () =>
    Effect.gen(function* () {
      const named = Command.make("test", { transport: NatsFlags.transport }, ({ transport }) =>
        Effect.sync(() => assert.isTrue(Option.isNone(transport)))
      )
      yield* Command.runWith(named, { version: "0" })([])
    }).pipe(
      Effect.provide(ConfigProvider.layer(ConfigProvider.fromEnv({ env: { NATS_URL: "nats://127.0.0.1:4222" } }))),
      Effect.provide(NodeServices.layer)
    )
  )

  describe.skipIf(!NatsServer.isInstalled)("of a real server", () => {
    it.live("refuse a list in which only some addresses ask for TLS, instead of logging in without it", () =>
      Effect.gen(function* () {
        const { url } = yield* NatsServer.NatsServer
        const list = [url, url.replace("nats:", "tls:")]
        for (const NATS_URL of [list.join(), list.toReversed().join()]) {
          const error = yield* Effect.flip(connect([], { NATS_URL, NATS_USER: "ada", NATS_PASSWORD: "secret" }))
          assert(error._tag === "ShowHelp")
          assert.include(error.errors[0].message, "all use tls:// or all use nats://")
        }
      }).pipe(Effect.provide(NatsServer.layer(["--user", "ada", "--pass", "secret"])))
    )

    it.live("end a command that waits for replies whose subscription the server has refused", () =>
      Effect.gen(function* () {
        const { url } = yield* NatsServer.configured("max_subscriptions: 1")
        // The second subscription is the client's own, for the replies to all requests.
        const command = Effect.gen(function* () {
          const { request, subscribe } = yield* Nats
          yield* subscribe("questions")
          yield* request((connection) => connection.request("questions", "", { timeout: 30_000 }))
        })
        const error = yield* Effect.flip(NatsFlags.connected(NatsServer.addressOf(url), {})(command))
        assert.include(error.message, "maximum subscriptions exceeded")
      }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
    )

    it.live("fall back to the environment, and print no secrets", () =>
      Effect.gen(function* () {
        const { url } = yield* NatsServer.NatsServer
        yield* connect(["--transport", url, "--nats-user", "ada", "--nats-password", "secret"])
        yield* connect([], { NATS_URL: url, NATS_USER: "ada", NATS_PASSWORD: "secret" })
        yield* connect(["--nats-password", "secret"], { NATS_URL: url, NATS_USER: "ada", NATS_PASSWORD: "wrong" })
        const error = yield* Effect.flip(connect(["--transport", url], { NATS_USER: "ada", NATS_PASSWORD: "wrong" }))
        assert.strictEqual(error._tag, "CannotRun")
        assert.include(error.message, url)
        assert.notInclude(error.message, "wrong")
      }).pipe(Effect.provide(NatsServer.layer(["--user", "ada", "--pass", "secret"])))
    )
  })
})
