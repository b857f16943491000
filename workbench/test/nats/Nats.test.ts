import { type AddressInfo, connect, createServer } from "node:net"
import { assert, describe, it } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Context, Duration, Effect, FileSystem, Layer, Queue, References, Schedule, Schema } from "effect"
import * as Bucket from "../../nats/Bucket.ts"
import { Heartbeat } from "../../nats/connect.ts"
import { Nats } from "../../nats/Nats.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

const text = (data: Uint8Array) => new TextDecoder().decode(data)

/** Repeats an effect until it succeeds. */
const eventually = Effect.retry(Schedule.spaced("20 millis"))

describe.skipIf(!NatsServer.isInstalled)("Nats", () => {
  it.live("delivers messages to subscribers in order", () =>
    Effect.gen(function* () {
      const { connection, subscribe } = yield* Nats
      const messages = yield* subscribe("news.*")
      connection.publish("news.a", "1")
      connection.publish("other", "2")
      connection.publish("news.b", "3")
      const received = yield* Queue.takeN(messages, 2)
      assert.deepStrictEqual(
        received.map(({ data, subject }) => [subject, text(data)]),
        [
          ["news.a", "1"],
          ["news.b", "3"]
        ]
      )
    }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live(
    "refuses requests at once while the server is down, and keeps its subscriptions when the server returns",
    () =>
      Effect.gen(function* () {
        const server = yield* NatsServer.NatsServer
        const nats = yield* Nats
        const messages = yield* nats.subscribe("news")
        yield* server.kill
        yield* Effect.repeat(Effect.sync(nats.isConnected), {
          until: (is) => !is,
          schedule: Schedule.spaced("5 millis")
        })
        const error = yield* Effect.flip(nats.request((connection) => connection.flush()))
        assert.strictEqual(error._tag, "Disconnected")
        assert.include(error.text, server.url)

        yield* server.start
        yield* eventually(nats.request((connection) => connection.flush()))
        nats.connection.publish("news", "again")
        assert.strictEqual(text((yield* Queue.take(messages)).data), "again")
      }).pipe(Effect.scoped, Effect.provide(NatsServer.layerConnected))
  )

  it.live("considers a silent server disconnected", () =>
    Effect.gen(function* () {
      const { freeze } = yield* NatsServer.NatsServer
      const { isConnected } = yield* Nats
      yield* freeze
      yield* Effect.repeat(Effect.sync(isConnected), { until: (is) => !is, schedule: Schedule.spaced("20 millis") })
    }).pipe(Effect.provide(NatsServer.layerConnected), Effect.provideService(Heartbeat, Duration.millis(100)))
  )

  it.live("names --replicas if a single server refuses several replicas", () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(Effect.provideService(Bucket.open("a", Schema.Int), Bucket.Replicas, 3))
      assert.include(error.text, "--replicas")
    }).pipe(Effect.provide(NatsServer.layerConnected))
  )

  it.live("fails at once on an operation that the server does not permit", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const permissions = '{ publish: { deny: ["$JS.API.>"] }, subscribe: { deny: ["secret"] } }'
      yield* fileSystem.writeFileString(
        `${folder}/nats.conf`,
        `authorization: { users: [{ user: ada, password: secret, permissions: ${permissions} }] }`
      )
      yield* Effect.gen(function* () {
        const { url } = yield* NatsServer.NatsServer
        const address = NatsServer.addressOf(url.replace("//", "//ada:secret@"))
        yield* Effect.gen(function* () {
          const refusals = [Effect.flip((yield* Nats).subscribe("secret")), Effect.flip(Bucket.open("a", Schema.Int))]
          for (const refusal of refusals) {
            const { _tag, text } = yield* refusal
            assert.strictEqual(_tag, "Refused")
            assert.match(text, /Permissions Violation for \w+ to "(secret|\$JS\.API.*)"/)
          }
        }).pipe(Effect.provide(Nats.layer({ address })))
      }).pipe(Effect.provide(NatsServer.layer(["-c", `${folder}/nats.conf`])))
    }).pipe(quietly)
  )

  it.live("fails on a subscription beyond the server's limit, with the server's reason", () =>
    Effect.gen(function* () {
      const { subscribe } = yield* connectedTo(yield* NatsServer.configured("max_subscriptions: 1"))
      yield* subscribe("first")
      const { _tag, text } = yield* Effect.flip(subscribe("second"))
      assert.deepStrictEqual(
        [_tag, text],
        ["Refused", "the server refuses a subscription: maximum subscriptions exceeded"]
      )
    }).pipe(quietly)
  )

  it.live.each([
    { configuration: "max_subscriptions: 1", reason: "maximum subscriptions exceeded" },
    {
      configuration:
        "no_auth_user: ada, authorization: { users: [{ user: ada, password: p, permissions: { subscribe: first } }] }",
      reason: 'Permissions Violation for Subscription to "second"'
    }
  ])("ends if a restarted server refuses a subscription with $reason", ({ configuration, reason }) =>
    Effect.gen(function* () {
      const server = yield* NatsServer.configured("")
      const { closed, subscribe } = yield* connectedTo(server)
      yield* Effect.andThen(subscribe("first"), subscribe("second"))
      yield* server.kill
      yield* (yield* FileSystem.FileSystem).writeFileString(server.file, configuration)
      yield* server.start
      assert.include((yield* Effect.flip(closed)).text, reason)
    }).pipe(quietly)
  )

  it.live.each([
    { when: "at its start", slow: [1, 2] },
    { when: "at a reconnection", slow: [2, 3] }
  ])("tries again after logins that are too slow for the server $when", ({ slow }) =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.configured("authorization { token: t0ken, timeout: 1 }")
      const address = NatsServer.addressOf(`nats://t0ken@${yield* withholdingLogins(url, slow)}`)
      const nats = Context.get(yield* Layer.build(Nats.layer({ address }, { waits: true })), Nats)
      yield* nats.request((connection) => connection.reconnect())
      const reconnected = Effect.repeat(Effect.sleep("20 millis"), { until: () => nats.reconnections() > 0 })
      yield* Effect.raceFirst(reconnected, nats.closed)
    }).pipe(quietly)
  )

  it.live("ends if a restarted server refuses its login", () =>
    Effect.gen(function* () {
      const server = yield* NatsServer.configured("")
      const { closed, connection } = yield* connectedTo(server)
      yield* (yield* FileSystem.FileSystem).writeFileString(server.file, "authorization { token: t0ken }")
      yield* Effect.andThen(server.kill, server.start)
      assert.match((yield* Effect.flip(closed)).text, /^Authorization Violation: check --nats-user/)
      yield* Effect.promise(() => connection.closed())
    }).pipe(quietly)
  )
})

/** The address of a proxy that withholds the client's data on the connections with these numbers, counted from 1. */
const withholdingLogins = Effect.fnUntraced(function* (url: string, numbers: ReadonlyArray<number>) {
  let count = 0
  const proxy = createServer((client) => {
    const server = connect(Number(new URL(url).port), "127.0.0.1").on("error", () => client.destroy())
    client.on("error", () => {}).on("close", () => server.destroy())
    server.pipe(client)
    const isWithheld = numbers.includes(++count)
    client.on("data", (data) => isWithheld || server.write(data))
  })
  yield* Effect.callback((resume) => void proxy.listen(0, "127.0.0.1", () => resume(Effect.void)))
  yield* Effect.addFinalizer(() => Effect.sync(() => proxy.close()))
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`
})

const connectedTo = ({ url }: { readonly url: string }) =>
  Effect.map(Layer.build(Nats.layer({ address: NatsServer.addressOf(url) })), Context.get(Nats))

const quietly = <A, E, R>(test: Effect.Effect<A, E, R>) =>
  test.pipe(
    Effect.scoped,
    Effect.provide(NodeServices.layer),
    Effect.provideService(References.MinimumLogLevel, "None")
  )
