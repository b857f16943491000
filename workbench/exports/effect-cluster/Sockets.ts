/** Effect's sockets on simulated connections, in place of `NodeSocket` and `NodeSocketServer`. */
import { Effect, FiberSet, Latch, Layer, type Scope } from "effect"
import { Runners } from "effect/cluster"
import * as NetAddress from "effect/net/NetAddress"
import { RpcClient, RpcSerialization } from "effect/rpc"
import { Socket, SocketServer } from "effect/socket"
import type { Connection, Port, Receive } from "./Connections.ts"

/** A connection whose chunks can be awaited. */
interface Stream extends Pick<Socket.Reader, "pull"> {
  readonly connection: Connection<string>
  readonly receive: Receive<string>
}

const toStream = (connection: Connection<string>): Stream => {
  const chunks: Array<string> = []
  let isClosed = false
  let wake: (() => void) | undefined
  return {
    connection,
    receive: (chunk) => {
      if (chunk === undefined) {
        isClosed = true
      } else {
        chunks.push(chunk)
      }
      wake?.()
    },
    pull: Effect.callback((resume) => {
      wake = () => {
        const [first, ...others] = chunks.splice(0)
        if (first !== undefined || isClosed) {
          wake = undefined
          resume(first === undefined ? Effect.fail(closed) : Effect.succeed([first, ...others]))
        }
      }
      wake()
    })
  }
}

/** Accepts the connections of other runners. */
export const server = (port: Port): Layer.Layer<SocketServer.SocketServer> =>
  Layer.succeed(SocketServer.SocketServer, {
    address: NetAddress.unixPathAddress("simulated"),
    run: (handler) =>
      Effect.gen(function* () {
        // The handlers end with the server, and close their connections.
        const fork = yield* FiberSet.makeRuntime<any>()
        port.listen<string, string>((connection) => {
          const stream = toStream(connection)
          connection.send("accept", [], "")
          fork(Effect.ignoreCause(handler(toSocket(Effect.succeed(stream)))))
          return stream.receive
        })
        yield* Effect.addFinalizer(() => Effect.sync(() => port.listen()))
        return yield* Effect.never
      }).pipe(Effect.scoped)
  })

/** Connects to a runner, which takes a round trip. */
const connect = (port: Port, host: string) =>
  Effect.callback<Stream, Socket.SocketError>((resume) => {
    let stream: Stream | undefined
    const connection: Connection<string> = port.connect<string, string>(host, (chunk) => {
      if (stream !== undefined) {
        stream.receive(chunk)
      } else if (chunk === undefined) {
        resume(Effect.fail(failed("Unknown", "connection refused")))
      } else {
        stream = toStream(connection)
        resume(Effect.succeed(stream))
      }
    })
    return Effect.sync(connection.close)
  })

/** Connects to other runners, as `NodeClusterSocket.layerClientProtocol` does. */
export const client = (port: Port): Layer.Layer<Runners.RpcClientProtocol, never, RpcSerialization.RpcSerialization> =>
  Layer.effect(
    Runners.RpcClientProtocol,
    Effect.map(RpcSerialization.RpcSerialization, (serialization) => ({
      codecFor: serialization.codecFor,
      make: ({ host }) => {
        const connected = Effect.timeoutOrElse(connect(port, host), {
          duration: "1 second",
          orElse: () => Effect.fail(failed("Timeout", "connection timed out"))
        })
        return RpcClient.makeProtocolSocket().pipe(
          Effect.provideService(Socket.Socket, toSocket(connected)),
          Effect.provideService(RpcSerialization.RpcSerialization, serialization)
        )
      }
    }))
  )

/** A socket that connects whenever it is read. Writes wait for the connection. */
const toSocket = (open: Effect.Effect<Stream, Socket.SocketError, Scope.Scope>): Socket.Socket => {
  let current: Stream | undefined
  const isConnected = Latch.makeUnsafe(false)
  const write: Socket.Writer["write"] = (chunk) =>
    isConnected.whenOpen(
      Effect.sync(() =>
        Socket.isCloseEvent(chunk)
          ? current?.connection.close()
          : current?.connection.send(nameOf(String(chunk)), String(chunk).trim().split("\n"), String(chunk))
      )
    )
  return Socket.make({
    reader: Effect.gen(function* () {
      const stream = yield* Effect.acquireRelease(open, ({ connection }) =>
        Effect.sync(() => {
          connection.close()
          isConnected.closeUnsafe()
          current = undefined
        })
      )
      current = stream
      isConnected.openUnsafe()
      return { pull: stream.pull, upgrade: Socket.SocketUpgradeError.unsupported }
    }),
    writer: Effect.succeed({ write, writeAll: (chunks) => Effect.forEach(chunks, write, { discard: true }) })
  })
}

/** The name of the first call in these frames, such as `Account.Deposit`, or else their tag, such as `Pong`. */
const nameOf = (frames: string): string => {
  const [, entity, call] = /"entityType":"([^"]+)".*?"tag":"([^"]+)"/.exec(frames) ?? []
  const [, other] = /"tag":"([^"]+)"/.exec(frames) ?? /"_tag":"([^"]+)"/.exec(frames) ?? []
  return entity === undefined ? `${other}` : `${entity}.${call}`
}

const closed = new Socket.SocketError({ reason: new Socket.SocketCloseError({ code: 1000 }) })

const failed = (kind: "Unknown" | "Timeout", text: string) =>
  new Socket.SocketError({ reason: new Socket.SocketOpenError({ kind, cause: new Error(text) }) })
