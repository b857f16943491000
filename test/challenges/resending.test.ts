import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import * as Broadcast from "../../src/challenges/3-broadcast/simple.ts"
import * as Counter from "../../src/challenges/4-counter/simple.ts"
import * as Log from "../../src/challenges/5-log/simple.ts"
import * as Transactions from "../../src/challenges/6-transactions/simple.ts"
import type { NodeLayer } from "../../src/services/node/NodeProgram.ts"
import type { TestBody, TestPeer } from "../../src/services/transport/TestTransport.ts"
import { jumpingClock } from "../support/services/jumpingClock.ts"
import { atRate, charactersOf } from "../support/services/load.ts"
import * as TestCluster from "../support/services/TestCluster.ts"
import * as LogRecorder from "../support/services/LogRecorder.ts"
import * as TestNode from "../support/services/TestNode.ts"

/**
 * Sends `request` to node `n1`, and runs it for `millis`. Its peer `n0` and the store are silent until `silentUntil`.
 * Returns when the node sent them a message other than a read, and its logs above the level of debugging.
 */
const observe = Effect.fnUntraced(function* (layer: NodeLayer, request: TestBody, millis: number, silentUntil = 1e9) {
  const times: Array<number> = []
  const peer: TestPeer = Effect.fnUntraced(function* ({ body }) {
    const now = yield* Clock.currentTimeMillis
    if (body.type !== "read") {
      times.push(now)
    }
    return now < silentUntil ? undefined : { type: `${body.type}_ok` }
  })
  const logs = LogRecorder.make()
  const peers = { n0: peer, "seq-kv": peer }
  const node = yield* TestNode.start(layer, { nodeIds: ["n0", "n1"], peers, settings: logs.layer })
  yield* Effect.forkChild(node.ask(request))
  for (let elapsed = 0; elapsed < millis; elapsed += 100) {
    yield* TestClock.adjust(100)
  }
  yield* TestClock.adjust(0)
  return { times, logs: logs.entries.filter(({ level }) => level !== "Debug" && level !== "Trace") }
})

const every = (period: number, from: number, to: number): Array<number> =>
  Array.from({ length: (to - from) / period + 1 }, (_, index) => from + index * period)

describe.each([
  {
    name: "broadcast",
    layer: Broadcast.layer,
    request: { type: "broadcast", message: 7 },
    times: every(500, 500, 10_000)
  },
  {
    name: "transactions",
    layer: Transactions.layer,
    request: { type: "txn", txn: [["w", 1, 2]] },
    times: every(500, 500, 10_000)
  }
])("the simple strategy for $name", ({ layer, request, times }) => {
  it.effect("keeps sending to a silent peer on its schedule, and logs nothing", () =>
    Effect.map(observe(layer, request, 10_000), (seen) => assert.deepStrictEqual(seen, { times, logs: [] }))
  )

  it.effect("stops sending once the peer acknowledges", () =>
    Effect.map(observe(layer, request, 10_000, times[2]), (seen) =>
      assert.deepStrictEqual(seen, { times: times.slice(0, 3), logs: [] })
    )
  )
})

describe.each([
  { name: "broadcast", layer: Broadcast.layer, write: (value: string) => ({ type: "broadcast", message: value }) },
  { name: "transactions", layer: Transactions.layer, write: (key: string) => ({ type: "txn", txn: [["w", key, 1]] }) }
])("the simple strategy for $name, on a link that carries twice its load", ({ layer, write }) => {
  it.effect.each([50, 500])("recovers from a partition with values of %i characters", (length) =>
    Effect.gen(function* () {
      // Twice a second, a batch of five values crosses the link with its envelope.
      const cluster = yield* TestCluster.start(layer, { speed: 2 * (10 * (length + 15) + 300) })
      const load = (first: number, count: number) =>
        atRate(count, "100 millis", (index) => cluster.node("n0").ask(write(`${first + index}`.padEnd(length, "x"))))
      yield* cluster.cut("n0", "n1")
      yield* load(0, 60)
      yield* cluster.heal
      yield* load(60, 100)
      const before = cluster.sent.length
      yield* load(160, 20)
      const batches = cluster.sent.slice(before).filter(({ body }) => ["share", "merge"].includes(body.type))
      assert.isAtLeast(batches.length, 3)
      assert.isBelow(charactersOf(batches), 30 * (length + 15) + 150 * batches.length)
      assert.include(JSON.stringify(batches), '"170x')
    })
  )
})

describe("the simple counter", () => {
  it.effect("still writes every second after its wall clock was set back", () =>
    Effect.gen(function* () {
      const settings = Layer.succeed(Clock.Clock, yield* jumpingClock(-60_300))
      const cluster = yield* TestCluster.start(Counter.layer("grow-only"), { nodes: 1, latency: "1 millis", settings })
      yield* TestClock.adjust("20500 millis")
      assert.lengthOf(
        cluster.sent.filter(({ body }) => body.type === "write"),
        20
      )
    })
  )

  it.effect("writes to a silent store every second, and logs nothing", () =>
    Effect.map(observe(Counter.layer("grow-only"), { type: "add", delta: 1 }, 10_000), (seen) =>
      assert.deepStrictEqual(seen, { times: every(1_000, 1_000, 10_000), logs: [] })
    )
  )
})

describe("the simple log", () => {
  it.effect("forwards a record to a silent leader only once, and logs nothing", () =>
    Effect.map(observe(Log.layer, { type: "send", key: "k", msg: 1 }, 10_000), (seen) =>
      assert.deepStrictEqual(seen, { times: [0], logs: [] })
    )
  )
})
