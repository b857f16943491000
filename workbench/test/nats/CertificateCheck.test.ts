import { readFileSync } from "node:fs"
import { join } from "node:path"
import { getCACertificates, setDefaultCACertificates } from "node:tls"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Layer } from "effect"
import * as LogRecorder from "../../../test/support/services/LogRecorder.ts"
import { ConnectTimeout, ReconnectWait } from "../../nats/connect.ts"
import { Nats } from "../../nats/Nats.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"
import * as Ports from "../../testbed/Ports.ts"

const file = (name: string) => join(import.meta.dirname, "../support/nats/certificates", name)
const ca = file("both-authorities.pem")

/** Makes the authorities of the tests public ones, which sign a certificate for anyone's own host. */
const publicAuthorities = Effect.acquireRelease(
  Effect.sync(() => {
    const before = getCACertificates()
    setDefaultCACertificates(readFileSync(ca, "utf8").match(/-+BEGIN[^]*?END CERTIFICATE-+/g))
    return before
  }),
  (before) => Effect.sync(() => setDefaultCACertificates(before))
)

/** Starts three servers with these certificates. The second and the third are announced under `host`. */
const cluster = Effect.fnUntraced(function* (certificates: ReadonlyArray<string>, host: string, tokens = ["", "", ""]) {
  yield* publicAuthorities
  const ports = yield* Ports.reserve(3)
  const layer = NatsServer.layerThree((index) => [
    "--tls",
    `--tlscert=${file(`${certificates[index]}.pem`)}`,
    `--tlskey=${file("server.key")}`,
    `--port=${ports[index]}`,
    `--client_advertise=${index === 0 ? "127.0.0.1" : host}:${ports[index]}`,
    `--auth=${tokens[index]}`
  ])
  return { ...Context.get(yield* Layer.build(layer), NatsServer.NatsServer), ports }
})

const ownCertificates = ["ip-only", "name-only", "name-only"]

const until = (holds: () => boolean) => Effect.repeat(Effect.sleep("20 millis"), { until: holds })

/** A client that records its log. */
const client = (url: string, settings = {}) => {
  const { entries, layer } = LogRecorder.make()
  const nats = Nats.layer({ address: NatsServer.addressOf(url), ...settings }, { waits: true })
  return {
    connect: Layer.build(Layer.provide(nats, layer)).pipe(
      Effect.map(Context.get(Nats)),
      Effect.tap(({ connection }) => until(() => connection.getServers().length > 2))
    ),
    skipped: () => entries.map(({ text }) => JSON.parse(text)[0][0]).filter((text) => text.startsWith("Skipped"))
  }
}

const warning = (port: number) =>
  `Skipped the announced server tls://localhost:${port}, because its certificate names no host of --transport. ` +
  "If the server is yours, add it to --transport, with a host that its certificate names"

const run = <A, E, R>(test: Effect.Effect<A, E, R>) =>
  test.pipe(
    Effect.scoped,
    Effect.provide(NodeServices.layer),
    Effect.provideService(ConnectTimeout, Duration.minutes(1)),
    Effect.provideService(ReconnectWait, Duration.millis(20))
  )

describe.skipIf(!NatsServer.isInstalled)("an announced server", () => {
  it.live("gets no login if its public certificate names no listed host, and is logged once", () =>
    Effect.gen(function* () {
      const { kill, ports, start } = yield* cluster(ownCertificates, "localhost")
      const { connect, skipped } = client(`tls://127.0.0.1:${ports[0]}`)
      const { connection, reconnections } = yield* connect
      yield* kill
      yield* until(() => reconnections() > 0 || connection.getServers().every(({ reconnects }) => reconnects > 2))
      assert.strictEqual(reconnections(), 0)
      assert.sameMembers(skipped(), ports.slice(1).map(warning))
      yield* start
      yield* until(() => reconnections() > 0)
      assert.strictEqual(connection.info.server_name, "s0")
    }).pipe(run)
  )

  it.live("gets no login that the listed server has refused", () =>
    Effect.gen(function* () {
      const { ports } = yield* cluster(ownCertificates, "localhost", ["first", "others", "others"])
      yield* client(`tls://first@127.0.0.1:${ports[0]}`).connect
      const { connect, skipped } = client(`tls://others@127.0.0.1:${ports[0]}`)
      assert.match((yield* Effect.flip(connect)).text, /authorization violation/i)
      assert.sameMembers(skipped(), ports.slice(1).map(warning))
    }).pipe(run)
  )

  const [names, ips] = ["name-only", "ip-only"].map((certificate) => [certificate, certificate, certificate])
  it.live.each([
    { has: "the listed name", certificates: names, listed: "localhost", announced: "127.0.0.1" },
    { has: "the listed name in lower case", certificates: names, listed: "LOCALHOST", announced: "127.0.0.1" },
    { has: "the listed IP address", certificates: ips, listed: "127.0.0.1", announced: "localhost" },
    { has: "the listed IP address in full", certificates: ips, listed: "127.1", announced: "127.0.0.1" },
    { has: "its own name, from --nats-ca", certificates: ownCertificates, listed: "127.0.0.1", settings: { ca } },
    {
      has: "its own IP address, from --nats-ca",
      certificates: ["name-only", "ip-only", "ip-only"],
      listed: "localhost",
      announced: "127.0.0.1",
      settings: { ca }
    }
  ])("is used if its certificate has $has", ({ announced = "localhost", certificates, listed, settings }) =>
    Effect.gen(function* () {
      const { kill, ports } = yield* cluster(certificates, announced)
      const { connect, skipped } = client(`tls://${listed}:${ports[0]}`, settings)
      const { reconnections } = yield* connect
      yield* kill
      yield* until(() => reconnections() > 0 || skipped().length > 0)
      assert.deepStrictEqual(skipped(), [])
    }).pipe(run)
  )

  it.live("is used after its restart if its certificate from --nats-ca has the listed name", () =>
    Effect.gen(function* () {
      const { kill, ports, start } = yield* cluster(names, "127.0.0.1")
      // Each restart moves `kill` on to the next server, so the listed server is killed last.
      yield* Effect.andThen(kill, start)
      const { connect, skipped } = client(`tls://localhost:${ports[0]}`, { ca })
      const { connection, reconnections } = yield* connect
      for (const restarted of ports.slice(1)) {
        const isAnnounced = () => connection.getServers().some(({ port }) => port === restarted)
        yield* kill
        yield* until(() => !isAnnounced())
        yield* start
        yield* until(isAnnounced)
      }
      yield* kill
      yield* until(() => reconnections() > 0 || connection.getServers().every(({ reconnects }) => reconnects > 2))
      assert.strictEqual(reconnections(), 1)
      assert.deepStrictEqual(skipped(), [])
    }).pipe(run)
  )

  it.live(
    "gets no login if its certificate from --nats-ca names neither a listed host nor its own, and is logged",
    () =>
      Effect.gen(function* () {
        const { kill, ports } = yield* cluster(ownCertificates, "127.0.0.1")
        const { connect, skipped } = client(`tls://127.0.0.1:${ports[0]}`, { ca })
        const { connection, reconnections } = yield* connect
        yield* kill
        yield* until(() => reconnections() > 0 || connection.getServers().every(({ reconnects }) => reconnects > 2))
        assert.strictEqual(reconnections(), 0)
        assert.sameMembers(
          skipped(),
          ports.slice(1).map((port) => warning(port).replace("localhost", "127.0.0.1"))
        )
      }).pipe(run)
  )

  it.live("is used with a public certificate of its own once it is listed", () =>
    Effect.gen(function* () {
      const { kill, ports } = yield* cluster(ownCertificates, "localhost")
      const { connect, skipped } = client(`tls://127.0.0.1:${ports[0]},tls://localhost:${ports[1]}`)
      // The client begins with a random server of the list.
      const { reconnections } = yield* Effect.repeat(connect, {
        until: ({ connection }) => connection.info.server_name === "s0"
      })
      yield* kill
      yield* until(() => reconnections() > 0 || skipped().length > 0)
      assert.deepStrictEqual(skipped(), [])
    }).pipe(run)
  )
})
