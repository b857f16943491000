/** Ports of the loopback interface for servers that start later, or that restart. */
import { createSocket } from "node:dgram"
import { createServer } from "node:net"
import { Effect, Random, type Scope } from "effect"

/**
 * Free ports that no other test gets until the scope closes, even while nothing listens on them. They are below 32,768,
 * because the system gives higher ports to any program that connects somewhere or listens on port 0.
 */
export const reserve = (count: number): Effect.Effect<Array<number>, never, Scope.Scope> =>
  Random.nextIntBetween(20_000, 32_767).pipe(
    Effect.tap(claim),
    Effect.tap(checkIsFree),
    Effect.retry({ times: 100 }),
    Effect.orDie,
    Effect.replicateEffect(count)
  )

/** Holds the UDP port of that number. That excludes the tests in other processes, and leaves the TCP port free. */
const claim = Effect.fnUntraced(function* (port: number): Effect.fn.Return<void, Error, Scope.Scope> {
  const socket = yield* Effect.acquireDisposable(Effect.sync(() => createSocket("udp4")))
  yield* Effect.callback<void, Error>((resume) => {
    socket.once("error", (error) => resume(Effect.fail(error))).bind(port, "127.0.0.1", () => resume(Effect.void))
  })
})

const checkIsFree = (port: number): Effect.Effect<void, Error> =>
  Effect.callback((resume) => {
    const server = createServer((socket) => socket.destroy()).once("error", (error) => resume(Effect.fail(error)))
    server.listen(port, "127.0.0.1", () => server.close(() => resume(Effect.void)))
  })
