import { assert, describe, it } from "@effect/vitest"
import { Effect, type Schema } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { Crash } from "../../../src/protocol/RpcError.ts"
import { Broadcast } from "../../../src/protocol/WorkloadCalls.ts"
import { broadcast } from "../../workloads/Broadcast.ts"
import { check } from "../../workloads/Workloads.ts"
import { answering, invokeAll, options, run, take, testNode } from "../support/workloads/testRun.ts"

const broadcastNode = () => {
  const values: Array<Schema.Json> = []
  return testNode(
    answering(Broadcast.topology, () => Effect.succeed({})),
    answering(Broadcast.broadcast, ({ message }) => Effect.sync(() => values.push(message)).pipe(Effect.as({}))),
    answering(Broadcast.read, () => Effect.sync(() => ({ messages: [...values] })))
  )
}

describe("Broadcast", () => {
  it("broadcasts 0, 1, 2, … and reads equally often", () => {
    const operations = take(broadcast, 2000)
    const values = operations.filter(({ f }) => f === "broadcast").map(({ value }) => value)
    assert.deepStrictEqual(
      values,
      values.map((_, index) => index)
    )
    assert.closeTo(values.length, 1000, 100)
    assert.deepStrictEqual(
      operations.find(({ f }) => f === "read"),
      { f: "read", value: null }
    )
  })

  it.effect("sends each node the topology before the test", () =>
    Effect.gen(function* () {
      const node = broadcastNode()
      const topology = { n0: [NodeId.make("n1")], n1: [NodeId.make("n0")] }
      const { call, request } = broadcast.setup!
      yield* node.connection.call(call, request({ ...options, topology }))
      assert.deepStrictEqual(node.calls, [["topology", { topology }]])
    })
  )

  it.effect("ends with one read per client, marked as final", () =>
    Effect.gen(function* () {
      const node = broadcastNode()
      const { final, history } = yield* run({ workload: broadcast, connection: node.connection, operations: 200 })
      const reads = final.filter(({ type }) => type === "ok")
      assert.deepStrictEqual(
        final.map(({ f, final: isFinal, process }) => [f, isFinal, process]),
        [0, 0, 1, 1, 2, 2, 3, 3].map((process) => ["read", true, process])
      )
      assert.deepStrictEqual(
        reads.map(({ value }) => value),
        reads.map(() => history.filter(({ f, type }) => f === "broadcast" && type === "ok").map(({ value }) => value))
      )
      assert.isTrue(check("broadcast", history, { concurrency: 4, nodeCount: 1 }).validity)
    })
  )

  it.effect("treats a failed read as having no effect, but not a failed broadcast", () =>
    Effect.gen(function* () {
      const node = testNode(
        answering(Broadcast.broadcast, () => Effect.fail(new Crash({ text: "oops" }))),
        answering(Broadcast.read, () => Effect.fail(new Crash({ text: "oops" })))
      )
      const completions = yield* invokeAll(broadcast, node.connection, [
        { f: "broadcast", value: 0 },
        { f: "read", value: null }
      ])
      assert.deepStrictEqual(
        completions.map(({ type }) => type),
        ["info", "fail"]
      )
    })
  )
})
