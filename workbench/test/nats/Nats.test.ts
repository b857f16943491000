import { join } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import {
  Context,
  Duration,
  Effect,
  FileSystem,
  Layer,
  Option,
  Queue,
  Redacted,
  References,
  Schedule,
  Schema
} from "effect"
import * as Bucket from "../../nats/Bucket.ts"
import { ConnectTimeout, fromClient, Heartbeat, Nats } from "../../nats/Nats.ts"
import * as Settings from "../../nats/Settings.ts"
import * as NatsServer from "../support/nats/NatsServer.ts"
import * as Operator from "../support/nats/Operator.ts"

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

  it.live("fails without a server, and names its address", () =>
    Effect.gen(function* () {
      const { kill, url } = yield* NatsServer.NatsServer
      yield* kill
      const error = yield* Effect.flip(connectTo(url, {}, { waits: false }))
      assert.strictEqual(error.text, `${url}: connection refused`)
      const encrypted = url.replace("nats:", "tls:")
      assert.strictEqual(
        (yield* Effect.flip(connectTo(encrypted, {}, { waits: false }))).text,
        `${encrypted}: connection refused`
      )
    }).pipe(Effect.provide(NatsServer.layer()))
  )

  it.live("names --transport if it asks for an encryption that the server lacks", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      assert.include((yield* Effect.flip(connectTo(url.replace("nats:", "tls:")))).text, "--transport")
    }).pipe(Effect.provide(NatsServer.layer()))
  )

  it.live("keeps the listed servers that were down when it connected", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const other = Context.get(yield* Layer.build(Layer.fresh(NatsServer.layer())), NatsServer.NatsServer)
      yield* other.kill
      // The client tries the servers in a random order, and only meets the absent server if it tries that one first.
      for (let attempt = 0; attempt < 20; attempt++) {
        const address = Option.getOrThrow(Settings.parse(`${other.url},${url}`))
        const known = Nats.useSync(({ connection }) => connection.getServers().map(({ listen }) => listen))
        assert.sameMembers(yield* Effect.provide(known, Nats.layer({ address })), [...address.servers])
      }
    }).pipe(Effect.scoped, Effect.provide([NatsServer.layer(), NodeServices.layer]))
  )

  it.live("names --replicas if a single server refuses several replicas", () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(Effect.provideService(Bucket.open("a", Schema.Int), Bucket.Replicas, 3))
      assert.include(error.text, "--replicas")
    }).pipe(Effect.provide(NatsServer.layerConnected))
  )

  it.live("logs in with a password from the settings or the URL, and never prints it", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const password = Redacted.make("secret")
      yield* connectTo(url, { user: "ada", password })
      yield* connectTo(url.replace("//", "//ada:secret@"))
      for (const refused of [connectTo(url), connectTo(url.replace("//", "//ada:wrong@"))]) {
        const error = yield* Effect.flip(refused)
        assert.strictEqual(error._tag, "Refused")
        assert.match(error.text, /^nats:\/\/127\.0\.0\.1:\d+: .*authorization violation: .*--nats-password/i)
      }
    }).pipe(Effect.provide(NatsServer.layer(["--user", "ada", "--pass", "secret"])))
  )

  it.live("logs in with a token from the settings or the URL", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      yield* connectTo(url, { token: Redacted.make("t0ken") })
      yield* connectTo(url.replace("//", "//t0ken@"))
      assert.strictEqual((yield* Effect.flip(connectTo(url)))._tag, "Refused")
    }).pipe(Effect.provide(NatsServer.layer(["--auth", "t0ken"])))
  )

  it.live("logs in with a credentials file, and names a file without credentials", () =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* fileSystem.makeTempDirectoryScoped()
      const { configuration, credentials } = Operator.make()
      yield* fileSystem.writeFileString(`${folder}/nats.conf`, configuration)
      yield* fileSystem.writeFileString(`${folder}/ada.creds`, credentials)
      yield* Effect.gen(function* () {
        const { url } = yield* NatsServer.NatsServer
        yield* connectTo(url, { creds: `${folder}/ada.creds` })
        assert.strictEqual((yield* Effect.flip(connectTo(url)))._tag, "Refused")
        const problemOf = (file: string) => Effect.map(Effect.flip(connectTo(url, { creds: file })), (e) => e.text)
        assert.strictEqual(
          yield* problemOf(`${folder}/nats.conf`),
          `--nats-creds: the file ${folder}/nats.conf has no credentials of NATS`
        )
        assert.strictEqual(yield* problemOf(`${folder}/none`), `--nats-creds: the file ${folder}/none cannot be read`)
        const missing = yield* Effect.flip(connectTo(url, { ca: `${folder}/none` }))
        assert.strictEqual(missing.text, `--nats-ca: the file ${folder}/none cannot be read`)
      }).pipe(Effect.provide(NatsServer.layer(["-c", `${folder}/nats.conf`])))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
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
        const address = Option.getOrThrow(Settings.parse(url.replace("//", "//ada:secret@")))
        yield* Effect.gen(function* () {
          const refusals = [Effect.flip((yield* Nats).subscribe("secret")), Effect.flip(Bucket.open("a", Schema.Int))]
          for (const refusal of refusals) {
            const { _tag, text } = yield* refusal
            assert.strictEqual(_tag, "Refused")
            assert.match(text, /Permissions Violation for \w+ to "(secret|\$JS\.API.*)"/)
          }
        }).pipe(Effect.provide(Nats.layer({ address })))
      }).pipe(Effect.provide(NatsServer.layer(["-c", `${folder}/nats.conf`])))
    }).pipe(Effect.scoped, Effect.provide([NodeServices.layer, Layer.succeed(References.MinimumLogLevel, "None")]))
  )

  it.live("encrypts the connection, verifies the server, and presents its own certificate", () =>
    Effect.gen(function* () {
      const { url } = yield* NatsServer.NatsServer
      const encrypted = url.replace("nats:", "tls:")
      const own = { cert: certificate("client.pem"), key: certificate("client.key") }
      const ca = certificate("authority.pem")
      yield* connectTo(encrypted, { ca, ...own })
      const stranger = yield* Effect.flip(connectTo(encrypted, own))
      assert.strictEqual(
        stranger.text,
        `${encrypted}: no authority that is known here vouches for its certificate: pass that authority as --nats-ca`
      )
      const anonymous = Effect.flip(connectTo(encrypted, { ca }, { waits: false }))
      assert.match(
        (yield* Effect.provideService(anonymous, ConnectTimeout, Duration.seconds(1))).text,
        /no answer in time; it may ask for the certificate of a client: pass --nats-cert and --nats-key/
      )
    }).pipe(
      Effect.provide(
        NatsServer.layer([
          "--tlsverify",
          `--tlscert=${certificate("server.pem")}`,
          `--tlskey=${certificate("server.key")}`,
          `--tlscacert=${certificate("authority.pem")}`
        ])
      )
    )
  )
})

/** Certificates for 127.0.0.1 that expire in a hundred years, for these tests only. */
const certificate = (file: string) => join(import.meta.dirname, "../support/nats/certificates", file)

/** Waits for an absent server by default, so the tests also show that a refusal ends the waiting. */
const connectTo = (url: string, settings: Omit<Settings.Settings, "address"> = {}, options = { waits: true }) =>
  Effect.scoped(
    Effect.provide(Nats, Nats.layer({ ...settings, address: Option.getOrThrow(Settings.parse(url)) }, options))
  ).pipe(Effect.provide(NodeServices.layer))

const named = (name: string, message = "") => Object.assign(new Error(message), { name })

describe("an error of the client", () => {
  it("is definite if the request had no effect, and indefinite if that is unknown", () => {
    assert.strictEqual(fromClient(named("JetStreamNotEnabled"))._tag, "Disconnected")
    assert.strictEqual(fromClient(named("AuthorizationError"))._tag, "Refused")
    assert.strictEqual(fromClient(Object.assign(new Error("wrong last sequence"), { code: 10071 }))._tag, "Refused")
    // A cluster of servers that has just started may not have enough peers for all replicas.
    assert.strictEqual(fromClient(Object.assign(new Error("no suitable peers"), { code: 10005 }))._tag, "Disconnected")
    assert.strictEqual(fromClient(named("TimeoutError", "timeout"))._tag, "NoAnswer")
    assert.strictEqual(fromClient("?")._tag, "NoAnswer")
  })

  it("explains what to do, and names the server if asked to", () => {
    assert.match(fromClient(named("JetStreamNotEnabled", "jetstream is not enabled")).text, /nats-server -js has it/)
    assert.match(fromClient(Object.assign(new Error("no suitable peers"), { code: 10005 })).text, /peers: .*--replicas/)
    assert.strictEqual(
      fromClient(named("TimeoutError", "timeout"), "nats://host:4222").text,
      "nats://host:4222: NATS gave no answer in time"
    )
  })
})
