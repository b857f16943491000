/**
 * Runs an application of Effect's cluster in a simulated data centre.
 *
 * The application's layer runs as in production, and so does all of `effect/cluster`: sharding, runners, and the SQL
 * storages. Only the platform is simulated: sockets, the database server, clocks and random numbers.
 */
import { Cause, Duration, Effect, Exit, Fiber, Latch, Layer, Option, References, Scope, type Types } from "effect"
import {
  type MessageStorage,
  RunnerAddress,
  RunnerHealth,
  Runners,
  type Sharding,
  ShardingConfig,
  SocketRunner,
  SqlMessageStorage,
  SqlRunnerStorage
} from "effect/cluster"
import * as Digest from "effect/crypto/Digest"
import { RpcSerialization } from "effect/rpc"
import type { SqlClient } from "effect/sql"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { Transport } from "../../../src/services/transport/Transport.ts"
import * as Recorder from "../../world/clients/Recorder.ts"
import * as Faults from "../../world/faults/Faults.ts"
import type { Intervention } from "../../world/faults/Intervention.ts"
import * as Nemesis from "../../world/faults/Nemesis.ts"
import type { NodeFailed } from "../../world/hosts/NodeFailed.ts"
import type { RunningNode } from "../../world/hosts/NodeHost.ts"
import * as Simulation from "../../run/Simulation.ts"
import type { TestRecord } from "../../run/TestProgram.ts"
import { nodeIds } from "../../run/TestOptions.ts"
import * as FiberOrder from "../../world/time/FiberOrder.ts"
import * as Seeds from "../../world/time/Seeds.ts"
import * as Connections from "./Connections.ts"
import * as Database from "./Database.ts"
import * as Sockets from "./Sockets.ts"
import { withMathRandom } from "./withMathRandom.ts"

/** The services that `NodeClusterSocket.layer` and a SQL client provide to an application in production. */
export type Platform = Sharding.Sharding | Runners.Runners | MessageStorage.MessageStorage | SqlClient.SqlClient

export interface Options<Size extends number = number> {
  /** The number of runners. */
  readonly runners: Size
  /** The mean time that a packet takes, 2 ms by default. */
  readonly latency?: Duration.Input
  /** The simulated time that the program may take, and then its finalizers. An hour by default. */
  readonly timeLimit?: Duration.Input
  /** Whether the seed decides the order of fibers. By default `GLOMERS_FIBERS`, or else `random`. */
  readonly fibers?: FiberOrder.Mode
  /** The cluster's settings, as in production. */
  readonly shardingConfig?: Partial<ShardingConfig.ShardingConfig["Service"]>
}

/**
 * The kinds of faults that strike runners. A deploy shuts a runner down and restarts it later. With `partition-long`,
 * half of the partitions outlast the shard locks, so runners lose shards whose entities may still run.
 */
export const kinds = ["crash", "deploy", "pause", "partition", "partition-one-way", "partition-long", "clock"] as const

export interface ChaosOptions {
  /** All faults end after this time. */
  readonly seconds: number
  /** All kinds by default. */
  readonly kinds?: ReadonlyArray<(typeof kinds)[number]>
  /** The mean time between two actions of each kind, 10 seconds by default. */
  readonly interval?: Duration.Input
}

/** A process that runs the application. */
export interface Runner extends RunningNode {
  /** Asks the runner to shut down, as a deployment does. */
  readonly stop: Effect.Effect<void>
  /** Restarts the runner. If it is still running, it crashes first. */
  readonly restart: Effect.Effect<void, NodeFailed>
}

/** The runners, the database and the network of a simulated application. */
export interface DataCentre<Size extends number = number> extends Pick<
  Simulation.SimulatedCluster,
  "partition" | "heal" | "journal"
> {
  readonly runners: Readonly<Types.TupleOf<Size, Runner>>
  readonly database: {
    readonly id: string
    /** Queries the database immediately, bypassing the network and the lock of an open transaction. */
    query(sql: string, ...params: ReadonlyArray<string | number | null>): ReadonlyArray<Record<string, unknown>>
  }
  /** Injects random faults. Completes when all faults have ended and every runner is up. An interruption ends them. */
  chaos(options: ChaosOptions): Effect.Effect<void, NodeFailed>
  /**
   * The numbers from 0 to `count - 1`, one for each independent action of the program. A program that fails is repeated
   * with fewer numbers, to find the smallest failing test.
   */
  inputs(count: number): ReadonlyArray<number>
}

/** The random choices of a test. Missing parts follow from the seed. */
export interface Case {
  readonly seed: string
  /** The faults of all calls to `chaos`, timed in seconds since the program began. */
  readonly faults?: ReadonlyArray<Intervention>
  readonly inputs?: ReadonlyArray<number>
}

/** How a program ended, and the case that repeats it. */
export interface FinishedRun<A, E> {
  readonly exit: Exit.Exit<A, E>
  readonly record: TestRecord
  readonly repeated: Required<Case>
}

/**
 * Runs a program beside a cluster of this application. The program is a member of the cluster that owns no shards, so
 * it calls entities and workflows as a web server of production would. It begins once every runner has its shards.
 * Idle time is skipped.
 */
export const run = <A, E, const Size extends number, A2, E2>(
  application: Layer.Layer<A, E, Platform>,
  {
    fibers: mode = FiberOrder.fromEnvironment(),
    latency = "2 millis",
    runners,
    shardingConfig,
    timeLimit = "1 hour"
  }: Options<Size>,
  { faults: chosen, inputs: some, seed }: Case,
  program: (dataCentre: DataCentre<Size>) => Effect.Effect<A2, E2, A | Platform | Scope.Scope>,
  future: Seeds.Future = { fromNanos: Number.POSITIVE_INFINITY, seed }
): Effect.Effect<FinishedRun<A2, E | E2 | NodeFailed>> =>
  Effect.gen(function* () {
    const random: Seeds.Sources = Seeds.sourcesOf(seed, future, () => time.nowNanos(), false)
    const fibers = yield* FiberOrder.make(mode ?? "random", random)
    const portOf = Connections.make()

    const areUp = Latch.makeUnsafe(false)
    let starting = runners as number
    const onUp = () => {
      starting -= 1
      return starting === 0 ? areUp.open : Effect.void
    }
    const main = Effect.fnUntraced(function* (id: NodeId) {
      const { run, sendUnsafe } = yield* Transport
      const port = portOf(id, sendUnsafe)
      yield* Effect.forkChild(run((message) => Effect.sync(() => port.onMessage(message))))
      const runnerAddress = Option.some(RunnerAddress.make(id, 34_431))
      const member = Layer.provideMerge(application, platform(port, { ...shardingConfig, runnerAddress }))
      const up = Layer.effectDiscard(Effect.suspend(onUp))
      const launched = Layer.launch(Layer.provide(up, member))
      // A process that ends is started again, unless the application cannot start at all.
      const supervised: Effect.Effect<never, E> = Effect.catchCause(launched, (cause) =>
        starting <= 0 && !Cause.hasInterruptsOnly(cause)
          ? Effect.logError("ended, and starts again", cause).pipe(Effect.delay("1 second"), Effect.andThen(supervised))
          : Effect.failCause(cause)
      )
      return yield* supervised
    })

    const links = { latency, latencyDistribution: "exponential", model: "tcp" } as const
    const world = Simulation.make({ main }, { seed, random, fibers, ...links })
    const { host, network, time } = world
    const attach = (name: string) => {
      const id = NodeId.make(name)
      const port = portOf(id, network.send)
      network.attach(id, port.onMessage)
      return port
    }
    const database = Database.serve(attach(Database.hostName), time)
    const port = attach("web")
    let recorder = Recorder.make(time)
    const inflicted: Array<ReadonlyArray<Intervention>> = chosen === undefined ? [] : [chosen]
    const given = new Set<number>()
    const lockExpiration = Duration.fromInputUnsafe(
      { ...ShardingConfig.defaults, ...shardingConfig }.shardLockExpiration
    )

    const dataCentreOf = (nodes: ReadonlyArray<Runner>): DataCentre<Size> => {
      const cluster = {
        nodes,
        network,
        restartNode: (id: NodeId) => nodes.find((node) => node.id === id)!.restart
      }
      recorder = Recorder.make(time)
      const faults = Faults.make(cluster, recorder.record)
      return {
        ...Simulation.linksOf(network),
        journal: network.journal,
        runners: nodes as unknown as Types.TupleOf<Size, Runner>,
        database: { id: Database.hostName, query: Database.query(database) },
        inputs: (count) => {
          const numbers = Array.from({ length: count }, (_, index) => index)
          const left = some === undefined ? numbers : numbers.filter((number) => some.includes(number))
          left.forEach((number) => given.add(number))
          return left
        },
        chaos: Effect.fnUntraced(function* ({ interval = "10 seconds", kinds: asked = kinds, seconds }) {
          const beganSeconds = Math.floor((time.nowNanos() - recorder.originNanos) / 1e3) / 1e6
          const now = (chosen ?? []).flatMap((each) =>
            "seconds" in each && each.seconds >= beganSeconds && each.seconds <= beganSeconds + seconds
              ? [{ ...each, seconds: each.seconds - beganSeconds }]
              : []
          )
          const nemesis = Nemesis.withFaults(
            {
              kinds: asked.map((kind) => (kind === "partition-long" ? "partition" : kind)),
              interval: Duration.fromInputUnsafe(interval),
              network,
              nodes,
              others: [NodeId.make(Database.hostName)],
              clockSkew: Duration.minutes(1),
              longPartition: asked.includes("partition-long") ? lockExpiration : undefined,
              random: random("nemesis")
            },
            faults
          )
          inflicted.push(nemesis.done)
          const { heal, run } = chosen === undefined ? nemesis : Faults.makeInterventions(now, nodes, faults)
          yield* Effect.raceFirst(Effect.andThen(run, Effect.never), Effect.sleep(Duration.seconds(seconds))).pipe(
            // The program's finalizers may still need the cluster.
            Effect.onInterrupt(() => Effect.ignore(heal))
          )
          yield* heal
        }, withoutPreemption)
      }
    }

    let logs: TestRecord["logs"] = {}
    const test = Effect.gen(function* () {
      const nodes = yield* Effect.forEach(nodeIds(runners), (id) =>
        Effect.map(host.start(id), (node) => ({ ...node, restart: Effect.andThen(node.crash, node.restart) }) as Runner)
      )
      const limited = inOwnScope(
        Effect.suspend(() => program(dataCentreOf(nodes))),
        Duration.fromInputUnsafe(timeLimit)
      )
      return yield* Effect.delay(areUp.await, settledAfter).pipe(
        Effect.andThen(limited),
        Effect.provide(
          Layer.provideMerge(application, platform(port, { ...shardingConfig, runnerAddress: Option.none() }))
        ),
        Effect.provideService(References.MinimumLogLevel, "Error"),
        Effect.raceFirst(Effect.raceAllFirst(nodes.map(({ failure }) => failure))),
        Effect.ensuring(
          Effect.map(Effect.all(Object.fromEntries(nodes.map(({ id, log }) => [id, log]))), (lines) => (logs = lines))
        )
      )
    })
    // Runners draw their identity from `Math.random` until they are registered.
    const simulation = withMathRandom(world.run(Effect.scoped(test)), random("Math.random").nextDoubleUnsafe)
    return {
      exit: yield* Effect.exit(simulation),
      record: { history: recorder.history, journal: network.journal, originNanos: recorder.originNanos, logs },
      repeated: { seed, faults: inflicted.flat(), inputs: [...given] }
    }
  }).pipe(Effect.scoped)

/**
 * Runs a program, and then its finalizers, while the cluster is still up. Each of the two has the time limit.
 * Finalizers cannot be interrupted, so they run in a fiber that can be left behind.
 */
const inOwnScope = <A, E, R>(program: Effect.Effect<A, E, R>, limit: Duration.Duration) => {
  const limited = (problem: string) =>
    Effect.timeoutOrElse({
      duration: limit,
      orElse: () => Effect.die(new Error(`${problem} after ${Duration.format(limit)}`))
    })
  return Effect.acquireUseRelease(
    Scope.make(),
    (scope) => Scope.provide(program, scope).pipe(limited("has not ended")),
    (scope, exit) =>
      Effect.forkDetach(Scope.close(scope, exit)).pipe(
        Effect.flatMap(Fiber.join),
        limited("has a finalizer that has not ended")
      )
  )
}

/** Chaos takes no turns from the order of fibers, so drawn faults and their replay get the same order. */
const withoutPreemption = <E>(chaos: Effect.Effect<void, E>): Effect.Effect<void, E> =>
  Effect.provideService(chaos, References.PreventSchedulerYield, true)

/** The cluster's layers, as in production. Without an address, a member owns no shards. */
const platform = (port: Connections.Port, config: Partial<ShardingConfig.ShardingConfig["Service"]>) => {
  const health = RunnerHealth.layerPing.pipe(Layer.provide(Runners.layerRpc))
  const runner = Option.isNone(config.runnerAddress ?? Option.none())
    ? SocketRunner.layerClientOnly
    : SocketRunner.layer.pipe(Layer.provide([health, Sockets.server(port)]))
  return runner.pipe(
    Layer.provideMerge(SqlMessageStorage.layer),
    Layer.provide([Sockets.client(port), Layer.orDie(SqlRunnerStorage.layer), Digest.layerWebCrypto]),
    Layer.provide(ShardingConfig.layer(config)),
    Layer.provideMerge(Database.client(port)),
    Layer.provide(RpcSerialization.layerNdjson)
  )
}

/** Runners distribute the shards a few seconds after they have started. */
const settledAfter = "10 seconds"
