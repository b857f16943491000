import dns from "node:dns"
import { createServer } from "node:net"
import { createInterface } from "node:readline"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it, vi } from "@effect/vitest"
import { Array, Duration, Effect } from "effect"
import { ConnectTimeout } from "../../nats/connect.ts"
import { Nats } from "../../nats/Nats.ts"
import * as NatsServer from "../../testbed/NatsServer.ts"

/**
 * Imitates the greetings and logins of a cluster, because real servers disagree on its members only for moments.
 * `logins` has the index of the server for each login so far.
 */
const cluster = Effect.fnUntraced(function* ({ accepts, announces, size }) {
  const [ports, logins] = [[], []]
  for (let index = 0; index < size; index++) {
    const server = createServer((socket) => {
      const connect_urls = announces(index, logins).map((other) => `127.0.0.1:${ports[other]}`)
      socket.write(`INFO ${JSON.stringify({ version: "2.10.0", port: ports[index], connect_urls })}\r\n`)
      createInterface(socket)
        .on("error", () => socket.destroy())
        .on("line", (line) => {
          if (line.startsWith("CONNECT")) {
            logins.push(index)
          } else if (line === "PING") {
            socket.write(accepts(logins) ? "PONG\r\n" : "-ERR 'Authorization Violation'\r\n")
          }
        })
    })
    yield* Effect.callback((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void)))
    yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
    ports.push(server.address().port)
  }
  return { ports, logins }
})

/** The port of the server that accepts the login. */
const reachedFrom = (url: string) =>
  Effect.map(Nats, ({ connection }) => connection.info.port).pipe(
    Effect.provide(Nats.layer({ address: NatsServer.addressOf(url) })),
    Effect.provide(NodeServices.layer),
    Effect.provideService(ConnectTimeout, Duration.minutes(1))
  )

const grid = [3, 5].flatMap((size) => [
  { size, view: "only themselves", known: [] },
  { size, view: "themselves and the listed server", known: [0] }
])

describe.each(grid)("connecting to one of $size servers, of which the others announce $view", ({ known, size }) => {
  const all = Array.range(0, size - 1)
  const announces = (index) => (index === 0 ? all : [index, ...known])
  const announcesOnce = (index, logins) => (logins.length === 0 ? all : [index, ...known])

  it.live.each([
    { listed: "an IP address", host: "127.0.0.1" },
    { listed: "a name with two addresses", host: "localhost" }
  ])("succeeds from $listed if only the last server that is dialled accepts the login", ({ host }) =>
    Effect.gen(function* () {
      const accepts = (logins) => new Set(logins).size === size
      const { logins, ports } = yield* cluster({ size, announces, accepts })
      const found = Array.replicate({ address: "127.0.0.1", family: 4 }, 2)
      const lookup = vi.spyOn(dns, "lookup").mockImplementation((_name, _options, done) => done(null, found))
      yield* Effect.addFinalizer(() => Effect.sync(() => lookup.mockRestore()))
      assert.strictEqual(yield* reachedFrom(`nats://${host}:${ports[0]}`), ports[logins.at(-1)])
    })
  )

  it.live("reports a wrong login after every server has refused it", () =>
    Effect.gen(function* () {
      const { logins, ports } = yield* cluster({ size, announces, accepts: () => false })
      assert.include((yield* Effect.flip(reachedFrom(`nats://127.0.0.1:${ports[0]}`))).text, "Authorization Violation")
      assert.sameMembers(Array.dedupe(logins), all)
    })
  )

  it.live("reports a wrong login if servers leave the cluster before they are dialled", () =>
    Effect.gen(function* () {
      // A client that keeps dialling is let in at last, so the test fails instead of hanging.
      const { ports } = yield* cluster({
        size,
        announces: announcesOnce,
        accepts: (logins) => logins.length > 2 * size
      })
      assert.include((yield* Effect.flip(reachedFrom(`nats://127.0.0.1:${ports[0]}`))).text, "Authorization Violation")
    })
  )
})
