import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer, Option, Schedule, Schema } from "effect"
import { setTimeout } from "node:timers/promises"
import { Durability, Folded, Node, Storage, Timers } from "../../../../src/index.ts"
import { Echo } from "../../../../src/protocol.ts"
import { cases, holding } from "../../../../test/support/services/holding.ts"
import { echo } from "../../../../test/support/services/testChallenges.ts"
import * as LibraryLog from "../../../data/LibraryLog.ts"
import * as RealWork from "../../../exports/vitest/RealWork.ts"
import * as Simulation from "../../../run/Simulation.ts"

/** Runs a program as `it.cluster` does. */
const simulate = (layer, options, program) =>
  Effect.flatMap(RealWork.run(Simulation.run(layer, options, Effect.fnUntraced(program))), ({ exit }) => exit)

/** A node whose finalizer waits, and then adds the node's name to `freed`. */
const freeingAfter = (wait, freed) =>
  Layer.merge(
    echo,
    Layer.effectDiscard(Node.use(({ id }) => Effect.addFinalizer(() => Effect.map(wait, () => freed.push(id)))))
  )

const sentToServers = (journal) => journal.filter(({ message: { dest, src } }) => src === "n0" && !dest.startsWith("c"))

describe.each(cases)("a simulated node whose $holder releases a resource by $release", (kind) => {
  /** Runs a program once the node holds its resource. */
  const whileHeld = Effect.fnUntraced(function* (program) {
    const notes = []
    const layer = holding(kind, (note) => notes.push(note))
    const journal = yield* simulate(layer, { size: 2 }, function* (cluster) {
      yield* Effect.forkChild(cluster.nodes[0].call(Echo.echo, { echo: "hold" }))
      yield* Effect.sleep("100 millis")
      yield* program(cluster.nodes[0])
      return cluster.journal
    })
    return { notes, sent: sentToServers(journal) }
  })
  const unreleased = { notes: kind.release === "an endless retry" ? ["held"] : ["held", "gave up", "closed"], sent: [] }

  it.live("crashes in no time, and releases nothing", () =>
    Effect.gen(function* () {
      const outcome = yield* whileHeld(function* (node) {
        const before = yield* Clock.monotonicTimeNanos
        yield* node.crash
        assert.strictEqual(yield* Clock.monotonicTimeNanos, before)
      })
      assert.deepStrictEqual(outcome, unreleased)
    })
  )

  it.live("lets its test end", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* whileHeld(() => Effect.void), unreleased)
    })
  )

  it.live("has a successor that hears, if it is stopped and restarted at once", () =>
    whileHeld(function* (node) {
      yield* Effect.all([node.stop, node.restart, Effect.sleep("10 seconds")])
      assert.deepStrictEqual(yield* node.call(Echo.echo, { echo: 1 }), { echo: 1 })
    })
  )
})

it.live("a crash returns after the finalizers that do not wait, in any order of fibers", () =>
  Effect.gen(function* () {
    for (let seed = 0; seed < 30; seed++) {
      const freed = []
      const options = { size: 1, seed: `${seed}`, fibers: "random" }
      yield* simulate(freeingAfter(Effect.yieldNow, freed), options, function* ({ nodes: [node] }) {
        yield* node.crash
        assert.deepStrictEqual(freed, ["n0"])
      })
    }
  })
)

it.live.each([
  { name: "a real timer", wait: Effect.promise(() => setTimeout(30)), count: 3 },
  {
    name: "a real timer and a sleep",
    wait: Effect.andThen(
      Effect.promise(() => setTimeout(30)),
      Effect.sleep(1)
    ),
    count: 3
  },
  { name: "a sleep of just under ten minutes", wait: Effect.sleep(599_999), count: 3 },
  { name: "a sleep of just over ten minutes", wait: Effect.sleep(600_001), count: 0 },
  { name: "a wait without an end", wait: Effect.never, count: 0 }
])("at the end of a test, $count of 3 nodes free a real resource behind $name", ({ count, wait }) =>
  Effect.gen(function* () {
    const freed = []
    yield* simulate(freeingAfter(wait, freed), { size: 3 }, function* ({ nodes }) {
      yield* nodes[1].crash
    })
    assert.lengthOf(freed, count)
  })
)

it.live("the end of a test crashes all nodes before it waits for their finalizers", () =>
  Effect.gen(function* () {
    const ends = []
    const wait = Effect.map(Effect.delay(Clock.currentTimeMillis, "1 minute"), (now) => ends.push(now))
    const end = yield* simulate(freeingAfter(wait, []), { size: 25 }, function* () {
      return yield* Clock.currentTimeMillis
    })
    assert.deepStrictEqual(ends, Array(25).fill(end + 60_000))
  })
)

it.live("a node that crashes in a pause frees its real resources, though a timer was due meanwhile", () =>
  Effect.gen(function* () {
    const freed = []
    const work = Timers.use(({ recur }) => recur("work", Schedule.spaced(1), Effect.uninterruptible(Effect.sleep(500))))
    const layer = Layer.provide(Layer.effectDiscard(work), freeingAfter(Effect.void, freed))
    yield* simulate(layer, { size: 1 }, function* ({ nodes: [node] }) {
      yield* Effect.all([Effect.sleep(100), node.pause, Effect.sleep(1000), node.crash])
    })
    assert.deepStrictEqual(freed, ["n0"])
  })
)

it.live("a crash also cuts off a predecessor that is still stopping, and the test waits for both", () =>
  Effect.gen(function* () {
    const freed = []
    const call = Node.use((node) => Effect.ignore(node.call(Echo.echo, node.id, { echo: 1 })))
    const journal = yield* simulate(freeingAfter(Effect.delay(call, 1000), freed), { size: 1 }, function* (cluster) {
      const [node] = cluster.nodes
      yield* Effect.all([node.stop, node.restart, node.crash])
      return cluster.journal
    })
    assert.isEmpty(sentToServers(journal))
    assert.deepStrictEqual(freed, ["n0", "n0"])
  })
)

it.live("a late finalizer of a crashed node does not reach the disk of its successor", () =>
  Effect.gen(function* () {
    const layer = Echo.toLayer(
      Effect.gen(function* () {
        const { log, recovered } = yield* (yield* Storage).open("notes", Schema.String)
        const save = (note) =>
          Effect.andThen(
            Effect.sync(() => log.append(note)),
            Effect.orDie(log.sync)
          )
        yield* Effect.acquireRelease(save("start"), () => Effect.delay(save("end"), 1000))
        return { echo: () => Effect.succeed({ echo: recovered }) }
      })
    )
    yield* simulate(layer, { size: 1 }, function* ({ nodes: [node] }) {
      yield* Effect.all([node.crash, node.restart, Effect.sleep(5000), node.crash, node.restart])
      assert.deepStrictEqual(yield* node.call(Echo.echo, { echo: 1 }), { echo: ["start", "start"] })
    })
  })
)

/** A timer that logs every second. It ends only after the finalizers of the layers above it. */
const ticking = Layer.effectDiscard(Timers.use(({ recur }) => recur("tick", Schedule.spaced(1000), Effect.log("tick"))))

it.live("a crashed node logs nothing while its finalizer waits", () =>
  simulate(Layer.provide(freeingAfter(Effect.sleep(10_000), []), ticking), { size: 1 }, function* ({ nodes: [node] }) {
    yield* Effect.all([Effect.sleep(2500), node.crash, Effect.sleep(5000)])
    assert.lengthOf(yield* node.log, 2)
  })
)

it.live.each([
  { cause: "its own timer", beside: ticking, pause: 0 },
  { cause: "the test", beside: Layer.empty, pause: "1 hour" }
])("a node frees its real resources, though $cause lets its time run out during real work", ({ beside, pause }) =>
  Effect.gen(function* () {
    const freed = []
    const wait = Effect.andThen(
      Effect.promise(() => setTimeout(500)),
      Effect.sleep(4000)
    )
    yield* simulate(Layer.provide(freeingAfter(wait, freed), beside), { size: 1 }, function* ({ nodes: [node] }) {
      yield* Effect.andThen(node.crash, Effect.sleep(pause))
    })
    assert.deepStrictEqual(freed, ["n0"])
  })
)

/** A node whose handler holds a lease for ten seconds. Its stored fold records how the lease is taken and freed. */
const leasing = Echo.toLayer(
  Effect.gen(function* () {
    const notes = yield* Folded.local("leases", {
      initial: [],
      item: Schema.String,
      apply: (all, one) => [...all, one]
    })
    const note = (text) => notes.modify(() => [undefined, Option.some(text)])
    const hold = Effect.acquireUseRelease(
      note("taken"),
      () => Effect.sleep("10 seconds"),
      () => Effect.orDie(note("freed"))
    )
    return { echo: ({ echo }) => Effect.map(echo === "hold" ? hold : notes.get, (all) => ({ echo: all ?? null })) }
  })
).pipe(Layer.provide(Layer.succeed(Durability, "synced")))

it.live.each([
  { end: "stop", pause: 0, kept: ["taken", "freed"] },
  { end: "stop", pause: 1000, kept: ["taken", "freed"] },
  { end: "crash", pause: 0, kept: ["taken"] }
])("after a $end and $pause ms, a successor finds $kept, and no clean-up has died", ({ end, kept, pause }) =>
  Effect.gen(function* () {
    for (let seed = 0; seed < 20; seed++) {
      const options = { size: 1, seed: `${seed}`, fibers: seed === 0 ? "fifo" : "random" }
      yield* simulate(leasing, options, function* ({ nodes: [node] }) {
        yield* Effect.forkChild(node.call(Echo.echo, { echo: "hold" }))
        yield* Effect.all([Effect.sleep(1000), node[end], pause > 0 ? Effect.sleep(pause) : Effect.void, node.restart])
        yield* Effect.sleep("1 minute")
        assert.deepStrictEqual(LibraryLog.remarks({ n0: yield* node.log }), [])
        assert.deepStrictEqual(yield* node.call(Echo.echo, { echo: 1 }), { echo: kept })
      })
    }
  })
)
