import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Fiber, Layer, Schema, Stream, SubscriptionRef } from "effect"
import { layer as echoNode } from "../../../src/challenges/1-echo/echo.ts"
import { Broadcast, Echo } from "../../../src/protocol/WorkloadCalls.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import * as OneWay from "../../../src/protocol/OneWay.ts"
import { Abort } from "../../../src/protocol/RpcError.ts"
import { LinKv } from "../../../src/services/kv/Kv.ts"
import { Node } from "../../../src/services/Node.ts"
import { prefixOf } from "../../data/GrowingList.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import type { Journal } from "../../record/Journal.ts"
import { isClient } from "../../record/isClient.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import { notStarted, type Progress } from "../../run/TestProgram.ts"
import { judge } from "../../run/TestResult.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as broadcastNode from "../../testbed/reference/broadcast.ts"
import { run, seconds } from "../support/run/testRuns.ts"

const { broadcast, echo } = workloads

/** Asks the store before it echoes. */
const askingNode = Layer.unwrap(
  LinKv.use((store) => {
    const echoes = store.collection({ key: Schema.String, value: Schema.Json })
    return Effect.succeed(Node.serve(Echo.echo, ({ echo }) => Effect.as(echoes.write("last", echo), { echo })))
  })
)

const Stray = OneWay.make("echo", { echo: Schema.Json })

/** Also sends every echo to a node that does not exist. */
const strayNode = Layer.unwrap(
  Node.use((node) =>
    Effect.succeed(Node.serve(Echo.echo, (request) => Effect.as(node.send(Stray, NodeId.make("n9"), request), request)))
  )
)

const News = OneWay.make("news", { value: Schema.Json })

/** Forwards every value to all peers, even a value that it already has. */
const floodingNode = Layer.unwrap(
  Effect.gen(function* () {
    const node = yield* Node
    const forward = (value: Schema.Json) =>
      Effect.forEach(node.peers, (peer) => node.send(News, peer, { value }), { discard: true })
    yield* node.receive(News, ({ value }) => forward(value))
    return Layer.mergeAll(
      Node.serve(Broadcast.topology, () => Effect.succeed({})),
      Node.serve(Broadcast.broadcast, ({ message }) => Effect.as(forward(message), {})),
      Node.serve(Broadcast.read, () => Effect.succeed({ messages: [] }))
    )
  })
)

/** How long messages were under way, those to and from clients, and those between servers: nanoseconds. */
const delays = (journal: Journal) => {
  const sent = new Map<number, number>()
  const delays = { clients: new Set<number>(), servers: new Set<number>() }
  for (const { event, message, timeNanos } of journal) {
    if (event === "send") {
      sent.set(message.id, timeNanos)
    } else {
      const group = isClient(message.src) || isClient(message.dest) ? delays.clients : delays.servers
      group.add(timeNanos - sent.get(message.id)!)
    }
  }
  return delays
}

describe("TestProgram", () => {
  it.effect("ends the requests of a node when it crashes, and sends it new ones as soon as it is back", () =>
    Effect.gen(function* () {
      const { operations } = yield* run(askingNode, echo, {
        nodeCount: 1,
        concurrency: 2,
        rate: 50,
        latency: "50 millis",
        timeLimit: "3 seconds",
        interventions: [
          { what: "crash", seconds: 1, nodes: [NodeId.make("n0")] },
          { what: "restart", seconds: 2, nodes: [NodeId.make("n0")] }
        ]
      })
      const crashed = operations.filter(({ error }) => Array.isArray(error) && error[0] === "crash")
      assert.deepStrictEqual(
        crashed.map(({ time, type }) => [type, Math.round(time / 1e9)]),
        [
          ["info", 1],
          ["info", 1],
          ["info", 2],
          ["info", 2]
        ]
      )
      const next = operations.find(({ index, type }) => type === "ok" && index > crashed.at(-1)!.index)!
      assert.isBelow(next.time, seconds(2.5))
    })
  )

  it.effect("heals all faults at the time limit, leaves the nodes alone, and then runs the final operations", () =>
    Effect.gen(function* () {
      const { history, operations } = yield* run(broadcastNode.layer, broadcast, {
        nodeCount: 5,
        concurrency: 5,
        nemesis: ["partition", "loss", "pause"],
        nemesisInterval: "1 second",
        timeLimit: "5 seconds",
        recovery: "7 seconds"
      })
      const final = operations.filter((operation) => operation.final === true)
      assert.strictEqual(final.filter(({ type }) => type === "ok").length, 5)
      const healed = history.filter(({ process }) => process === "nemesis").slice(-6)
      assert.deepStrictEqual(
        healed.map(({ f }) => f),
        ["stop-partition", "stop-partition", "stop-loss", "stop-loss", "stop-pause", "stop-pause"]
      )
      const mainEnd = operations.findLast((operation) => operation.final !== true)!
      for (const { time } of healed) {
        assert.isAtLeast(time, Math.max(mainEnd.time, seconds(5)))
      }
      for (const { time } of final) {
        assert.strictEqual(time, healed.at(-1)!.time + seconds(7))
      }
    })
  )

  it.effect("restarts a crashed node with init and setup", () =>
    Effect.gen(function* () {
      const options = {
        nodeCount: 3,
        nemesis: ["crash"],
        nemesisInterval: "1 second",
        timeLimit: "10 seconds",
        latency: "10 millis"
      } as const
      const record = yield* run(broadcastNode.layer, broadcast, options)
      const { history, journal } = record
      const crashes = history.filter(({ f, value }) => f === "start-crash" && Array.isArray(value))
      assert.isAbove(crashes.length, 1)
      const inits = journal.filter(({ event, message }) => event === "recv" && message.body.type === "init_ok")
      const setups = journal.filter(({ event, message }) => event === "recv" && message.body.type === "topology_ok")
      assert.strictEqual(inits.length, 3 + crashes.length)
      assert.strictEqual(setups.length, 3 + crashes.length)
      const { warnings, valid } = judge("broadcast", TestOptions.make({ ...options, concurrency: 3 }), record)
      assert.isTrue(valid)
      assert.deepStrictEqual(
        warnings.filter(({ name }) => name !== "forgotten"),
        []
      )
    })
  )

  it.effect("sends final operations only to the other nodes if a node has crashed permanently", () =>
    Effect.gen(function* () {
      const options = {
        nodeCount: 5,
        concurrency: 10,
        nemesis: ["crash-for-good", "crash"],
        nemesisInterval: "1 second",
        timeLimit: "10 seconds"
      } as const
      const { history, journal, operations } = yield* run(broadcastNode.layer, broadcast, options)
      const { time, value } = history.find(({ f, value }) => f === "start-crash-for-good" && Array.isArray(value))!
      const gone = (value as [string, ReadonlyArray<string>])[1]
      assert.isAtLeast(gone.length, 1)
      assert.isAtMost(gone.length, 2)
      const last = journal.filter(
        ({ message, timeNanos }) => gone.includes(message.src) && timeNanos > time + seconds(1)
      )
      assert.deepStrictEqual(last, [])
      const final = operations.filter((operation) => operation.final === true)
      assert.isTrue(final.every(({ type }) => type === "invoke" || type === "ok"))
      assert.strictEqual(final.length, 2 * 2 * (5 - gone.length))
    })
  )

  it.effect("restarts all nodes at once if the target is all", () =>
    Effect.gen(function* () {
      const { history, journal } = yield* run(broadcastNode.layer, broadcast, {
        nodeCount: 3,
        nemesis: ["crash"],
        nemesisTargets: ["all"],
        nemesisInterval: "1 second",
        timeLimit: "10 seconds"
      })
      const restarts = history.filter(
        ({ f, value }) => f === "stop-crash" && Array.isArray(value) && value[1].length > 0
      )
      assert.isAbove(restarts.length, 1)
      for (const { value } of restarts) {
        assert.deepStrictEqual(value, ["restarted", ["n0", "n1", "n2"]])
      }
      const inits = journal.filter(({ event, message }) => event === "recv" && message.body.type === "init_ok")
      assert.strictEqual(inits.length, 3 * (1 + restarts.length))
    })
  )

  it.effect("gets no replies from a crashed or paused node", () =>
    Effect.gen(function* () {
      const { history, journal, originNanos } = yield* run(broadcastNode.layer, broadcast, {
        nodeCount: 3,
        nemesis: ["crash", "pause"],
        nemesisInterval: "1 second",
        timeLimit: "20 seconds"
      })
      const absent = new Map<string, number>()
      let absences = 0
      for (const { f, index, time, value } of history.filter(({ process }) => process === "nemesis")) {
        if (!Array.isArray(value)) {
          continue
        }
        for (const node of value[1] as ReadonlyArray<string>) {
          if (f.startsWith("start-")) {
            absent.set(node, history[index - 1]!.time)
            continue
          }
          const since = absent.get(node)!
          const sent = journal.filter(({ event, message, timeNanos }) => {
            const at = timeNanos - originNanos
            return event === "send" && message.src === node && at > since && at < time
          })
          assert.deepStrictEqual(sent, [], `${node} is absent from ${since} to ${time}`)
          absences += 1
        }
      }
      assert.isAbove(absences, 5)
    })
  )

  it.effect("delays messages between servers and services, but not those to or from a client", () =>
    Effect.gen(function* () {
      const { journal, operations } = yield* run(askingNode, echo, { latency: "100 millis", network: "ideal" })
      const { clients, servers } = delays(journal)
      assert.deepStrictEqual([...clients], [0])
      assert.deepStrictEqual([...servers], [seconds(0.1)])
      const [first, second] = operations.filter(({ process }) => process === operations[0]!.process)
      assert.strictEqual(second!.time - first!.time, seconds(0.2))
    })
  )

  it.effect("queues client requests for at most one latency behind the message that a node is waiting for", () =>
    Effect.gen(function* () {
      const { clients, servers } = delays((yield* run(askingNode, echo, { latency: "100 millis" })).journal)
      assert.isAbove(Math.max(...clients), seconds(0.08))
      assert.isAtMost(Math.max(...clients), seconds(0.1))
      assert.deepStrictEqual([...servers], [seconds(0.1)])
    })
  )

  it.effect("stores the common part of a node's reads once, in the history and in the journal", () =>
    Effect.gen(function* () {
      const { journal, operations } = yield* run(broadcastNode.layer, workloads.broadcast, { rate: 200 })
      const reads = operations.filter(({ f, type }) => f === "read" && type === "ok")
      const lists = new Set(reads.slice(-100).map((read) => prefixOf(read)?.list))
      assert.strictEqual(lists.size, 1)
      assert.isTrue(lists.has(prefixOf(journal.at(-1)!.message.body["messages"])?.list))
    })
  )

  it.effect("reports the progress of the test", () =>
    Effect.gen(function* () {
      const told: Array<Progress> = []
      const progress = yield* SubscriptionRef.make(notStarted)
      const watching = yield* SubscriptionRef.changes(progress).pipe(
        Stream.runForEach((now) => Effect.sync(() => void told.push(now))),
        Effect.forkChild
      )
      const options = TestOptions.make({ nodeCount: 1, concurrency: 2, rate: 1000, timeLimit: "10 seconds" })
      const record = yield* InProcessTest.run(echoNode, echo, options, { progress })
      yield* Fiber.interrupt(watching)
      assert.isAbove(told.length, 5)
      for (const [index, progress] of told.entries()) {
        const before = told[index - 1] ?? { seconds: 0, operations: 0, messages: 0 }
        assert.isTrue(
          progress.seconds >= before.seconds &&
            progress.operations >= before.operations &&
            progress.messages >= before.messages,
          `${JSON.stringify(before)}, then ${JSON.stringify(progress)}`
        )
      }
      const last = told.at(-1)!
      assert.approximately(last.seconds, 10, 1)
      assert.approximately(last.operations, record.history.length / 2, 1000)
    })
  )

  it.effect("fails for a node that cannot be built, with the reason", () =>
    Effect.gen(function* () {
      const broken = Layer.effectDiscard(Effect.fail(new Abort({ text: "there is no room for a fourth node" })))
      const error = yield* Effect.flip(run(broken, echo))
      assert.strictEqual(error._tag, "NodeFailed")
      assert.match(error.message, /^n0 .*there is no room for a fourth node/)
      assert.notMatch(error.message, /\n/)
    })
  )

  it.effect("fails for a node that has a defect at startup, with the reason", () =>
    Effect.gen(function* () {
      const broken = Layer.effectDiscard(Effect.die(new TypeError("x is not a function")))
      const error = yield* Effect.flip(run(broken, echo))
      assert.strictEqual(error._tag, "NodeFailed")
      assert.match(error.message, /^n0 .*x is not a function/)
      assert.notMatch(error.message, /\n/)
    })
  )

  it.effect("fails for the first of several nodes that fail at about the same time, in any order", () =>
    Effect.gen(function* () {
      const endsSooner = Layer.effectDiscard(
        Effect.gen(function* () {
          const { id } = yield* Node
          yield* Effect.sleep(id === NodeId.make("n1") ? "10 millis" : "100 millis")
          return yield* Effect.die("no more")
        })
      )
      const error = yield* Effect.flip(run(endsSooner, echo, { nodeCount: 3 }))
      assert.strictEqual(error.node, "n0")
    })
  )

  it.effect("fails for a node that does not answer init, with the end of its log", () =>
    Effect.gen(function* () {
      const stuck = Layer.effectDiscard(Effect.andThen(Effect.logInfo("still looking for my keys"), Effect.never))
      const error = yield* Effect.flip(run(stuck, echo))
      assert.strictEqual(error._tag, "NodeFailed")
      assert.strictEqual(
        error.message,
        "n0 did not answer init: no reply to init from n0 within 10s; it is still building its layer, and answers only " +
          "afterwards. Does the layer wait for something that never happens, or run a loop without Effect.forkScoped?"
      )
      assert.match("log" in error ? error.log.join() : "", /still looking for my keys/)
    })
  )

  it.effect("fails for a node whose answer to init matches no request, with the reason", () =>
    Effect.gen(function* () {
      const confused = Layer.effectDiscard(
        Node.use((node) => Effect.andThen(node.send(OneWay.make("init_ok"), NodeId.make("c0"), {}), Effect.never))
      )
      const error = yield* Effect.flip(run(confused, echo))
      assert.strictEqual(
        error.message,
        "n0 did not answer init: no reply to init from n0 within 10s; " +
          'n0 sent c0 an init_ok without in_reply_to, expected "in_reply_to":1, the msg_id of its request'
      )
    })
  )

  it.effect("fails for a node that refuses its setup, with the reason", () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(run(echoNode, broadcast))
      assert.strictEqual(error._tag, "NodeFailed")
      assert.match(error.message, /^n0 answered its setup with an error: no handler for topology$/)
    })
  )

  it.effect.each([0, 50])(
    "is stopped and judged if nodes forward the same value endlessly, at a latency of %s ms",
    Effect.fnUntraced(function* (latency) {
      const options = { nodeCount: 5, latency: Duration.millis(latency) }
      const record = yield* run(floodingNode, broadcast, options)
      const { anomalies, valid } = judge("broadcast", TestOptions.make(options), record)
      assert.isFalse(valid)
      assert.deepStrictEqual(
        anomalies.map(({ name }) => name),
        ["endless-messages"]
      )
      assert.isAbove(Number(/^(\d+) messages/.exec(anomalies[0]!.message)?.[1]), 50_000)
    })
  )

  it.effect("is judged if a node fails after a crash, with the crash and the end of its log", () =>
    Effect.gen(function* () {
      const started = new Set<NodeId>()
      const node = Layer.unwrap(
        Effect.gen(function* () {
          const { id } = yield* Node
          if (started.has(id)) {
            yield* Effect.logInfo("reading my notes")
            return yield* Effect.die(new Error("what is this?"))
          }
          started.add(id)
          return echoNode
        })
      )
      const interventions = [
        { what: "crash", seconds: 1, nodes: [NodeId.make("n1")] },
        { what: "restart", seconds: 2, nodes: [NodeId.make("n1")] }
      ] as const
      const record = yield* run(node, echo, { nodeCount: 2, interventions })
      const { anomalies, valid } = judge("echo", TestOptions.make({ nodeCount: 2 }), record)
      assert.isFalse(valid)
      assert.strictEqual(anomalies.length, 1)
      const [{ message, name, operations }] = anomalies as [(typeof anomalies)[0]]
      assert.strictEqual(name, "failed-after-crash")
      assert.match(message, /^n1 ended: .*what is this\?.*\. The test had crashed .*\n.*\n.*reading my notes/)
      assert.deepInclude(
        operations.map(({ f, value }) => [f, value]),
        ["start-crash-n1", ["crashed", ["n1"]]]
      )
    })
  )

  it.effect("fails for a message to a node that does not exist", () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(run(strayNode, echo))
      assert.strictEqual(error._tag, "NodeFailed")
      assert.match(error.message, /^n0 sent a message to n9, which does not exist: \{.*"type":"echo".*\}$/)
    })
  )
})
