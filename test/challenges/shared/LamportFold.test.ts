import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as logs from "../../../src/challenges/5-log/leaderless.ts"
import * as lists from "../../../src/challenges/append/leaderless.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

describe.each([
  {
    name: "logs",
    layer: logs.layer,
    write: (msg: number) => ({ type: "send", key: "k", msg }),
    read: { type: "poll", offsets: { k: 0 } },
    values: (reply: any) => (reply.msgs.k ?? []).map(([, record]: any) => record)
  },
  {
    name: "lists",
    layer: lists.layer,
    write: (element: number) => ({ type: "txn", txn: [["append", 1, element]] }),
    read: { type: "txn", txn: [["r", 1, null]] },
    values: (reply: any) => reply.txn[0][2] ?? []
  }
])("a node of leaderless $name that restarts with its disk", ({ layer, read, values, write }) => {
  it.effect("returns its earlier data again, while another node is away", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3, durability: "synced" })
      yield* cluster.ask("n0", write(7))
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(values(yield* cluster.ask("n0", read)), [7])
      yield* cluster.crash("n2")
      yield* cluster.restart("n0")
      assert.deepStrictEqual(values(yield* cluster.ask("n0", read)), [7])
    })
  )

  it.effect("shows again a peer's write that it has shown just before its crash", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { durability: "synced" })
      yield* TestClock.adjust("1 second")
      yield* cluster.ask("n1", write(7))
      while (values(yield* cluster.ask("n0", read)).length === 0) {
        yield* TestClock.adjust("10 millis")
      }
      yield* cluster.crash("n0")
      yield* cluster.crash("n1")
      yield* cluster.restart("n0")
      assert.deepStrictEqual(values(yield* cluster.ask("n0", read)), [7])
    })
  )
})
