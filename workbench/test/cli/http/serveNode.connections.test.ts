import { connect } from "node:net"
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber, Logger, Scope } from "effect"
import { find } from "../../../../src/challenges/registry.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { serveNode } from "../../../cli/http/serveNode.ts"
import * as Ports from "../../../testbed/Ports.ts"

/** Serves a node that never answers, and opens a connection to it. */
const serve = Effect.fnUntraced(function* (challenge: string) {
  const [port] = yield* Ports.reserve(1)
  const scope = yield* Scope.fork(yield* Effect.scope)
  const received = yield* Deferred.make<void>()
  const network = { run: () => Effect.never, send: () => Effect.void, sendUnsafe: () => true }
  const lease = { node: NodeId.make("n0"), answering: <A>(call: A) => call }
  const transport = yield* serveNode({ host: "127.0.0.1", port: port! }, find(challenge), lease as never, network).pipe(
    Scope.provide(scope),
    Effect.provide(Logger.layer([]))
  )
  yield* Effect.forkScoped(
    transport.run(() => Effect.asVoid(Deferred.succeed(received, undefined))),
    { startImmediately: true }
  )
  const open = () => {
    const socket = connect(port!, "127.0.0.1").setEncoding("utf8")
    return { socket, response: Effect.promise(async () => (await socket.toArray()).join("")) }
  }
  return { open, received: Deferred.await(received), stop: Scope.close(scope, Exit.void) }
})

const [start, rest] = ["POST /echo HTTP/1.1\r\n", 'host: locks\r\ncontent-length: 10\r\n\r\n{"echo":1}']

const request = (headers: string) => `POST /other HTTP/1.1\r\nhost: locks\r\n${headers}\r\n\r\n`

describe("a request that offers an upgrade of the protocol", () => {
  it.live.each(["h2c", "websocket"])("to %s is answered, and its connection takes the next request", (protocol) =>
    Effect.gen(function* () {
      const { socket, response } = (yield* serve("1")).open()
      socket.write(request(`connection: upgrade\r\nupgrade: ${protocol}`))
      socket.once("readable", () => socket.write(request("connection: close")))
      assert.lengthOf((yield* response).match(/HTTP\/1.1 404/g)!, 2)
    })
  )
})

describe.each([
  ["a built-in node", "1"],
  ["a bridge", ""]
])("the HTTP server of %s, while it stops,", (_, challenge) => {
  it.live("calls the outcome of a running request unknown, and refuses a later request", () =>
    Effect.gen(function* () {
      const { open, received, stop } = yield* serve(challenge)
      const [later, running] = [open(), open()]
      later.socket.write(start)
      running.socket.write(start + rest)
      yield* received
      const stopping = yield* Effect.forkChild(stop)
      assert.match(yield* running.response, /^HTTP\/1.1 500 [^]*{"code":13,"text":"the node stopped/)
      later.socket.write(rest)
      assert.match(yield* later.response, /^HTTP\/1.1 503 [^]*{"code":11,"text":"this server is stopping"}/)
      yield* Fiber.join(stopping)
    })
  )
})
