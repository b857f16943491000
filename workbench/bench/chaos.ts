/**
 * `npm run bench -- chaos`: four clusters of processes on a `nats-server` of this machine. Meanwhile their nodes are
 * killed, moved to other processes, paused, and given wrong clocks, and some miss 20 MiB. Every two minutes the server
 * returns with its state of ten seconds ago, as from a backup. In the end, all nodes must have every acknowledged write
 * once.
 */
import { Array, Clock, Console, Duration, Effect, FileSystem, Layer, Random, Schedule, Schema, Semaphore } from "effect"
import { Command, Flag } from "effect/cli"
import { ChildProcess } from "effect/process"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { ClusterName } from "../nats/Cluster.ts"
import * as NatsNode from "../nats/NatsNode.ts"
import { sendSignal } from "../engine/nodes/process/Process.ts"
import * as Text from "../runner/Text.ts"
import * as NatsServer from "../test/nats/NatsServer.ts"
import { untilUp } from "./cluster/untilUp.ts"
import { longValues, workloads, type Written } from "./chaos/workloads.ts"

const nodes = ["n0", "n1", "n2"].map((name) => NodeId.make(name))

class Anomalies extends Schema.TaggedError<Anomalies>()("Anomalies", {}) {
  override readonly message = "a cluster has lost writes, or has them twice"
}

interface Options {
  readonly clients: number
  readonly minutes: number
  readonly skewSeconds: number
}

/** Runs a cluster, its clients and its faults, and then compares what its nodes have with what was written. */
const runCluster = Effect.fn("bench.chaos.cluster")(function* (
  { challenge, compare, long, write }: (typeof workloads)[number],
  { clients, minutes, skewSeconds }: Options,
  turns: Semaphore.Semaphore
) {
  const { url } = yield* NatsServer.NatsServer
  const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped({ prefix: "glomers-chaos-" })
  const cluster = ClusterName.make(`chaos-${challenge}`)

  /** Starts a process as a node, and waits until it is up. */
  const start = Effect.fnUntraced(function* (node: NodeId, skew = 0) {
    const there = ["--nodes", "3", "--node", node, "--cluster", cluster, "--transport", url]
    const stored = ["--durability", "synced", "--data-dir", folder]
    const process = yield* ChildProcess.make("node", ["dist/glomers.mjs", "node", challenge, ...there, ...stored], {
      extendEnv: true,
      env: skew === 0 ? {} : { CLOCK_SKEW: String(skew), NODE_OPTIONS: "--import=./bench/chaos/wrongClock.mjs" },
      stdin: "ignore",
      stdout: "ignore"
    })
    yield* untilUp(process)
    return process
  })

  const processes = yield* Effect.forEach(nodes, (node) => start(node), { concurrency: "unbounded" })
  const client = yield* NatsNode.makeClient(cluster)
  const written: Written = { attempted: 0, acknowledged: new Set() }
  const millis: Array<number> = []
  const faults = { kills: 0, moves: 0, pauses: 0, "wrong clocks": 0 }
  const longIndexes = long === undefined ? [] : Array.makeBy(longValues, (index) => index)

  const writeOnce = Effect.gen(function* () {
    const began = yield* Clock.currentTimeMillis
    const node = nodes[yield* Random.nextIntBetween(0, nodes.length - 1)]!
    const value = ++written.attempted
    yield* write(client, node, value)
    written.acknowledged.add(value)
    millis.push((yield* Clock.currentTimeMillis) - began)
  }).pipe(Effect.ignore, Effect.andThen(Effect.sleep("20 millis")))

  const disturb = Effect.gen(function* () {
    yield* Effect.sleep(Duration.seconds(yield* Random.nextIntBetween(1, 5)))
    const index = yield* Random.nextIntBetween(0, nodes.length - 1)
    const [process, node] = [processes[index]!, nodes[index]!]
    switch (yield* Random.nextIntBetween(0, 3)) {
      case 0:
        faults.kills += 1
        yield* process.kill({ killSignal: "SIGKILL" })
        processes[index] = yield* start(node)
        break
      case 1:
        faults.moves += 1
        processes[index] = yield* start(node)
        break
      case 2:
        // Longer than its lease.
        faults.pauses += 1
        yield* sendSignal(process, "SIGSTOP")
        yield* Effect.ensuring(Effect.sleep("8 seconds"), sendSignal(process, "SIGCONT"))
        break
      default:
        faults["wrong clocks"] += 1
        // The node moves to a process whose clock is wrong.
        processes[index] = yield* start(node, 1000 * (yield* Random.nextIntBetween(-skewSeconds, skewSeconds)))
    }
  })
  /** A node is away while the others take the long values. */
  const missMuch = Effect.gen(function* () {
    yield* processes[2]!.kill({ killSignal: "SIGKILL" })
    yield* Effect.forEach(longIndexes, (index) =>
      Effect.retry(long!.write(client, nodes[index % 2]!, index), Schedule.spaced("1 second"))
    )
    processes[2] = yield* start(nodes[2]!)
  })
  yield* long === undefined ? Effect.void : turns.withPermits(1)(missMuch)
  yield* Effect.forever(turns.withPermits(1)(disturb)).pipe(
    Effect.raceFirst(Effect.all(Array.replicate(Effect.forever(writeOnce), clients), { concurrency: "unbounded" })),
    Effect.timeoutOption(Duration.minutes(minutes))
  )

  // The server keeps its state, and clocks are right again, from here on.
  yield* turns.take(1)
  for (const [index, node] of nodes.entries()) {
    processes[index] = yield* start(node)
  }
  const differences = yield* Effect.forEach(nodes, (node) =>
    compare(client, node, written).pipe(
      Effect.orElseSucceed(() => ({ lost: written.acknowledged.size, extra: 0 })),
      // Nodes may need some time to exchange what they have missed.
      Effect.repeat({
        until: ({ extra, lost }) => lost + extra === 0,
        times: 60,
        schedule: Schedule.spaced("1 second")
      })
    )
  )
  const hasLong = yield* Effect.forEach(nodes, (node) =>
    Effect.forEach(longIndexes, (index) => Effect.orElseSucceed(long!.has(client, node, index), () => false))
  )
  const fileSystem = yield* FileSystem.FileSystem
  const memory = yield* Effect.forEach(processes, ({ pid }) =>
    Effect.map(fileSystem.readFileString(`/proc/${pid}/status`), (status) => Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]))
  )
  const sorted = millis.toSorted((a, b) => a - b)
  const quantile = (share: number) => String(sorted[Math.floor(sorted.length * share)])
  const total = (count: (difference: (typeof differences)[number]) => number) =>
    differences.reduce((sum, each) => sum + count(each), 0)
  return {
    isRight: total(({ extra, lost }) => extra + lost) === 0 && hasLong.flat().every((has) => has),
    row: [
      challenge,
      (written.acknowledged.size / (60 * minutes)).toFixed(0),
      `${written.acknowledged.size} of ${written.attempted}`,
      quantile(0.5),
      quantile(0.99),
      (Math.max(...memory) / 1024).toFixed(0),
      Object.values(faults).join(", "),
      String(total(({ lost }) => lost) + hasLong.flat().filter((has) => !has).length),
      String(total(({ extra }) => extra))
    ]
  }
}, Effect.scoped)

/** The server loses its last ten seconds. No node is disturbed meanwhile: what only the store had is lost with it. */
const fallBack = (turns: Semaphore.Semaphore) =>
  Effect.gen(function* () {
    const server = yield* NatsServer.NatsServer
    yield* Effect.sleep("2 minutes")
    yield* turns.withPermits(workloads.length)(
      Effect.gen(function* () {
        const restore = yield* server.backUp
        yield* server.start
        yield* Effect.sleep("10 seconds")
        yield* server.kill
        yield* restore
        yield* server.start
        yield* Effect.sleep("15 seconds")
      })
    )
  })

export const chaos = Command.make(
  "chaos",
  {
    minutes: Flag.Finite("minutes").pipe(Flag.withDescription("How long the faults last"), Flag.withDefault(10)),
    clients: Flag.Int("clients").pipe(Flag.withDescription("Clients of each cluster"), Flag.withDefault(4)),
    skewSeconds: Flag.Int("skew").pipe(
      Flag.withDescription("Maximum error of a wrong clock, in seconds"),
      Flag.withDefault(10)
    )
  },
  Effect.fn("bench.chaos")(
    function* (options) {
      const turns = yield* Semaphore.make(workloads.length)
      const results = yield* Effect.forEach(workloads, (workload) => runCluster(workload, options, turns), {
        concurrency: "unbounded"
      }).pipe(Effect.raceFirst(Effect.forever(fallBack(turns))))
      yield* Console.log(
        Text.table(
          [
            "",
            "writes/s",
            "acknowledged",
            "p50 ms",
            "p99 ms",
            "MB a node",
            "kills, moves, pauses, clocks",
            "lost",
            "extra"
          ],
          results.map(({ row }) => row)
        )
      )
      return yield* results.every(({ isRight }) => isRight) ? Effect.void : new Anomalies()
    },
    Effect.provide(Layer.fresh(NatsServer.layerConnected))
  )
).pipe(Command.withDescription("Kill, move and pause the nodes of clusters, and read back what they have acknowledged"))
