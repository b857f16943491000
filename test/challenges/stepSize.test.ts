/** One long step of the `TestClock` gives the same replies, messages and times as many short steps. */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Logger, Random, Schedule } from "effect"
import { TestClock } from "effect/testing"
import { find } from "../../src/challenges/registry.ts"
import { Node, NodeProgram, TestNode, Timers } from "../../src/index.ts"
import { Echo } from "../../src/protocol.ts"
import { settle } from "../support/services/settle.ts"
import * as TestStore from "../support/services/TestStore.ts"

/** The reference asks Node whether a fiber is ready, so it does not rely on the clock under test. */
const inShortSteps = (millis) =>
  Effect.andThen(settle, Effect.replicateEffect(Effect.andThen(TestClock.adjust(10), settle), millis / 10))

/** Runs a scenario on a new clock, and returns its replies and its messages to peers, with their times. */
const record = (scenario, advance) => {
  const events = []
  const note = (event) => Effect.map(Clock.currentTimeMillis, (now) => events.push({ at: now.toFixed(2), ...event }))
  const noting = ([name, peer]) => [name, (message) => Effect.andThen(note({ message }), peer(message))]
  const run = (layer, { peers = {}, ...options }) =>
    TestNode.run(layer, { ...options, strict: true, peers: Object.fromEntries(Object.entries(peers).map(noting)) })
  const ask = (node, body) => Effect.forkChild(Effect.flatMap(node.ask(body), (reply) => note({ reply })))
  return Effect.gen(() => scenario({ run, ask, advance })).pipe(
    Effect.map(() => [...events]),
    Effect.scoped,
    Random.withSeed(1),
    // The clock stops waiting for a woken fiber after `warningDelay` of real time, which a busy machine must not reach.
    Effect.provide([TestClock.layer({ warningDelay: "1 minute" }), Logger.layer([])])
  )
}

const compare = (name, scenario) =>
  it.live(name, () =>
    Effect.gen(function* () {
      const expected = yield* record(scenario, inShortSteps)
      assert.isTrue(expected.some(({ reply }) => reply?.type.endsWith("_ok")))
      assert.deepStrictEqual(yield* record(scenario, TestClock.adjust), expected)
    })
  )

const manners = Object.entries({
  prompt: (peer) => peer,
  yielding: (peer) => (message) => Effect.andThen(Effect.replicateEffect(Effect.yieldNow, 5), peer(message)),
  slow: (peer) => (message) => Effect.delay(peer(message), 30)
})

describe("the size of a step does not matter to a node that", () => {
  const schedule = Schedule.exponential(100).pipe(Schedule.upTo({ times: 3 }))
  const reachPeers = (concurrency) =>
    Node.use((node) =>
      Effect.filter(node.peers, (peer) => Effect.isSuccess(node.call(Echo.echo, peer, { echo: 0 }, { schedule })), {
        concurrency
      })
    )
  const handlers = {
    "in turn": reachPeers(1),
    "at once": reachPeers("unbounded"),
    "from a timer": Effect.gen(function* () {
      yield* reachPeers("unbounded")
      yield* (yield* Timers).recur("reach", Schedule.spaced(100), reachPeers(1))
      return null
    })
  }
  for (const [how, work] of Object.entries(handlers)) {
    for (const [manner, inManner] of manners) {
      compare(`calls three ${manner} peers and a silent peer ${how}`, function* ({ advance, ask, run }) {
        const peer = inManner(() => Effect.succeed({ type: "echo_ok", echo: 0 }))
        const node = yield* run(Echo.toLayer({ echo: () => Effect.map(work, (echo) => ({ echo })) }), {
          nodeIds: ["n1", "n2", "n3", "n4", "n5"],
          peers: { n2: peer, n3: peer, n4: peer, n5: () => Effect.undefined }
        })
        yield* node.init
        yield* ask(node, { type: "echo", echo: 0 })
        yield* advance(1_500)
      })
    }
  }
})

const log = { write: { type: "send", key: "k", msg: 1 }, read: { type: "poll", offsets: { k: 0 } } }

// The defaults of 4 and 5b use stores, that of lin-kv uses Raft, and the others use replication.
describe.each([
  { id: "3c", write: { type: "broadcast", message: 1 }, read: { type: "read" } },
  { id: "4", write: { type: "add", delta: 2 }, read: { type: "read" } },
  { id: "5b", ...log },
  { id: "5c", ...log },
  { id: "6c", write: { type: "txn", txn: [["w", 1, 2]] }, read: { type: "txn", txn: [["r", 1, null]] } },
  { id: "lin-kv", write: { type: "write", key: 1, value: 2 }, read: { type: "read", key: 1 } }
])("the size of a step does not matter to the default of $id", ({ id, read, write }) => {
  const [{ layer }] = Object.values(find(id).strategies)

  compare("with stores in memory, a disk and a restart", function* ({ advance, ask, run }) {
    const node = yield* run(layer, { durability: "synced" })
    yield* node.init
    yield* ask(node, write)
    yield* advance(1_500)
    yield* ask(yield* node.restart, read)
    yield* advance(1_500)
  })

  for (const durability of ["memory", "synced"]) {
    for (const [manner, inManner] of manners) {
      compare(`on two nodes at ${durability}, with ${manner} links and stores`, function* ({ advance, ask, run }) {
        const [nodes, nodeIds] = [{}, ["n1", "n2"]]
        const link = inManner(({ body, dest, src }) => nodes[dest].deliver(src, dest, body))
        const store = inManner(TestStore.make().peer)
        const peers = { n1: link, n2: link, "lin-kv": store, "seq-kv": store }
        for (const id of nodeIds) {
          nodes[id] = yield* run(layer, { id, nodeIds, durability, peers, stores: NodeProgram.layerMaelstrom })
        }
        yield* Effect.forEach(nodeIds, (id) => Effect.forkChild(nodes[id].init))
        yield* advance(2_500)
        yield* ask(nodes.n1, write)
        yield* advance(1_200)
        yield* ask(nodes.n2, read)
        yield* advance(300)
      })
    }
  }
})
