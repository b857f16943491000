import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber, Layer } from "effect"
import { TestClock } from "effect/testing"
import * as log from "../../../src/challenges/5-log/alternatives/raft.ts"
import * as linKv from "../../../src/challenges/lin-kv/raft.ts"
import { Node } from "../../../src/services/Node.ts"
import { makeLimits, NodeLimits } from "../../../src/services/shared/NodeLimits.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

describe("a follower that needs a snapshot", () => {
  it.effect("catches up under load, although the transfer takes longer than the leader needs for the next one", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(linKv.layer({ hasLeases: false }), {
        nodes: 3,
        latency: "50 millis",
        settings: Layer.succeed(NodeLimits, makeLimits({ raftItems: 1, raftSnapshotEntries: 10 }))
      })
      const write = (value: number) => cluster.node("n0").ask({ type: "write", key: value % 20, value })
      // 20 parts take 2 s, in which the leader applies 80 commands. A snapshot is due after 40.
      let written = 0
      const load = Effect.suspend(() => Effect.forkScoped(write(written++))).pipe(Effect.delay(25), Effect.forever)
      yield* cluster.isolate("n2")
      yield* Effect.forkScoped(load)
      yield* withTime(Effect.sleep("2 seconds"))
      yield* cluster.heal
      yield* withTime(Effect.sleep("4 seconds"))
      const reply = yield* withTime(cluster.node("n2").ask({ type: "read", key: 0 }), "1 second")
      assert.strictEqual(reply.type, "read_ok")
    })
  )

  it.effect("answers with a timeout if the snapshot includes its client's command, which has taken effect", () =>
    Effect.gen(function* () {
      let isBehind = false
      const network = Effect.map(Node, (node) =>
        Node.of({
          ...node,
          send: (oneWay, to, payload) => (isBehind && to === "n2" ? Effect.void : node.send(oneWay, to, payload))
        })
      )
      const layer = Layer.provide(linKv.layer({ hasLeases: false }), Layer.effect(Node, network))
      const cluster = yield* TestCluster.start(layer, {
        nodes: 3,
        settings: Layer.succeed(NodeLimits, makeLimits({ raftItems: 1, journalCharacters: 500 }))
      })
      yield* cluster.ask("n2", { type: "write", key: 0, value: 1 })
      isBehind = true
      const reply = yield* Effect.forkScoped(cluster.node("n2").ask({ type: "cas", key: 0, from: 1, to: 2 }))
      yield* Effect.forEach(Array.range(1, 60), (value) => cluster.ask("n0", { type: "write", key: 1, value }))
      isBehind = false
      assert.deepInclude(yield* withTime(Fiber.join(reply)), {
        code: 0,
        text: "the command was applied, but its result is unknown"
      })
      assert.deepInclude(yield* cluster.ask("n2", { type: "read", key: 0 }), { value: 2 })
    })
  )
})

describe("a follower that answers more slowly than the others", () => {
  /**
   * The types of the replies to a burst at n2. The first message that matches `lost` is lost. The burst
   * follows a single write, unless it `isFirst`.
   */
  const repliesToBurst = Effect.fnUntraced(function* (
    writes: number,
    { isFirst = false, lost }: { isFirst?: boolean; lost?: RegExp } = {}
  ) {
    let losses = 0
    const network = Effect.map(Node, (node) =>
      Node.of({
        ...node,
        send: (oneWay, to, payload) => {
          const send = node.send(oneWay, to, payload)
          if (lost?.test(`to ${to} from ${node.id} ${oneWay.type} ${JSON.stringify(payload)}`) && losses++ === 0) {
            return Effect.void
          }
          return node.id === "n2" ? Effect.delay(send, oneWay.type.endsWith("Appended") ? 20 : 0) : send
        }
      })
    )
    const layer = Layer.provide(linKv.layer({ hasLeases: false }), Layer.effect(Node, network))
    const cluster = yield* TestCluster.start(layer, {
      nodes: 3,
      settings: Layer.succeed(NodeLimits, makeLimits({ raftItems: 1, raftSnapshotEntries: 10 }))
    })
    const ask = (value: number) => cluster.node("n2").ask({ type: "write", key: 0, value })
    yield* isFirst ? Effect.void : withTime(ask(0))
    const replies = yield* withTime(Effect.forEach(Array.range(1001, 1000 + writes), ask, { concurrency: "unbounded" }))
    assert.strictEqual(losses > 0, lost !== undefined)
    return Array.dedupe(replies.map(({ type }) => type))
  })

  it.effect("gets the entries of a burst instead of a snapshot, so its clients learn their results", () =>
    Effect.map(repliesToBurst(40), (types) => assert.deepStrictEqual(types, ["write_ok"]))
  )

  it.effect("gets the entries of a burst that a new leader commits before the follower's first answer", () =>
    Effect.map(repliesToBurst(40, { isFirst: true, lost: /from n2 .*Appended/ }), (types) =>
      assert.deepStrictEqual(types, ["write_ok"])
    )
  )

  it.effect("gets a lost entry again, although the leader took a snapshot before it heard of the loss", () =>
    Effect.map(repliesToBurst(12, { lost: /^to n2 .*1001/ }), (types) => assert.deepStrictEqual(types, ["write_ok"]))
  )
})

describe("a node of the logs over Raft that restarts with its disk", () => {
  const poll = { type: "poll", offsets: { k: 0 } }
  const list = { type: "list_committed_offsets", keys: ["k"] }

  it.effect.each(["n0", "n1"])("shows what it has acknowledged, or gives an error while it cannot: %s", (id) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(log.layer, { durability: "synced" })
      yield* cluster.ask(id, { type: "send", key: "k", msg: 7 })
      yield* cluster.ask(id, { type: "commit_offsets", offsets: { k: 0 } })
      yield* cluster.cut("n0", "n1")
      yield* cluster.restart(id)
      assert.deepInclude(yield* cluster.ask(id, poll), { type: "error", code: 11 })
      assert.deepInclude(yield* cluster.ask(id, list), { type: "error", code: 11 })

      yield* cluster.heal
      assert.deepInclude(yield* cluster.ask(id, poll), { msgs: { k: [[0, 7]] } })
      yield* Effect.andThen(cluster.cut("n0", "n1"), TestClock.adjust("5 seconds"))
      assert.deepInclude(yield* cluster.ask(id, list), { offsets: { k: 0 } })
    })
  )
})
