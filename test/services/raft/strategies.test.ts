import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import * as log from "../../../src/challenges/5-log/alternatives/raft.ts"
import * as registers from "../../../src/challenges/6-transactions/alternatives/raft.ts"
import * as lists from "../../../src/challenges/append/raft.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

/** More commands than it takes for a snapshot. */
const numbers = Array.range(0, 1_000)

const txn = (...operations: ReadonlyArray<unknown>) => ({ type: "txn", txn: operations })

describe.each([
  {
    name: "logs",
    layer: log.layer,
    write: (msg: number) => ({ type: "send", key: msg < 2 ? "early" : "late", msg }),
    read: { type: "poll", offsets: { early: 0, late: 998 } },
    reply: {
      msgs: {
        early: [
          [0, 0],
          [1, 1]
        ],
        late: [[998, 1_000]]
      }
    }
  },
  {
    name: "registers",
    layer: registers.layer,
    write: (value: number) => txn(["w", value < 2 ? "early" : "late", value]),
    read: txn(["r", "early", null], ["r", "late", null]),
    reply: {
      txn: [
        ["r", "early", 1],
        ["r", "late", 1_000]
      ]
    }
  },
  {
    name: "lists",
    layer: lists.layer,
    write: (element: number) => txn(["append", "all", element]),
    read: txn(["r", "all", null]),
    reply: { txn: [["r", "all", numbers]] }
  }
])("$name over Raft", ({ layer, read, reply, write }) => {
  it.effect("are recovered from a snapshot and the commands after it", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 1, durability: "synced" })
      const ask = (number: number) => cluster.node("n0").ask(write(number))
      yield* withTime(Effect.forEach(numbers.slice(0, -1), ask))
      yield* withTime(ask(1_000))
      yield* cluster.restart("n0")
      assert.deepInclude(yield* cluster.ask("n0", read), reply)
    })
  )
})

describe.each([
  { name: "registers", layer: registers.layer, f: "w" },
  { name: "lists", layer: lists.layer, f: "append" }
])("a read-only transaction over Raft: $name", ({ f, layer }) => {
  it.effect("is not answered from the stale copy of a node that is cut off", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(layer, { nodes: 3 })
      yield* cluster.isolate("n2")
      assert.strictEqual((yield* cluster.ask("n0", txn([f, "x", 1]))).type, "txn_ok")
      assert.deepInclude(yield* cluster.ask("n2", txn(["r", "x", null])), { type: "error", code: 11 })
    })
  )
})
