/** Starts a cluster of a program, and executes typed or piped commands on it, line by line. */
import { Console, Duration, Effect, Fiber, Function, Option, Queue, Result, Stdio, Stream, Terminal } from "effect"
import * as WorkerThreads from "node:worker_threads"
import { type Body, MessageId } from "../../../../src/protocol/Message.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Client from "../../../world/clients/Client.ts"
import { applyGrudge, partitionInto } from "../../../world/faults/Targets.ts"
import * as Network from "../../../world/network/Network.ts"
import { topologies } from "../../../world/network/Topologies.ts"
import * as Cluster from "../../../world/hosts/Cluster.ts"
import * as Guest from "../../../world/guests/Guest.ts"
import * as ProgramFile from "../../../world/guests/ProgramFile.ts"
import * as Process from "../../../world/hosts/process/Process.ts"
import type { GuestNodes, ProcessNodes } from "../../../plan/TestPlan.ts"
import * as Simulation from "../../../run/Simulation.ts"
import { defaults, nodeIds } from "../../../run/TestOptions.ts"
import * as Services from "../../../world/stores/Services.ts"
import { realTime, type Timeline } from "../../../world/time/Timeline.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import type { AnyWorkload } from "../../../workloads/Workload.ts"
import { workloads } from "../../../workloads/Workloads.ts"
import * as ProgramFlags from "../../command-flags/ProgramFlags.ts"
import { CannotRun } from "../../../plan/CannotRun.ts"
import * as ThreadPool from "../../threads/ThreadPool.ts"
import * as Line from "./Line.ts"
import type { Input } from "../../command-flags/CommonFlags.ts"
import type { parameters } from "./command.ts"

/** Random choices are the same each time. */
const random = (name: string) => Seeds.random("0", name)

/** How long to wait for a reply, as clients do. */
const patience = Duration.seconds(5)

const mostShown = 50

/** Runs until the input ends or says `quit`. Fails with `CannotRun` if a node exits by itself. */
export const playCluster = Effect.fn("playCluster")(
  function* (input: Input<typeof parameters>) {
    const { args, bin, latency, nodeCount, simulated, topology, workload } = input
    const { rpcs, setup }: AnyWorkload = workloads[workload]
    const ids = nodeIds(Option.getOrElse(nodeCount, () => 3))
    const program = yield* ProgramFlags.nodesOf(bin, args, simulated)
    // A program that never waits blocks its thread, and JavaScript needs a thread with special flags.
    if (program.kind === "guest" && WorkerThreads.isMainThread) {
      return yield* ThreadPool.continueOnThread({ readsInput: true })
    }
    Guest.watched.counts = ThreadPool.ownCounts()
    const latencies = {
      latency: Duration.millis(Option.getOrElse(latency, () => 0)),
      latencyDistribution: defaults.latencyDist
    }
    const { host, network, run, time, whileWaiting } = yield* program.kind === "process"
      ? inRealTime(program, latencies)
      : inVirtualTime(program, latencies)
    Services.attach(network, random)
    const connect = Client.make(network, time)
    const options = {
      ...defaults,
      nodeIds: ids,
      topology: topologies[Option.getOrElse(topology, () => defaults.topology)](ids)
    }

    const stdio = yield* Stdio.Stdio
    const terminal = yield* Terminal.Terminal
    const lines = yield* stdio.stdin.pipe(
      Stream.decodeText(),
      Stream.splitLines,
      Stream.flatMap((line) => Stream.fromIterable(Line.split(line))),
      Stream.filter((line) => line.trim() !== ""),
      Stream.toQueue({ capacity: "unbounded" })
    )
    const isTerminal = (yield* stdio.stdoutIsTerminal) || WorkerThreads.workerData?.isTerminal === true
    const prompt = isTerminal ? Effect.ignore(terminal.display("> ")) : Effect.void
    /** The next line that is typed; none at the end of the input. */
    const typed = whileWaiting(Effect.andThen(prompt, Effect.option(Queue.take(lines))))

    const hands = Cluster.run({ ids, host, network, connect }, ({ ask, nodes, restart }) =>
      Effect.gen(function* () {
        const prepare = (node: (typeof nodes)[number]) =>
          setup === undefined
            ? Effect.void
            : ask(node, "its setup", connect(node.id).call(setup.call, setup.request(options)))
        yield* Effect.forEach(nodes, prepare, { concurrency: "unbounded", discard: true })
        const nodeOf = (name: string) => nodes.find(({ id }) => id === name)!
        const request = yield* makeClient(network)
        let shown = network.journal.length

        const messages = Effect.suspend(() => {
          const sent = network.journal
            .slice(shown)
            .filter(
              ({ event, message: { dest, src } }) =>
                event === "send" && !Network.isClient(src) && !Network.isClient(dest)
            )
          shown = network.journal.length
          const left = sent.length - mostShown
          return Console.log(
            [
              ...(left > 0 ? [`… ${left} more`] : sent.length === 0 ? ["none"] : []),
              ...sent
                .slice(-mostShown)
                .map(({ message: { body, dest, src } }) => `${src} → ${dest} ${JSON.stringify(body)}`)
            ].join("\n")
          )
        })

        const perform = (line: Line.Line) => {
          switch (line.what) {
            case "request":
              return request(NodeId.make(line.node), line.body)
            case "cut": {
              const [one, other] = line.nodes.map((name) => nodeOf(name).id)
              const others = other === undefined ? ids.filter((id) => id !== one) : [other]
              return Effect.sync(() => applyGrudge(network, partitionInto([[one!], others])))
            }
            case "heal":
              return Effect.sync(() => network.heal())
            case "restart": {
              const node = nodeOf(line.nodes[0]!)
              return Effect.andThen(restart(node), prepare(node))
            }
            case "crash":
            case "pause":
            case "resume":
              return nodeOf(line.nodes[0]!)[line.what]
            case "loss":
              return Effect.sync(() => void (network.faults = { ...Network.reliable, loss: line.amount }))
            case "wait":
              return Effect.sleep(Duration.seconds(line.amount))
            case "messages":
              return messages
            case "help":
              return Console.log(Line.help(ids, rpcs.calls))
            case "quit":
              return Effect.void
          }
        }

        yield* Console.log(`${ids.join(", ")} are up. Type a request, such as one of these, or help:`)
        yield* Console.log(rpcs.calls.map((rpc) => `  ${ids[0]} ${Line.usage(rpc)}`).join("\n"))
        for (let next = yield* typed; Option.isSome(next); next = yield* typed) {
          const line = Line.parse(next.value, ids, rpcs.calls)
          if (Result.isSuccess(line) && line.success.what === "quit") {
            return
          }
          yield* Result.isFailure(line) ? Console.log(line.failure) : perform(line.success)
        }
      })
    )
    yield* run(hands)
  },
  Effect.scoped,
  Effect.mapError(CannotRun.because)
)

type Latencies = Pick<Network.NetworkOptions, "latency" | "latencyDistribution">

interface World extends Omit<Simulation.World, "random" | "time"> {
  readonly time: Timeline
  /** Waits for an event outside the cluster. */
  whileWaiting<A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E>
}

/** For nodes that are processes. */
const inRealTime = Effect.fnUntraced(function* ({ args, bin }: ProcessNodes, latencies: Latencies) {
  const time = yield* realTime
  const network = Network.make(time, random("network"), latencies)
  const host = yield* Process.make({ bin, args, network, logStderr: true })
  const world: World = { host, network, time, run: Function.identity, whileWaiting: Function.identity }
  return world
})

/** For nodes that are simulated. Time passes only while a request waits for its reply, and for `wait`. */
const inVirtualTime = Effect.fnUntraced(function* ({ args, bin }: GuestNodes, latencies: Latencies) {
  const program = yield* ProgramFile.start({ program: bin, args })
  const logSync = Effect.runSyncWith(yield* Effect.context<never>())
  const logging: Guest.Program = (machine) => {
    const log = Guest.splitLines((line) => {
      if (!isMessage.test(line)) {
        logSync(Effect.logInfo(`${machine.id}: ${line}`))
      }
    })
    const stderr = (text: string) => {
      machine.stderr(text)
      log(text)
    }
    return program({ ...machine, stderr })
  }
  const { host, network, run, time } = Simulation.make(logging, { seed: "0", ...latencies })
  const whileWaiting = <A, E>(effect: Effect.Effect<A, E>) =>
    Effect.callback<A, E>((resume) => {
      // Simulated time stands still meanwhile.
      time.hold()
      const fiber = Effect.runFork(effect)
      fiber.addObserver((exit) => {
        resume(exit)
        time.release()
      })
      return Fiber.interrupt(fiber)
    })
  const world: World = { host, network, time, run, whileWaiting }
  return world
})

/** Maelstrom's Go library logs each message that it sends and receives. Here, `messages` prints them. */
const isMessage = /^\S+ \S+ (Sent|Received) \{/

/** A client that sends any body, and prints any reply. */
const makeClient = Effect.fnUntraced(function* (network: Network.Network) {
  const id = NodeId.make("cyou")
  const replies = yield* Queue.unbounded<Body>()
  network.attach(id, ({ body, src }) => {
    Queue.offerUnsafe(replies, { ...body, src })
  })
  let lastId = 0
  return Effect.fnUntraced(function* (node: NodeId, body: { readonly [key: string]: unknown }) {
    const msg_id = MessageId.make(++lastId)
    network.send({ src: id, dest: node, body: { ...(body as Body), msg_id } })
    const reply = Effect.gen(function* () {
      for (;;) {
        const { src, ...answer } = yield* Queue.take(replies)
        yield* Console.log(`${String(src)}: ${JSON.stringify(answer)}`)
        if (answer["in_reply_to"] === msg_id) {
          return
        }
      }
    })
    yield* Effect.timeoutOrElse(reply, {
      duration: patience,
      orElse: () => Console.log(`no reply from ${node} within ${Duration.format(patience)}`)
    })
  })
})
