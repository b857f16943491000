/**
 * `npm run bench -- chaos`: five clusters of processes on a `nats-server` of this machine. Meanwhile their nodes are
 * killed, moved to other processes, paused, and given wrong clocks, and some miss 20 MiB. Every two minutes the server
 * returns with its state of ten seconds ago, as from a backup. In the end, all nodes must have every acknowledged write
 * once.
 *
 * 5b keeps its data only in the server, so it has a server of its own, which falls back while two nodes only read.
 */
import {
  Array,
  Clock,
  Console,
  Duration,
  Effect,
  FileSystem,
  Latch,
  Layer,
  Random,
  Schedule,
  Schema,
  Semaphore
} from "effect"
import { Command, Flag } from "effect/cli"
import { ChildProcess } from "effect/process"
import { NodeId } from "../../src/protocol/NodeId.ts"
import { ClusterName } from "../nats/NatsCluster.ts"
import * as NatsNode from "../nats/NatsNode.ts"
import { sendSignal } from "../world/hosts/process/Process.ts"
import * as Text from "../plan/Text.ts"
import * as NatsServer from "../testbed/NatsServer.ts"
import { untilUp } from "./untilUp.ts"
import { longValues, workloads, type Written } from "./chaos/workloads.ts"

const nodes = ["n0", "n1", "n2"].map((name) => NodeId.make(name))
const wrongClock = import.meta.resolve("./chaos/wrongClock.mjs")

class Anomalies extends Schema.TaggedError<Anomalies>()("Anomalies", {}) {
  override readonly message = "a cluster has lost writes, or has them twice"
}

/** An unanswered read proves no loss, so it is repeated. A node that never answers ends the bench with its error. */
const untilAnswered = <A, E>(read: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.retry(read, { times: 60, schedule: Schedule.spaced("1 second") })

interface Options {
  readonly clients: number
  readonly minutes: number
  readonly pauseMillis: number
  readonly skewSeconds: number
}

/** Runs a cluster, its clients and its faults, and then compares the values on its nodes with the writes. */
const runCluster = Effect.fn("bench.chaos.cluster")(function* (
  { challenge, compare, long, owner, write }: (typeof workloads)[number],
  { clients, minutes, pauseMillis, skewSeconds }: Options,
  turns: Semaphore.Semaphore
) {
  const server = yield* NatsServer.NatsServer
  const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped({ prefix: "glomers-chaos-" })
  const cluster = ClusterName.make(`chaos-${challenge}`)

  /** Starts a process as a node, and waits until it is up. */
  const start = Effect.fnUntraced(function* (node: NodeId, skew = 0) {
    const there = ["--nodes", "3", "--node", node, "--cluster", cluster, "--transport", server.url]
    const stored = ["--durability", "synced", "--data-dir", folder]
    const process = yield* ChildProcess.make("node", ["dist/glomers.mjs", "node", challenge, ...there, ...stored], {
      extendEnv: true,
      env: skew === 0 ? {} : { CLOCK_SKEW: String(skew), NODE_OPTIONS: `--import=${wrongClock}` },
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
  const faults = { kills: 0, moves: 0, pauses: 0, "wrong clocks": 0, "falls back": 0 }
  const writing = yield* Latch.make(true)
  let lostEarlier = 0
  const longIndexes = long === undefined ? [] : Array.makeBy(longValues, (index) => index)

  const writeOnce = Effect.gen(function* () {
    const began = yield* Clock.currentTimeMillis
    const node = nodes[yield* Random.nextIntBetween(0, nodes.length - 1)]!
    const value = ++written.attempted
    yield* write(client, node, value)
    written.acknowledged.add(value)
    millis.push((yield* Clock.currentTimeMillis) - began)
  }).pipe(Effect.ignore, writing.whenOpen, Effect.andThen(Effect.sleep(pauseMillis)))

  const restartAll = Effect.forEach(nodes, (node, index) =>
    Effect.map(start(node), (process) => (processes[index] = process))
  )
  const compareAll = Effect.forEach(nodes, (node) =>
    untilAnswered(compare(client, node, written)).pipe(
      // Nodes may need some time to exchange the writes that they have missed.
      Effect.repeat({
        until: ({ extra, lost }) => lost + extra === 0,
        times: 60,
        schedule: Schedule.spaced("1 second")
      })
    )
  )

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
  /**
   * The server loses writes of the owner that the other nodes have read. These writes do not count as acknowledged. All
   * writes before the backup and after the server's return do.
   */
  const fallBackBehindReaders = Effect.fnUntraced(function* (owner: NodeId) {
    const patiently = Effect.retry(Schedule.spaced("1 second"))
    // Longer than a call waits for its reply.
    const stopWriting = Effect.andThen(writing.close, Effect.sleep("5 seconds"))
    faults["falls back"] += 1
    yield* stopWriting
    const restore = yield* server.backUp
    yield* server.start
    yield* Effect.replicateEffect(patiently(Effect.suspend(() => write(client, owner, ++written.attempted))), 10)
    // The other nodes read the log from the store only while its owner is silent.
    yield* processes[nodes.indexOf(owner)]!.kill({ killSignal: "SIGKILL" })
    for (const reader of nodes.filter((node) => node !== owner)) {
      yield* patiently(compare(client, reader, written))
    }
    yield* Effect.all([server.kill, restore, server.start, writing.open, Effect.sleep("10 seconds"), stopWriting])
    // Compares now, because later writes would fill a gap in the log and hide it.
    yield* restartAll
    lostEarlier += Math.max(...(yield* compareAll).map(({ lost }) => lost))
    yield* writing.open
  }, Effect.uninterruptible)
  const round =
    owner === undefined
      ? disturb
      : Effect.andThen(fallBackBehindReaders(owner(nodes)), Effect.replicateEffect(disturb, 8, { discard: true }))

  yield* long === undefined ? Effect.void : turns.withPermits(1)(missMuch)
  yield* Effect.forever(turns.withPermits(1)(round)).pipe(
    Effect.raceFirst(Effect.all(Array.replicate(Effect.forever(writeOnce), clients), { concurrency: "unbounded" })),
    Effect.timeoutOption(Duration.minutes(minutes))
  )

  // The server keeps its state, and clocks are right again, from here on.
  yield* turns.take(1)
  yield* restartAll
  const differences = yield* compareAll
  const hasLong = yield* Effect.forEach(nodes, (node) =>
    Effect.forEach(longIndexes, (index) => untilAnswered(long!.has(client, node, index)))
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
    isRight: lostEarlier + total(({ extra, lost }) => extra + lost) === 0 && hasLong.flat().every((has) => has),
    row: [
      challenge,
      (written.acknowledged.size / (60 * minutes)).toFixed(0),
      `${written.acknowledged.size} of ${written.attempted}`,
      quantile(0.5),
      quantile(0.99),
      (Math.max(...memory) / 1024).toFixed(0),
      Object.values(faults).join(", "),
      String(lostEarlier + total(({ lost }) => lost) + hasLong.flat().filter((has) => !has).length),
      String(total(({ extra }) => extra))
    ]
  }
}, Effect.scoped)

/**
 * The server loses its last ten seconds. No node is disturbed meanwhile, since values that only the store had are lost
 * with it.
 */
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
    pauseMillis: Flag.Int("pause").pipe(
      Flag.withDescription("Milliseconds between a client's writes"),
      Flag.withDefault(20)
    ),
    only: Flag.String("only").pipe(Flag.withDescription("Challenges, separated by commas"), Flag.withDefault("")),
    skewSeconds: Flag.Int("skew").pipe(
      Flag.withDescription("Maximum error of a wrong clock, in seconds"),
      Flag.withDefault(10)
    )
  },
  Effect.fn("bench.chaos")(
    function* (options) {
      const turns = yield* Semaphore.make(workloads.length)
      const chosen = workloads.filter(
        ({ challenge }) => options.only === "" || options.only.split(",").includes(challenge)
      )
      const run = (workload: (typeof workloads)[number]) =>
        workload.owner === undefined
          ? runCluster(workload, options, turns)
          : Effect.provide(
              runCluster(workload, options, Semaphore.makeUnsafe(1)),
              Layer.fresh(NatsServer.layerConnected)
            )
      const results = yield* Effect.forEach(chosen, run, { concurrency: "unbounded" }).pipe(
        Effect.raceFirst(Effect.forever(fallBack(turns)))
      )
      yield* Console.log(
        Text.table(
          [
            "",
            "writes/s",
            "acknowledged",
            "p50 ms",
            "p99 ms",
            "MB a node",
            "kills, moves, pauses, clocks, falls back",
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
