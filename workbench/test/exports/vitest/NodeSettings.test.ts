/** A user's tests give a node a disk, and reach its snapshots with a few dozen commands. */
import { Cause, Deferred, Effect, Exit, Layer, Option, Schema } from "effect"
import { Durability, Rpc, Rpcs, TestNode } from "glomers"
import { Echo } from "glomers/protocol"
import { Raft } from "glomers/raft"
import { Flush, Replicated, Topology } from "glomers/replication"
import { assert, describe, it } from "glomers/vitest"
import { defaultLimits, NodeLimits } from "../../../../src/services/shared/NodeLimits.ts"
import * as Cluster from "../../../exports/vitest/cluster.ts"
import * as NodeSettings from "../../../exports/vitest/NodeSettings.ts"
import * as Simulate from "../../../exports/vitest/simulate.ts"

const Count = Rpcs.make(Rpc.make("add"), Rpc.make("read", { reply: { count: Schema.Finite } }))

const right = { snapshot: (count: number) => [count], restore: ([count = 0]: ReadonlyArray<number>) => count }
const forgetful = { ...right, restore: () => 0 }
const misfit = { ...right, snapshot: (count: number) => [count + 0.5] }

const handlers = (add: Effect.Effect<unknown, any>, get: Effect.Effect<number, any>) => ({
  add: () => Effect.as(add, {}),
  read: () => Effect.map(get, (count) => ({ count }))
})
const ofFolded = (state: Replicated.Replicated<number, number>) =>
  handlers(
    state.modify(() => [{}, Option.some(1)]),
    state.get
  )
const sum = { initial: 0, item: Schema.Int, element: Schema.Int, apply: (count: number, item: number) => count + item }

/** Counters to which only one node adds. */
const counters = {
  Raft: (fold: typeof right) =>
    Raft.replicate({ ...sum, ...fold, name: "x", command: Schema.Null, apply: (count) => [{}, count + 1] }).pipe(
      Effect.map((state) => handlers(state.submit(null), state.get)),
      (build) => Count.toLayer(build)
    ),
  replication: ({ restore, snapshot }: typeof right) =>
    Replicated.gossip("x", { ...sum, snapshot, merge: (count, elements) => Math.max(count, restore(elements)) }).pipe(
      Effect.map(ofFolded),
      (build) => Count.toLayer(build),
      Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])
    ),
  "state on the disk": ({ restore, snapshot }: typeof right) =>
    Count.toLayer(
      Effect.map(
        Replicated.local("x", { ...sum, compact: (count) => (restore === right.restore ? snapshot(count) : []) }),
        ofFolded
      )
    )
}

const commands = 24
const addAll = (node: Pick<TestNode.TestNode, "call">) =>
  Effect.replicateEffect(node.call(Count.add, {}), commands, { discard: true })

/** Tests that return the count that a node shows in the end. */
const stories = {
  "all nodes of a cluster restart": (layer: any, context: any) =>
    Cluster.run(
      layer,
      { size: 3, durability: "synced", seed: "0" },
      Effect.fnUntraced(function* ({ nodes }) {
        yield* addAll(nodes[0])
        yield* Effect.sleep("100 millis")
        yield* Effect.forEach(nodes, (node) => node.crash)
        yield* Effect.forEach(nodes, (node) => node.restart)
        yield* Effect.sleep("5 seconds")
        return (yield* nodes[0].call(Count.read, {})).count
      }),
      context
    ),
  "a TestNode restarts": Effect.fnUntraced(function* (layer: any) {
    const node = yield* TestNode.start(layer, { durability: "synced", onFailure: () => Effect.void })
    yield* addAll(node)
    return (yield* (yield* node.restart).call(Count.read, {})).count
  }),
  "a node without a disk was cut off": (layer: any, context: any) =>
    Cluster.run(
      layer,
      { size: 3, seed: "0" },
      Effect.fnUntraced(function* ({ heal, nodes: [one, two, three], partition }) {
        yield* partition([one, two], [three])
        yield* Effect.sleep("3 seconds")
        yield* addAll(one)
        yield* heal
        yield* Effect.sleep("10 seconds")
        return (yield* three.call(Count.read, {})).count
      }),
      context
    )
}

describe.each(Object.entries(counters))(`${commands} commands of %s`, (kind, counter) => {
  const told = Object.entries(stories).filter(([name]) => kind !== "state on the disk" || name.includes("restart"))

  for (const [name, story] of told) {
    it.effect(`are kept by a right snapshot, and lost by a forgetful one, if ${name}`, (context) =>
      Effect.gen(function* () {
        assert.strictEqual(yield* story(counter(right), context), commands)
        if (kind === "Raft" && !name.includes("TestNode")) {
          const exit = yield* Effect.exit(story(counter(forgetful), context))
          assert.match(String(Exit.isFailure(exit) && Cause.squash(exit.cause)), /the replicas of "x" differ/)
        }
        assert.isBelow(yield* story(counter({ ...forgetful, strict: false } as typeof right), context), commands)
      })
    )
  }

  it.effect("name a snapshot that breaks its schema", () =>
    Effect.gen(function* () {
      const failure = yield* Deferred.make<string>()
      const onFailure = (cause: Cause.Cause<unknown>) => Effect.asVoid(Deferred.succeed(failure, Cause.pretty(cause)))
      const node = yield* TestNode.start(counter(misfit), { durability: "synced", onFailure })
      yield* Effect.race(Effect.ignore(addAll(node)), Deferred.await(failure))
      assert.isTrue(yield* Deferred.isDone(failure))
      assert.match(
        yield* Deferred.await(failure),
        /the snapshot of "x".* does not fit its schema: .*Expected an integer/
      )
    })
  )
})

/** The state is the list of all commands, so it grows. `reached` receives the length of each snapshot. */
const list = { initial: [] as ReadonlyArray<number>, item: Schema.Int, element: Schema.Int }
const lists = {
  Raft: (reached: (all: ReadonlyArray<number>) => ReadonlyArray<number>) =>
    Raft.replicate({
      ...list,
      name: "x",
      command: Schema.Null,
      apply: (all) => [{}, [...all, all.length]],
      snapshot: reached,
      restore: (all) => all
    }).pipe(
      Effect.map((state) => handlers(state.submit(null), Effect.succeed(0))),
      (build) => Count.toLayer(build)
    ),
  replication: (reached: (all: ReadonlyArray<number>) => ReadonlyArray<number>) =>
    Replicated.gossip("x", {
      ...list,
      apply: (all, item) => [...all, item],
      snapshot: reached,
      merge: (all) => all
    }).pipe(
      Effect.map((state) => ofFolded(state as never)),
      (build) => Count.toLayer(build),
      Layer.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])
    ),
  "state on the disk": (reached: (all: ReadonlyArray<number>) => ReadonlyArray<number>) =>
    Count.toLayer(
      Effect.map(Replicated.local("x", { ...list, apply: (all, item) => [...all, item], compact: reached }), (state) =>
        ofFolded(state as never)
      )
    )
}

describe.each(Object.entries(lists))("a state of %s that grows with every command", (_, layerOf) => {
  it.effect("has a snapshot that lacks only its last few commands, at any time in a short test", () =>
    Effect.gen(function* () {
      let inSnapshot = 0
      const layer = layerOf((all) => ((inSnapshot = all.length), all))
      const node = yield* TestNode.start(layer, { durability: "synced" })
      for (let count = 1; count <= 100; count++) {
        yield* node.call(Count.add, {})
        assert.isAtMost(count - inSnapshot, 8)
      }
    })
  )
})

describe("the nodes of a test", () => {
  it.effect.each([
    { options: {}, expected: ["memory", "early snapshots"] },
    { options: { durability: "synced" }, expected: ["synced", "early snapshots"] },
    { options: { limits: { serverMessagesPerOperation: 30 } }, expected: ["memory", "real limits"] }
  ] as const)("of it.simulate have $expected", ({ expected, options }, context) =>
    Effect.gen(function* () {
      const seen: Array<string> = []
      const layer = Echo.toLayer(
        Effect.gen(function* () {
          seen.push(yield* Durability, (yield* NodeLimits) === defaultLimits ? "real limits" : "early snapshots")
          return { echo: ({ echo }) => Effect.succeed({ echo }) }
        })
      )
      const test = { workload: "echo", nodeCount: 1, timeLimit: "1 second", seed: "0" } as const
      yield* Effect.exit(Simulate.run(layer, { ...test, ...options }, context))
      assert.deepStrictEqual(seen, expected)
    })
  )

  it("refuse an unknown durability, and any durability for a program", () => {
    assert.throws(
      () => NodeSettings.apply(Layer.empty, { durability: "sync" as never }),
      /durability is sync, expected/
    )
    assert.throws(() => NodeSettings.apply({ program: "a.wasm" }, { durability: "synced" }), /requires a layer/)
  })

  for (const [durability, count] of [
    ["memory", 1],
    ["replicated", 1],
    ["synced", 0]
  ] as const) {
    const name = `log ${count} warning that Raft has no disk, with the durability ${durability}`
    it.cluster(name, counters.Raft(right), { size: 3, durability, seeds: 1 }, ({ nodes: [one] }) =>
      Effect.gen(function* () {
        yield* addAll(one)
        const warnings = (yield* one.log).filter((line) => /WARN.*without a disk.*--durability synced/.test(line))
        assert.lengthOf(warnings, count)
      })
    )
  }
})
