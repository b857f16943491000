/**
 * A real `nats-server` for tests, on a reserved port of the loopback interface. It keeps its data when it is killed and
 * restarted.
 *
 * ```ts
 * describe.skipIf(!NatsServer.isInstalled)("…", () => {
 *   it.live("…", () => program.pipe(Effect.provide(NatsServer.layerConnected)))
 * })
 * ```
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Context, Duration, Effect, FileSystem, Layer, References, Result, Schedule, Schema } from "effect"
import { ReconnectWait } from "../nats/connect.ts"
import { Nats } from "../nats/Nats.ts"
import * as Settings from "../nats/Settings.ts"
import * as Ports from "./Ports.ts"

/** Debian installs it in a folder that is only in root's `PATH`. */
export const env = { ...process.env, PATH: `${process.env["PATH"]}:/usr/sbin` }

/** Whether `nats-server` is installed. Tests that need it are skipped otherwise, and log the reason. */
export const isInstalled = Result.isSuccess(
  Result.try(() => execFileSync("nats-server", ["--version"], { env, stdio: "ignore" }))
)

if (!isInstalled) {
  console.warn("What needs a NATS server is not tested: there is no nats-server (apt-get install nats-server)")
}

/** A server that a test controls. */
export class NatsServer extends Context.Service<
  NatsServer,
  {
    readonly url: string
    /** The ids of its first processes. */
    readonly pids: ReadonlyArray<number>
    /** Kills its process, like a power failure. */
    readonly kill: Effect.Effect<void>
    /** Stops all its traffic until it is killed, like a cut cable. */
    readonly freeze: Effect.Effect<void>
    /** Restarts it on the same port, with its data. */
    readonly start: Effect.Effect<void>
    /** Kills it and copies its data. Returns the effect that brings this state back, which needs the server killed. */
    readonly backUp: Effect.Effect<Effect.Effect<void>>
  }
>()("workbench/testbed/NatsServer") {}

/** Starts a server, with optional further arguments, and kills it when the scope closes. */
export const layer = (args: ReadonlyArray<string> = []): Layer.Layer<NatsServer> =>
  Layer.effect(
    NatsServer,
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const folder = yield* Effect.orDie(fileSystem.makeTempDirectoryScoped({ prefix: "glomers-nats-" }))
      const [reserved] = yield* Ports.reserve(1)
      let running: Running | undefined
      const kill = Effect.suspend(() => (running === undefined ? Effect.void : ended(running)))
      yield* Effect.addFinalizer(() => kill)
      const { child, port } = (running = yield* start(folder, reserved!, args))
      return NatsServer.of({
        url: `nats://127.0.0.1:${port}`,
        pids: [child.pid!],
        kill,
        freeze: Effect.suspend(() => (running === undefined ? Effect.void : freeze(running.child))),
        backUp: Effect.gen(function* () {
          yield* kill
          const backup = `${folder}.backup`
          yield* fileSystem.copy(folder, backup)
          return Effect.orDie(
            Effect.andThen(fileSystem.remove(folder, { recursive: true }), fileSystem.rename(backup, folder))
          )
        }).pipe(Effect.orDie),
        start: start(folder, port, args).pipe(
          Effect.provideService(FileSystem.FileSystem, fileSystem),
          Effect.map((started) => void (running = started))
        )
      })
    })
  ).pipe(Layer.provide(NodeServices.layer))

/** Starts a server, possibly one of several that do not know each other, and kills it when the scope closes. */
export const make = (args: ReadonlyArray<string> = []) => Effect.map(Layer.build(layer(args)), Context.get(NatsServer))

/** Like {@link make}, with the text of a configuration file. */
export const configured = Effect.fnUntraced(
  function* (configuration: string) {
    const fileSystem = yield* FileSystem.FileSystem
    const file = yield* fileSystem.makeTempFileScoped()
    yield* fileSystem.writeFileString(file, configuration)
    return { ...(yield* make(["-c", file])), file }
  },
  Effect.provide(NodeServices.layer),
  Effect.orDie
)

/**
 * A cluster of three servers. `kill` kills the next of them each time, and `start` restarts it. JetStream stores data
 * on all of them only if asked to.
 */
export const layerThree = (args: Arguments = []): Layer.Layer<NatsServer> =>
  Layer.effect(
    NatsServer,
    Effect.gen(function* () {
      const routes = (yield* Ports.reserve(3)).map((port) => `nats://127.0.0.1:${port}`)
      const servers = yield* Effect.forEach(
        routes,
        (route, index) => {
          const name = ["-n", `s${index}`, "--cluster_name", "three", "--cluster", route, "--routes", routes.join(",")]
          const own = typeof args === "function" ? args(index) : args
          return make([...name, ...own])
        },
        { concurrency: "unbounded" }
      )
      let next = 0
      const current = (act: (server: NatsServer["Service"]) => Effect.Effect<void>) =>
        Effect.suspend(() => act(servers[next % servers.length]!))
      return NatsServer.of({
        url: servers.map(({ url }) => url).join(","),
        pids: servers.flatMap(({ pids }) => pids),
        kill: current(({ kill }) => kill),
        freeze: current((server) => server.freeze),
        start: Effect.andThen(
          current(({ start }) => start),
          Effect.sync(() => void next++)
        ),
        backUp: Effect.die("each server of a cluster has a folder of its own")
      })
    })
  )

/** The arguments of all servers, or of the server with an index. */
type Arguments = ReadonlyArray<string> | ((index: number) => ReadonlyArray<string>)

/** The address of a valid URL. */
export const addressOf = (url: string): Settings.Address => Result.getOrThrow(Settings.parse(url))

/** A connection to the test's server. */
const layerConnection = Layer.unwrap(Effect.map(NatsServer, ({ url }) => Nats.layer({ address: addressOf(url) }))).pipe(
  Layer.provide([NodeServices.layer, Layer.succeed(ReconnectWait, Duration.millis(20))]),
  Layer.orDie
)

/** A server, and a connection to it. Lost connections are not logged, since tests cause them on purpose. */
export const layerConnected = connected(layer())

/** Like {@link layerConnected}, with the text of a configuration file. */
export const layerConfigured = (configuration: string) => connected(Layer.effect(NatsServer, configured(configuration)))

/** Like {@link layerConnected}, with a store that is full after 1 MB. */
export const layerSmall = layerConfigured("jetstream { max_file_store: 1MB }")

/** Like {@link layerConnected}, with three servers. */
export const layerThreeConnected = connected(layerThree())

function connected(server: Layer.Layer<NatsServer>) {
  return Layer.provideMerge(layerConnection, Layer.merge(server, Layer.succeed(References.MinimumLogLevel, "Error")))
}

/** Stops a process, and waits for that: its threads go on answering until one of them has received the signal. */
const freeze = Effect.fnUntraced(function* (child: ChildProcess): Effect.fn.Return<void> {
  const state = Effect.sync(() => execFileSync("ps", ["-o", "stat=", "-p", String(child.pid)], { encoding: "utf8" }))
  if (child.kill("SIGSTOP")) {
    yield* Effect.repeat(state, { until: (text) => text.includes("T"), schedule: Schedule.spaced("1 milli") })
  }
})

interface Running {
  readonly child: ChildProcess
  readonly port: number
}

const start = Effect.fnUntraced(function* (folder: string, port: number, args: ReadonlyArray<string>) {
  const fileSystem = yield* FileSystem.FileSystem
  const child = spawn(
    "nats-server",
    ["-a", "127.0.0.1", "-p", String(port), "-js", "-sd", folder, "--ports_file_dir", folder, ...args],
    { env, stdio: ["ignore", "ignore", "pipe"] }
  )
  let endOfLog = ""
  child.stderr.setEncoding("utf8").on("data", (text: string) => (endOfLog = (endOfLog + text).slice(-1000)))
  const exited = Effect.callback<never>((resume) => {
    child.once("close", (code) =>
      resume(Effect.die(new Error(`nats-server ${args.join(" ")} exited with ${code}:\n${endOfLog}`)))
    )
  })
  // The server writes its port to this file when it accepts connections.
  const ports = yield* fileSystem.readFileString(`${folder}/nats-server_${child.pid}.ports`).pipe(
    Effect.flatMap(decodePorts),
    Effect.retry(Schedule.spaced("20 millis")),
    Effect.timeout("20 seconds"),
    Effect.orDie,
    Effect.raceFirst(exited),
    Effect.onError(() => ended({ child }))
  )
  return { child, port: Number(new URL(ports.nats[0]!).port) }
})

const ended = ({ child }: Pick<Running, "child">): Effect.Effect<void> =>
  Effect.callback((resume) => {
    if (child.exitCode !== null || child.signalCode !== null) {
      resume(Effect.void)
    } else {
      child.once("exit", () => resume(Effect.void))
      child.kill("SIGKILL")
    }
  })

const decodePorts = Schema.decodeUnknownEffect(
  Schema.fromJsonString(Schema.Struct({ nats: Schema.NonEmptyArray(Schema.String) }))
)
