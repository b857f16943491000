/** Three real servers whose connections to each other pass through proxies, which can hold back their messages. */
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, FileSystem, Schedule } from "effect"
import * as NatsServer from "../../../testbed/NatsServer.ts"
import * as Ports from "../../../testbed/Ports.ts"

/**
 * The messages that wait on the links of one server. Raft and JetStream's API use the system account. From version 2.10
 * on, that account has its own TCP connection, which can resume later than the others. Older servers have a single
 * connection, on which the proxies tell the accounts apart by message.
 */
export type Held = "everything" | "the system account" | "nothing"

/** Starts the servers `s0`, `s1` and `s2`, and waits until they have elected the leader of their metadata. */
export const make = Effect.gen(function* () {
  const fileSystem = yield* FileSystem.FileSystem
  const folder = yield* fileSystem.makeTempDirectoryScoped()
  let cut: { readonly server: string; readonly held: Held } = { server: "", held: "nothing" }
  const releases = new Set<() => void>()

  /** Carries a connection that another server has made to the server `name`. */
  const carry = (near: Socket, name: string, port: number) => {
    const far = connect({ port, host: "127.0.0.1", noDelay: true })
    /** The first `INFO` of the other server, which names that server, and the account of a dedicated connection. */
    let info: { readonly server_name: string; readonly route_account?: string } | undefined
    const isOfSystem = (message: Buffer) => (info?.route_account ?? lineOf(message).split(" ")[1]) === "$SYS"
    const isHeld = (message: Buffer) =>
      [name, info?.server_name].includes(cut.server) &&
      (cut.held === "everything" || (cut.held === "the system account" && isOfSystem(message)))
    for (const [source, sink] of [[near, far] as const, [far, near] as const]) {
      const waiting: Array<Buffer> = []
      const pass = (message: Buffer) => void (isHeld(message) ? waiting.push(message) : sink.write(message))
      const release = () => waiting.splice(0).forEach(pass)
      releases.add(release)
      source.on("error", () => {}).on("close", () => sink.destroy())
      onMessages(source, (message) => {
        if (source === near && lineOf(message).startsWith("INFO ")) {
          info ??= JSON.parse(lineOf(message).slice("INFO ".length))
        }
        pass(message)
      })
    }
  }

  const ports: Array<number> = []
  const proxies = yield* Effect.forEach(names, (name, index) => listen((near) => carry(near, name, ports[index]!)))
  ports.push(...(yield* Ports.reserve(names.length)))
  // Two servers that dial each other at the same moment may end up without a working link, so they start in turn.
  const servers = yield* Effect.forEach(names, (name, index) => {
    const routes = proxies.filter((_, other) => other !== index).map((proxy) => `nats://${proxy}`)
    const cluster = ["--cluster_name", "three", "--routes", routes.join(",")]
    const address = ["--cluster", `nats://127.0.0.1:${ports[index]}`, "--cluster_advertise", proxies[index]!]
    return NatsServer.make(["-n", name, "-l", `${folder}/${name}`, ...cluster, ...address])
  })

  const lastElections = Effect.forEach(names, (name) =>
    Effect.map(fileSystem.readFileString(`${folder}/${name}`), (log) => log.match(/.*metadata leader.*/g)?.at(-1) ?? "")
  )
  const metadataLeader = lastElections.pipe(
    Effect.flatMap((lines) => Effect.fromNullishOr(names[lines.findIndex((line) => line.includes("Self is new"))])),
    Effect.retry(Schedule.spaced("100 millis"))
  )
  return {
    urls: new Map(names.map((name, index) => [name, servers[index]!.url])),
    metadataLeader: yield* metadataLeader,
    hold: (server: string, held: Held) =>
      Effect.sync(() => {
        cut = { server, held }
        releases.forEach((release) => release())
      })
  }
}).pipe(Effect.provide(NodeServices.layer))

const names = ["s0", "s1", "s2"]

/** Listens on a free port until the scope closes, and returns the address. */
const listen = (onConnection: (socket: Socket) => void) =>
  Effect.acquireRelease(
    Effect.callback<Server>((resume) => {
      const server: Server = createServer({ noDelay: true }, onConnection)
      server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
    }),
    (server) => Effect.sync(() => server.close())
  ).pipe(Effect.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`))

/** Splits the protocol between servers into messages: a line, and after `RMSG` or `HMSG` a payload. */
const onMessages = (socket: Socket, onMessage: (message: Buffer) => void) => {
  let rest = Buffer.alloc(0)
  socket.on("data", (data: Buffer) => {
    rest = Buffer.concat([rest, data])
    while (rest.includes("\r\n")) {
      const line = lineOf(rest)
      const payload = /^[RH]MSG .* (\d+)$/.exec(line)?.[1]
      const length = line.length + 2 + (payload === undefined ? 0 : Number(payload) + 2)
      if (rest.length < length) {
        return
      }
      onMessage(rest.subarray(0, length))
      rest = rest.subarray(length)
    }
  })
}

const lineOf = (bytes: Buffer): string => bytes.toString("latin1", 0, bytes.indexOf("\r\n"))
