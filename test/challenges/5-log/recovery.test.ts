import { assert, describe, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { TestClock } from "effect/testing"
import * as replicated from "../../../src/challenges/5-log/alternatives/replicated.ts"
import * as cas from "../../../src/challenges/5-log/other-authors/cas.ts"
import * as sharded from "../../../src/challenges/5-log/sharded.ts"
import { Kafka } from "../../../src/protocol/WorkloadCalls.ts"
import { atOnce, atRate, charactersOf, withLimits } from "../../support/services/load.ts"
import { isError } from "../../support/services/replies.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { keyOf } from "../../support/challenges/5-log/keyOf.ts"

const key = keyOf("n0", ["n0", "n1"])

const send = (cluster: TestCluster.TestCluster, id: string, msg: unknown) =>
  cluster.node(id).ask({ type: "send", key, msg })

const failures = (replies: ReadonlyArray<{ readonly type: string }>) => replies.filter(({ type }) => type === "error")

const poll = (cluster: TestCluster.TestCluster, id: string, from = 0) =>
  Effect.map(cluster.call(id, Kafka.poll, { offsets: { [key]: from } }), ({ msgs }) => msgs[key] ?? [])

describe("a sharded log", () => {
  it.effect("stores a burst of long records in segments that fit into a message each", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { settings: withLimits({ messageCharacters: 11_000 }) })
      const replies = yield* atOnce(Array.makeBy(40, () => send(cluster, "n0", "x".repeat(1_000))))
      assert.deepStrictEqual(
        replies.map(({ offset }) => offset),
        Array.range(0, 39)
      )
      assert.strictEqual(cluster.stores["lin-kv"].values.size, 4)
    })
  )

  it.effect("refuses a send while too many characters wait for the store, and accepts sends again afterwards", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { settings: withLimits({ queuedCharacters: 2_500 }) })
      const burst = atOnce(Array.makeBy(4, () => send(cluster, "n0", "x".repeat(1_000))))
      for (const replies of [yield* burst, yield* burst]) {
        assert.isEmpty(failures(replies.slice(0, 3)))
        isError(replies[3]!, 11, "already waiting")
      }
    })
  )

  it.effect(
    "shows a peer its records while the owner has lost the store, and is polled from memory again afterwards",
    () =>
      Effect.gen(function* () {
        const cluster = yield* TestCluster.start(sharded.layer, { latency: "10 millis" })
        yield* cluster.cut("n0", "lin-kv")
        yield* cluster.call("n1", Kafka.send, { key, msg: "a" })
        yield* TestClock.adjust("8 seconds")
        assert.deepStrictEqual(yield* poll(cluster, "n1"), [[0, "a"]])

        yield* cluster.heal
        yield* TestClock.adjust("5 seconds")
        yield* cluster.isolate("lin-kv")
        assert.deepStrictEqual(yield* poll(cluster, "n0"), [[0, "a"]])
      })
  )

  it.effect("shows a peer new records although the owner lost the store just before it merged a block", () =>
    Effect.gen(function* () {
      const settings = withLimits({ blockSegments: 2 })
      const cluster = yield* TestCluster.start(sharded.layer, { nodes: 3, settings })
      const own = keyOf("n0", cluster.nodeIds)
      const sendAt = (id: string, msg: string) => cluster.call(id, Kafka.send, { key: own, msg })
      yield* Effect.all([sendAt("n0", "a"), sendAt("n0", "b")])
      // The owner never hears of the next record, so no request of a client times out there.
      yield* Effect.all([
        cluster.cut("n0", "lin-kv"),
        cluster.cut("n0", "n1"),
        sendAt("n1", "c"),
        TestClock.adjust("8 seconds")
      ])
      const { msgs } = yield* cluster.call("n2", Kafka.poll, { offsets: { [own]: 2 } })
      assert.deepStrictEqual(msgs[own], [[2, "c"]])
    })
  )

  it.effect("does not take a late reply of the store for proof that its owner has all records", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { latency: "10 millis" })
      // The store creates the owner's segment at once, but the owner learns that only from a retransmission.
      yield* cluster.lose(({ dest, src }) => dest === "n0" || (src === "n0" && dest === "n1"))
      yield* Effect.forkChild(send(cluster, "n0", "own"))
      yield* cluster.call("n1", Kafka.send, { key, msg: "other" })
      yield* TestClock.adjust("10 seconds")
      const sentBefore = cluster.sent.length
      yield* cluster.heal
      while (!cluster.sent.slice(sentBefore).some(({ body }) => body.type === "cas_ok")) {
        yield* TestClock.adjust("5 millis")
      }
      yield* TestClock.adjust("15 millis")
      assert.deepStrictEqual(yield* poll(cluster, "n0"), [
        [0, "own"],
        [1, "other"]
      ])
    })
  )

  it.effect("accepts a send whose owner has lost the store, and refuses at once because its queue is full", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { settings: withLimits({ queuedRequests: 2 }) })
      yield* cluster.cut("n0", "lin-kv")
      const replies = yield* atRate(6, "50 millis", (msg) => send(cluster, msg < 5 ? "n0" : "n1", msg))
      isError(replies[4]!, 11, "already waiting")
      assert.include(replies[5], { type: "send_ok", offset: 0 })
    })
  )

  it.effect("stores a send for a silent owner once its own queue has room again", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { settings: withLimits({ queuedRequests: 2 }) })
      yield* cluster.cut("n0", "n1")
      assert.isEmpty(failures(yield* atOnce(Array.makeBy(4, (msg) => send(cluster, "n1", msg)))))
    })
  )

  it.effect.each([0, 1])("accepts sends beside a busy owner that is cut off, after %i earlier partitions", (earlier) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { latency: "50 millis" })
      if (earlier > 0) {
        yield* cluster.cut("n0", "n1")
        yield* atOnce([send(cluster, "n1", "early")])
        yield* cluster.heal
      }
      yield* atRate(80, "100 millis", (msg) => send(cluster, "n0", msg))
      yield* cluster.cut("n0", "n1")
      // The owner writes one segment after the other, with no pause in between.
      const replies = yield* atRate(150, "40 millis", (msg) => send(cluster, msg % 10 === 0 ? "n1" : "n0", `m${msg}`))
      assert.isEmpty(failures(replies))

      yield* cluster.restart("n0")
      const records = yield* poll(cluster, "n0", 80 + earlier)
      assert.sameDeepMembers<unknown>(
        [...records],
        replies.map(({ offset }, msg) => [offset, `m${msg}`])
      )
    })
  )

  it.effect.each([4, 8, 32])("keeps up beside a busy owner that is cut off, reading %i keys at a time", (readAhead) =>
    Effect.gen(function* () {
      const settings = withLimits({ readAhead })
      const cluster = yield* TestCluster.start(sharded.layer, { latency: "100 millis", settings })
      yield* cluster.cut("n0", "n1")
      assert.isEmpty(failures(yield* atRate(120, "70 millis", (msg) => send(cluster, `n${msg % 2}`, msg))))
    })
  )

  it.effect("answers every send without a fallback if the owner is only far away", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { latency: "550 millis" })
      assert.isEmpty(failures(yield* atRate(100, "90 millis", (msg) => send(cluster, `n${msg % 2}`, msg))))
      assert.isEmpty(cluster.sent.filter(({ body, src }) => src === "n1" && body.type === "cas"))
    })
  )

  it.effect.each([130, 300, 1_000])("does not suspect an owner that is %i ms a hop away", (latency) =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { latency })
      yield* atRate(8, "1500 millis", (msg) => send(cluster, "n1", msg))
      yield* TestClock.adjust("2 seconds")
      assert.isEmpty(cluster.sent.filter(({ body, src }) => src === "n1" && body.type === "cas"))
      assert.lengthOf(yield* poll(cluster, "n0"), 8)
    })
  )

  it.effect("accepts sends at all nodes if the owner reaches its peers, but they do not reach the owner", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { nodes: 3, latency: "5 millis" })
      const request = { type: "send", key: keyOf("n0", cluster.nodeIds), msg: 0 }
      yield* cluster.lose(({ dest, src }) => dest === "n0" && src !== "lin-kv")
      // n1 competes with the owner before n2 gets its first send.
      const nodeOf = (index: number) => cluster.node(`n${index % (index < 20 ? 2 : 3)}`)
      assert.isEmpty(failures(yield* atRate(80, "100 millis", (index) => nodeOf(index).ask(request))))
    })
  )

  it.effect("gives an indefinite error for a forwarded send that its owner refuses", () =>
    Effect.gen(function* () {
      const settings = withLimits({ queuedRequests: 2 })
      const cluster = yield* TestCluster.start(sharded.layer, { latency: "5 millis", settings })
      const refused = failures(yield* atOnce(Array.makeBy(5, (msg) => send(cluster, "n1", msg))))
      assert.lengthOf(refused, 3)
      refused.forEach((reply) => isError(reply, 0, "already waiting"))
    })
  )

  it.effect("leaves the log to its owner again after a burst that has filled the owner's queue", () =>
    Effect.gen(function* () {
      const settings = withLimits({ queuedRequests: 16 })
      const cluster = yield* TestCluster.start(sharded.layer, { latency: "100 millis", settings })
      yield* Effect.forEach(Array.range(1, 60), (msg) => Effect.forkChild(send(cluster, "n1", msg)))
      const replies = yield* atRate(200, "30 millis", (msg) => send(cluster, "n1", msg))
      assert.isEmpty(failures(replies.slice(130)))
      const creates = cluster.sent.filter(({ body }) => body.type === "cas")
      assert.deepStrictEqual(Array.dedupe(creates.slice(-10).map(({ src }) => src)), ["n0"])
    })
  )

  it.effect("leaves the log to its owner again after five nodes have fallen back at once", () =>
    Effect.gen(function* () {
      const settings = withLimits({ messageCharacters: 1_000, readAhead: 8 })
      const cluster = yield* TestCluster.start(sharded.layer, { nodes: 6, latency: "100 millis", settings })
      const request = { type: "send", key: keyOf("n0", cluster.nodeIds), msg: 0 }
      yield* cluster.cut("n0", "lin-kv")
      yield* Effect.forkChild(Effect.delay(cluster.heal, "2 seconds"))
      const replies = yield* atRate(350, "30 millis", (index) => cluster.node(`n${index % 6}`).ask(request))
      assert.isEmpty(failures(replies.slice(250)))
      const writers = cluster.sent.filter(({ body }) => body.type === "cas").map(({ src }) => src)
      assert.sameMembers(Array.dedupe(writers), [...cluster.nodeIds])
      assert.deepStrictEqual(Array.dedupe(writers.slice(-10)), ["n0"])
    })
  )

  it.effect("is replayed from the blocks that follow a block which was too long", () =>
    Effect.gen(function* () {
      const settings = withLimits({ messageCharacters: 1_000, blockSegments: 4, readAhead: 2 })
      const cluster = yield* TestCluster.start(sharded.layer, { settings })
      yield* atRate(21, "10 millis", (msg) => send(cluster, "n0", msg === 0 ? "x".repeat(1_000) : msg))
      yield* TestClock.adjust("1 second")
      for (const number of Array.range(9, 19)) {
        assert.isTrue(cluster.stores["lin-kv"].values.delete(`"segment ${number} of n0"`))
      }
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* poll(cluster, "n0", 19), [
        [19, 19],
        [20, 20]
      ])
    })
  )

  it.effect.each([500, 2_000, 10_000])("holds up no send by a block of records with %i characters", (length) =>
    Effect.gen(function* () {
      // Each link carries a record in an eighth of a second, so a block would fill it for eight seconds.
      const cluster = yield* TestCluster.start(sharded.layer, { speed: 8 * (length + 250) })
      assert.isEmpty(failures(yield* atRate(70, "400 millis", () => send(cluster, "n0", "x".repeat(length)))))
    })
  )

  it.effect("sends a long record once on each slow link: to the store, in a replay, and in a poll", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(sharded.layer, { speed: 100_000 })
      const msg = "x".repeat(90_000)
      assert.isEmpty(failures(yield* atOnce([send(cluster, "n0", msg)])))
      yield* cluster.restart("n0")
      assert.deepStrictEqual(yield* poll(cluster, "n1"), [[0, msg]])
      assert.isBelow(charactersOf(cluster.sent), 3.5 * msg.length)
    })
  )
})

describe("a log of `cas`", () => {
  it.effect("continues in the next segment once a segment is as long as a message", () =>
    Effect.gen(function* () {
      const cluster = yield* TestCluster.start(cas.layer, {
        settings: withLimits({ messageCharacters: 1_000, chainCharacters: 1_000 })
      })
      const msg = "x".repeat(600)
      const replies = yield* atRate(5, "10 millis", (index) => send(cluster, `n${index % 2}`, msg))
      const offsets = replies.map(({ offset }) => offset)
      assert.deepStrictEqual(offsets, [0, 1, 64, 65, 128])
      const polled: Array<number> = []
      for (let found = yield* poll(cluster, "n1"); found.length > 0;) {
        polled.push(...found.map(([offset]) => offset))
        found = yield* poll(cluster, "n1", polled.at(-1)! + 1)
      }
      assert.deepStrictEqual(polled, offsets)
    })
  )
})

describe("the owner of a replicated log", () => {
  it.effect.each(["n0", "n1"])("refuses no send if its peer has nothing to send: %s", (owner) =>
    Effect.gen(function* () {
      const settings = withLimits({ unconfirmedRecords: 40, unconfirmedItems: 10 })
      const cluster = yield* TestCluster.start(replicated.layer, { latency: "10 millis", settings })
      yield* TestClock.adjust("1 second")
      const request = { type: "send", key: keyOf(owner, cluster.nodeIds), msg: 0 }
      assert.isEmpty(failures(yield* atRate(150, "10 millis", () => cluster.node(owner).ask(request))))
    })
  )

  it.effect.each([
    ["memory", 20],
    ["synced", 0]
  ])("takes 40 of 60 sends without its peer, or all of them with a disk: %s", ([durability, refused]) =>
    Effect.gen(function* () {
      const settings = withLimits({ unconfirmedRecords: 40, unconfirmedItems: 10 })
      const cluster = yield* TestCluster.start(replicated.layer, { durability, settings })
      yield* Effect.all([TestClock.adjust("1 second"), cluster.cut("n0", "n1")])
      const request = { type: "send", key: keyOf("n0", cluster.nodeIds), msg: 0 }
      assert.lengthOf(failures(yield* atRate(60, "10 millis", () => cluster.node("n0").ask(request))), refused)

      yield* Effect.andThen(cluster.heal, TestClock.adjust("8 seconds"))
      assert.deepInclude(yield* cluster.ask("n0", request), { offset: 60 - refused })
    })
  )
})
