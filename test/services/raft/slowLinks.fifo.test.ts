/** Raft with long values, on links that lose nothing, and carry a megabyte a second unless a test says otherwise. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Layer, Logger, Queue } from "effect"
import { TestClock } from "effect/testing"
import * as linKv from "../../../src/challenges/lin-kv/raft.ts"
import { Node } from "../../../src/services/Node.ts"
import { makeLimits, NodeLimits, type Sizes } from "../../../src/services/shared/NodeLimits.ts"
import { withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"

/** The messages of this node wait in a queue that the node cannot see, and leave at 1,000 characters a millisecond. */
const slowNode = Effect.gen(function* () {
  const node = yield* Node
  const link = yield* Queue.unbounded<Effect.Effect<void>>()
  yield* Effect.forkScoped(Effect.forever(Effect.flatten(Queue.take(link))))
  return Node.of({
    ...node,
    send: (oneWay, to, payload) => {
      const arrival = Effect.delay(node.send(oneWay, to, payload), Math.floor(JSON.stringify(payload).length / 1_000))
      return Effect.asVoid(Queue.offer(link, arrival))
    }
  })
})

/** These nodes have no disk, and each says so at its start. */
const isAboutDisk = (message: unknown) => String(message).startsWith("Raft runs without a disk")

/** Three nodes of `lin-kv`, led by n0. One of them is slow, or each link is slow. */
const start = Effect.fnUntraced(function* (
  slow: "n0" | "n1" | "each link",
  limits: Partial<Sizes> = {},
  speed = 1_000_000
) {
  const layer = linKv.layer({ hasLeases: false })
  const logged: Array<unknown> = []
  const cluster = yield* TestCluster.start(
    (id) => (id === slow ? Layer.provide(layer, Layer.effect(Node, slowNode)) : layer),
    {
      nodes: 3,
      ...(slow === "each link" && { speed }),
      settings: Layer.merge(
        Layer.succeed(NodeLimits, makeLimits(limits)),
        Logger.layer([Logger.make(({ message }) => void (isAboutDisk(message) || logged.push(message)))])
      )
    }
  )
  /** The type of the reply, or the code of the error. */
  const write = (id: string, key: number, length: number) =>
    Effect.map(
      cluster.node(id).ask({ type: "write", key, value: "x".repeat(length) }),
      ({ code, type }) => code ?? type
    )
  const burst = (id: string, count: number) =>
    withTime(Effect.forEach(Array.range(1, count), (key) => write(id, key, 100_000), { concurrency: "unbounded" }))
  /** The keys of all commands that were proposed, including copies. */
  const proposed = () =>
    cluster.sent.flatMap(({ body }: any) => (body.commands ?? []).map(({ command }: any) => command.key))
  yield* withTime(write("n0", 0, 1))
  return { cluster, logged, write, burst, proposed }
})

describe("a follower on a slow link", () => {
  it.effect("sends each long command once, and all of them succeed", () =>
    Effect.gen(function* () {
      const { burst, proposed } = yield* start("n1")
      assert.deepStrictEqual(yield* burst("n1", 20), Array.replicate("write_ok", 20))
      yield* withTime(Effect.sleep("1 second"))
      assert.sameMembers(proposed(), Array.range(1, 20))
    })
  )

  it.effect("never sends the commands whose clients gave up while they waited, and recovers at once", () =>
    Effect.gen(function* () {
      const { burst, proposed, write } = yield* start("n1", { raftWindowCharacters: 200_000 })
      const refused = (yield* burst("n1", 80)).flatMap((reply, index) => (reply === 11 ? [index + 1] : []))
      assert.strictEqual(yield* withTime(write("n1", 0, 1), "500 millis"), "write_ok")
      assert.isAtLeast(refused.length, 35)
      assert.isEmpty(Array.intersection(refused, proposed()))
    })
  )

  it.effect("sends a long command again once the leader reports it missing", () =>
    Effect.gen(function* () {
      const { cluster, proposed, write } = yield* start("n1")
      const toLose = new Set(["lin-kv Propose", "lin-kv Missing"])
      yield* cluster.lose(({ body }) => toLose.delete(body.type))
      assert.strictEqual(yield* withTime(write("n1", 7, 300_000)), "write_ok")
      assert.deepStrictEqual([proposed(), toLose.size], [[7, 7], 0])
    })
  )

  it.effect("stops repeating a short command that gets no answer, and sends it again when the link is back", () =>
    Effect.gen(function* () {
      const { cluster, proposed, write } = yield* start("n1")
      yield* cluster.lose(({ src }) => src === "n1")
      yield* Effect.forkChild(Effect.delay(cluster.heal, "3 seconds"))
      assert.strictEqual(yield* withTime(write("n1", 7, 1)), "write_ok")
      assert.lengthOf(proposed(), 6 + 1)
    })
  )
})

describe("a leader on a slow link", () => {
  it.effect("keeps its role through a burst, and commits small writes soon afterwards", () =>
    Effect.gen(function* () {
      const { burst, logged, write } = yield* start("n0")
      yield* burst("n0", 60)
      assert.strictEqual(yield* withTime(write("n0", 0, 1)), "write_ok")
      assert.deepStrictEqual(logged, [["leads in term 1"]])
    })
  )

  it.effect("sends a snapshot in parts that leave room for heartbeats", () =>
    Effect.gen(function* () {
      const { cluster, logged, write } = yield* start("n0", { raftSnapshotEntries: 16 })
      yield* cluster.isolate("n2")
      yield* withTime(Effect.forEach(Array.range(1, 16), (key) => write("n0", key, 100_000)))
      yield* cluster.heal
      assert.strictEqual((yield* cluster.ask("n2", { type: "read", key: 16 })).type, "read_ok")
      assert.deepStrictEqual(logged, [["leads in term 1"]])
    })
  )
})

describe("a burst that takes longer than an election timeout to cross a link", () => {
  it.effect.each([
    { id: "n0", speed: 50_000, length: 900 },
    { id: "n1", speed: 50_000, length: 900 },
    { id: "n0", speed: 12_000, length: 100 }
  ])("succeeds at $id with $speed characters a second, and the leader keeps its role", ({ id, length, speed }) =>
    Effect.gen(function* () {
      const { logged, write } = yield* start("each link", {}, speed)
      yield* withTime(Effect.sleep("1 second"))
      const writes = Effect.forEach(Array.range(1, 64), (key) => write(id, key, length), { concurrency: "unbounded" })
      assert.deepStrictEqual(yield* withTime(writes), Array.replicate("write_ok", 64))
      assert.deepStrictEqual(logged, [["leads in term 1"]])
    })
  )
})

describe("a command that takes longer than an election timeout to cross a link", () => {
  it.effect.each([
    { id: "n0", length: 3_500_000 },
    { id: "n1", length: 1_800_000 }
  ])("succeeds at $id, and the leader keeps its role", ({ id, length }) =>
    Effect.gen(function* () {
      const { logged, write } = yield* start("each link")
      assert.strictEqual(yield* withTime(write(id, 1, length)), "write_ok")
      assert.deepStrictEqual(logged, [["leads in term 1"]])
    })
  )

  it.effect.each([2_500_000, 3_800_000])(
    "does not depose a leader that needs the answers of the follower which proposes it, with %i characters",
    (length) =>
      Effect.gen(function* () {
        const { cluster, logged, write } = yield* start("each link")
        yield* cluster.crash("n2")
        yield* withTime(write("n1", 1, length))
        yield* withTime(Effect.sleep("8 seconds"))
        assert.strictEqual(yield* withTime(write("n1", 2, 1)), "write_ok")
        assert.deepStrictEqual(logged, [["leads in term 1"]])
      })
  )

  it.effect("causes only one election if it is too slow for its client", () =>
    Effect.gen(function* () {
      const { logged, write } = yield* start("each link")
      assert.strictEqual(yield* withTime(write("n0", 1, 4_600_000)), 0)
      yield* withTime(Effect.sleep("8 seconds"))
      assert.isAtMost(logged.filter((message) => String(message).startsWith("leads")).length, 2)
    })
  )

  it.effect("only postpones the election if its leader has crashed", () =>
    Effect.gen(function* () {
      const { cluster, write } = yield* start("each link")
      yield* cluster.lose(({ body }) => JSON.stringify(body).length > 1_000_000)
      yield* Effect.forkChild(write("n0", 1, 1_800_000))
      yield* Effect.andThen(TestClock.adjust("50 millis"), cluster.crash("n0"))
      yield* withTime(Effect.sleep("3 seconds"))
      assert.strictEqual(yield* withTime(write("n1", 2, 1)), "write_ok")
    })
  )
})

describe.each([50_000, 200_000])("a follower that needs a snapshot, on links of %i characters a second", (speed) => {
  it.effect.each(["up", "down"])("gets each part once, while the other follower is %s", (other) =>
    Effect.gen(function* () {
      const settings = Layer.succeed(NodeLimits, makeLimits({ raftSnapshotEntries: 100 }))
      const options = { nodes: 3, late: ["n2"], speed, settings }
      const cluster = yield* TestCluster.start(linKv.layer({ hasLeases: false }), options)
      const [count, length] = [110, 15_000]
      for (const key of Array.range(1, count)) {
        yield* cluster.ask("n0", { type: "write", key, value: "x".repeat(length) })
      }
      yield* other === "down" ? cluster.crash("n1") : Effect.void
      yield* cluster.restart("n2")
      yield* TestClock.adjust(`${Math.ceil((1.2 * count * length) / speed) + 3} seconds`)
      assert.strictEqual((yield* cluster.ask("n2", { type: "read", key: count })).type, "read_ok")
      const parts = cluster.sent
        .filter(({ body }) => body.type === "lin-kv InstallSnapshot")
        .map(({ body }) => body["first"])
      assert.deepStrictEqual(
        parts.filter((first) => first !== 0),
        Array.dedupe(parts).slice(1)
      )
    })
  )
})
