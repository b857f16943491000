import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { TestClock } from "effect/testing"
import * as Topology from "../../../src/services/replication/Topology.ts"
import { countsIn, itemsIn, none, start, tooDeep } from "../../support/services/replication/OneReplica.ts"

describe("Replication, given bad input", () => {
  for (const [what, src, body] of [
    ["from a node outside the cluster", "n7", {}],
    ["from a client", "c1", {}],
    ["from itself", "n1", {}],
    ["with fewer counts than logs", "n0", { have: [1, 0] }],
    ["with more counts than logs", "n0", { have: [1, 0, 0, 0] }],
    ["with items of a log that it does not name", "n0", { runs: [[3, 0, [1]]] }],
    ["without a log of its sender", "n0", { logs: [[2, 1]], have: [1] }],
    [
      "that names a log twice",
      "n0",
      {
        logs: [
          [0, 1],
          [0, 1]
        ],
        have: [1, 1]
      }
    ],
    [
      "with a log of an unknown node",
      "n0",
      {
        logs: [
          [0, 1],
          [3, 1]
        ],
        have: [1, 0]
      }
    ],
    ["with another number of stable counts", "n0", { stable: [0] }],
    ["to forward to an unknown node", "n0", { forward: [3] }],
    ["to forward to itself", "n0", { forward: [1] }],
    ["that an unknown node has sent first", "n0", { from: 3 }],
    ["that it has sent first itself", "n0", { from: 1 }]
  ] as const) {
    it.effect(`drops and logs a message ${what}`, () =>
      Effect.gen(function* () {
        const replication = yield* start()
        const { delivered, node, send, warnings } = replication
        const before = node.sent.length
        yield* send(src, { runs: [[0, 0, [1]]], ...body, ask: "always" })
        assert.deepStrictEqual(delivered, [])
        assert.deepStrictEqual(replication.version, none)
        assert.lengthOf(node.sent, before)
        assert.lengthOf(warnings(), 1)
        assert.include(warnings()[0]!, /^n[01]$/.test(src) ? "another cluster" : "only the nodes of the cluster may")
      })
    )
  }

  for (const [what, body] of [
    ["of another log", { type: "replicate letters" }],
    ["with a negative count", { have: [-1, 0, 0] }],
    ["with a count that no node can reach", { have: [2 ** 53 - 1, 0, 0] }],
    ["with a fractional sequence number", { runs: [[0, 0.5, [1]]] }],
    ["without counts", { have: null }],
    ["without logs", { logs: null }],
    ["with an unknown question", { ask: "please" }]
  ] as const) {
    it.effect(`refuses and logs a message ${what}`, () =>
      Effect.gen(function* () {
        const replication = yield* start()
        const { delivered, send, warnings } = replication
        yield* send("n0", { have: [1, 0, 0], runs: [[0, 0, [1]]], ...body }, "type" in body ? body.type : undefined)
        assert.deepStrictEqual(delivered, [])
        assert.deepStrictEqual(replication.version, none)
        assert.lengthOf(warnings(), 1)
      })
    )
  }

  it.effect("drops counts that do not match the view that they refer to", () =>
    Effect.gen(function* () {
      const { append, delivered, send, sentTo, warnings } = yield* start()
      yield* send("n0", {})
      yield* append(5)
      const { logs } = sentTo("n0").at(-1)!
      assert.isNumber(logs)
      yield* send("n0", { logs, have: [1, 0], runs: [[0, 0, [1]]] })
      assert.lengthOf(warnings(), 1)
      assert.deepStrictEqual(delivered, [])
      yield* send("n0", { logs, have: [1, 0, 0], runs: [[0, 0, [1]]] })
      assert.deepStrictEqual(delivered, [["n0", 1]])
    })
  )

  it.effect("requests the items before a run, and delivers both in order", () =>
    Effect.gen(function* () {
      const replication = yield* start()
      const { delivered, send, sentTo } = replication
      yield* send("n0", { have: [4, 0, 0], runs: [[0, 2, [2, 3]]] })
      assert.deepStrictEqual(delivered, [])
      yield* TestClock.adjust("300 millis")
      assert.deepInclude(sentTo("n0")[0], { ask: "difference" })
      assert.deepStrictEqual(countsIn(sentTo("n0")[0]), none)
      yield* send("n0", { have: [4, 0, 0], runs: [[0, 0, [0, 1, 2, 3]]] })
      assert.deepStrictEqual(
        delivered,
        [0, 1, 2, 3].map((item) => ["n0", item] as const)
      )
      assert.deepStrictEqual(replication.version, [4, 0, 0])
    })
  )

  it.effect("delivers each item once from runs that overlap", () =>
    Effect.gen(function* () {
      const { delivered, send } = yield* start()
      for (const [first, items] of [
        [0, [0, 1]],
        [0, [0, 1, 2]],
        [1, [1]],
        [2, [2, 3]]
      ] as const) {
        yield* send("n0", { have: [4, 0, 0], runs: [[0, first, items]] })
      }
      assert.deepStrictEqual(
        delivered,
        [0, 1, 2, 3].map((item) => ["n0", item] as const)
      )
    })
  )

  it.effect("keeps nothing but the items of a run that is far beyond a gap, and goes on", () =>
    Effect.gen(function* () {
      const { delivered, retained, send } = yield* start()
      yield* send("n0", { have: [2 ** 40, 0, 0], runs: [[0, 2 ** 40 - 2, [1, 2]]] })
      assert.strictEqual(yield* retained, 2)
      yield* send("n0", { have: [1, 0, 0], runs: [[0, 0, [5]]] })
      assert.deepStrictEqual(delivered, [["n0", 5]])
    })
  )

  it.effect("forgets a peer's earlier counts once the peer reports lower counts", () =>
    Effect.gen(function* () {
      const { send, sentTo } = yield* start()
      const asked = () => sentTo("n0").filter(({ ask }) => ask === "difference")
      yield* send("n0", { have: [0, 0, 1_000_000] })
      yield* TestClock.adjust("300 millis")
      assert.lengthOf(asked(), 1)
      yield* send("n0", { have: none })
      yield* TestClock.adjust("1 second")
      assert.lengthOf(asked(), 1)
    })
  )

  it.effect("ignores claims that a peer has more of this node's items than were sent", () =>
    Effect.gen(function* () {
      const replication = yield* start()
      const { append, delivered, send, sentTo, warnings, whenConfirmed } = replication
      yield* append(1)
      yield* send("n0", {
        have: [1, 5, 0],
        runs: [
          [1, 0, [7, 8, 9]],
          [0, 0, [3]]
        ],
        ask: "always"
      })
      assert.include(warnings().join(), "n0 reports more items of this node than there are")
      assert.deepStrictEqual(replication.version, [0, 1, 0])
      assert.deepStrictEqual(delivered, [])
      yield* append(2)
      assert.deepStrictEqual(itemsIn(sentTo("n0").at(-1)), [[1, 1, [2]]])
      const exit = yield* Effect.exit(Effect.timeout(whenConfirmed(0), 0))
      assert.isTrue(Exit.isFailure(exit))
    })
  )

  it.effect("switches to a new log without losing items if a peer names a later incarnation of this node", () =>
    Effect.gen(function* () {
      const replication = yield* start()
      const { append, delivered, logs, send, sentTo, whenConfirmed } = replication
      yield* append(1)
      const later = replication.origin.incarnation + 1_000_000
      yield* send("n0", { logs: [...logs, [1, later]], have: [0, 0, 0, 0] })
      assert.isAbove(replication.origin.incarnation, later)
      yield* append(2)
      assert.deepStrictEqual(itemsIn(sentTo("n2").at(-1)), [[1, 0, [2]]])
      assert.deepStrictEqual(delivered, [])
      // Both have arrived at n2.
      const present = [1, replication.origin.incarnation]
      yield* send("n2", { logs: [...logs, [1, later], present], have: [0, 1, 0, 0, 1] })
      yield* whenConfirmed(1)
    })
  )

  it.effect("does not drop items on a claim that all nodes have more items than exist", () =>
    Effect.gen(function* () {
      const { append, retained, send, truncate } = yield* start()
      yield* append(1)
      yield* send("n0", { stable: [9, 9, 9] })
      yield* truncate
      assert.strictEqual(yield* retained, 1)
      // The node does drop items if the claim can be true.
      yield* send("n0", { stable: [0, 1, 0] })
      yield* truncate
      assert.strictEqual(yield* retained, 0)
    })
  )

  it.effect("answers a message in an unknown view once, with a request that lists all logs", () =>
    Effect.gen(function* () {
      const { delivered, send, sentTo } = yield* start()
      const unread = { logs: 12_345, have: [1, 0, 0], runs: [[0, 0, [1]]] }
      yield* send("n0", unread)
      yield* send("n0", unread)
      assert.lengthOf(sentTo("n0"), 1)
      assert.deepInclude(sentTo("n0")[0], { ask: "difference" })
      assert.isArray(sentTo("n0")[0]!["logs"])
      assert.deepStrictEqual(delivered, [])
      yield* send("n0", { have: [1, 0, 0], runs: [[0, 0, [1]]] })
      assert.deepStrictEqual(delivered, [["n0", 1]])
    })
  )

  it.effect("ignores messages from an ended incarnation of a node", () =>
    Effect.gen(function* () {
      const { delivered, logs, send } = yield* start()
      yield* send("n0", { logs: [...logs, [0, 2]], have: [0, 0, 0, 0] })
      yield* send("n0", { have: [1, 0, 0], runs: [[0, 0, [1]]] })
      assert.deepStrictEqual(delivered, [])
      // But other nodes may have items of it.
      yield* send("n2", { have: [1, 0, 0], runs: [[0, 0, [1]]] })
      assert.deepStrictEqual(delivered, [["n0", 1]])
    })
  )

  it.effect("if not strict, skips and logs an item that does not match its schema, and delivers later items", () =>
    Effect.gen(function* () {
      const replication = yield* start(Topology.direct, false)
      const { delivered, send, warnings } = replication
      yield* send("n0", { have: [3, 0, 0], runs: [[0, 0, [1, "two", 3]]] })
      assert.deepStrictEqual(delivered, [
        ["n0", 1],
        ["n0", 3]
      ])
      assert.deepStrictEqual(replication.version, [3, 0, 0])
      assert.include(warnings().join(), "two")
    })
  )

  it.effect("if not strict, skips an item that it cannot read, and relays a tombstone in its place", () =>
    Effect.gen(function* () {
      const { delivered, send, sentTo, warnings } = yield* start(Topology.ring, false)
      yield* send("n0", { have: [3, 0, 0], runs: [[0, 0, [1, tooDeep, 3]]] })
      assert.deepStrictEqual(
        delivered.map(([, item]) => item),
        [1, 3]
      )
      assert.match(warnings().join(), /Skipped an item of n0.*could not read it/)
      assert.deepStrictEqual(itemsIn(sentTo("n2").at(-1)), [[0, 0, [1, "unreadable item 1 of log 0 1", 3]]])
    })
  )

  it.effect("if not strict, forwards a multicast message without a run that it cannot read", () =>
    Effect.gen(function* () {
      const { send, sentTo } = yield* start(Topology.direct, false)
      yield* send("n0", {
        have: [1, 0, 1],
        runs: [
          [0, 0, [tooDeep]],
          [2, 0, [5]]
        ],
        forward: [2]
      })
      assert.deepInclude(sentTo("n2")[0], { from: 0, have: [1, 0, 1], runs: [[2, 0, [5]]] })
    })
  )

  it.effect("dies at once if a local item does not match its schema, and still sends valid items", () =>
    Effect.gen(function* () {
      const { append, sentTo } = yield* start()
      const exit = yield* Effect.exit(append(0.5))
      assert.isTrue(Exit.hasDies(exit))
      assert.strictEqual(yield* append(1), 0)
      assert.deepStrictEqual(sentTo("n0").at(-1)!["runs"], [[0, 0, [1]]])
    })
  )

  it.effect("sends nothing to itself or to unknown nodes that a topology names", () =>
    Effect.gen(function* () {
      const { append, sentTo } = yield* start(() => ({
        targets: ["n9", "n1", "n2"] as never,
        relays: true,
        replaceable: false
      }))
      yield* append(1)
      assert.lengthOf(sentTo("n2"), 1)
      // Nor does the node ask them for a sign of life.
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual([...sentTo("n9"), ...sentTo("n1")], [])
    })
  )

  it.effect("logs the nodes whose start time is in the future", () =>
    Effect.gen(function* () {
      // The test begins in 1970, and the peers have started in 2025.
      const { send, warnings } = yield* start()
      yield* send("n0", {})
      yield* send("n2", {})
      assert.match(warnings().join("; "), /"n0 started 482136 h in the future: .*"n2 started 482136 h/)
    })
  )
})
