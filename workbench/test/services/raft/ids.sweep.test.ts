/** Commands with ids, and the status and the stream of a replicated state, in simulated clusters. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber, Layer, Option, Random, Schedule, Schema, Stream } from "effect"
import { Durability, Node, Rpc, Rpcs } from "../../../../src/index.ts"
import { Raft } from "../../../../src/raft.ts"
import { earlySnapshots, NodeLimits } from "../../../../src/services/shared/NodeLimits.ts"
import { LogCapacity } from "../../../../src/services/storage/LogCapacity.ts"
import * as Simulation from "../../../run/Simulation.ts"
import { sweep } from "../../support/sweep.ts"

const Service = Rpcs.make(
  Rpc.make("add", {
    request: { value: Schema.Json, id: Schema.optionalKey(Schema.String) },
    reply: { at: Schema.Int }
  }),
  Rpc.make("list", { reply: { values: Schema.Array(Schema.Json) } })
)

/** A list of values. The result of a command is the position of its value. */
const fold = {
  name: "list",
  initial: [] as ReadonlyArray<Schema.Json>,
  command: Schema.Json,
  apply: (values, value) => [{ at: values.length }, [...values, value]] as const,
  element: Schema.Json,
  snapshot: (values) => values,
  restore: (values) => values
}
const withIds = { ...fold, result: Schema.Struct({ at: Schema.Int }) }

/** Runs three nodes with disks. `folds` has the fold with which a node starts next, and `states` the running states. */
const run = <A>(
  first: object,
  test: (
    cluster: Simulation.SimulatedCluster<3> & {
      folds: object[]
      states: Array<Raft.ReplicatedState<any, any, any, string>>
    }
  ) => Effect.Effect<A, unknown>,
  { capacity = Infinity, ...options }: Partial<Simulation.Options<3>> & { capacity?: number } = {}
) => {
  const [folds, states] = [[first, first, first], []]
  const handlers = Effect.gen(function* () {
    const at = Number((yield* Node).id.slice(1))
    const state = (states[at] = yield* Raft.replicate(folds[at] as typeof withIds))
    return {
      add: ({ id, value }) => state.submit(value, { commandId: id }),
      list: () => Effect.map(state.get, (values) => ({ values }))
    }
  })
  const layer = Layer.provide(Service.toLayer(handlers), [
    Layer.succeed(Durability, "synced"),
    Layer.succeed(LogCapacity, capacity),
    Layer.succeed(NodeLimits, earlySnapshots)
  ])
  return Simulation.run(layer, { size: 3, ...options }, (cluster) =>
    Effect.andThen(Effect.sleep("2 seconds"), test(Object.assign(Object.create(cluster), { folds, states })))
  )
}

const add = (node: Simulation.SimulatedNode, id: string, value: Schema.Json = id) =>
  Effect.suspend(() => node.connect().call(Service.add, { id, value }))
const atOf = (node, id, value?) => Effect.map(add(node, id, value), ({ at }) => at)
const listOf = (node: Simulation.SimulatedNode) =>
  Effect.map(Effect.retry(node.connect().call(Service.list, {}), { times: 5 }), ({ values }) => values)
const pick = <A>(all: ReadonlyArray<A>) => Effect.map(Random.nextIntBetween(0, all.length - 1), (at) => all[at]!)

describe("requests that are repeated at random nodes, under crashes, partitions, wrong clocks and an upgrade", () => {
  it.live.each(sweep(20))("are applied at most once, and get equal answers, with seed %s", (seed) =>
    run(
      fold,
      Effect.fnUntraced(function* ({ faults, folds, heal, nodes, partition }) {
        const old = Array.makeBy(20, (value) => value)
        yield* Effect.forEach(old, (value) => nodes[0].call(Service.add, { value }))
        yield* Effect.forEach(nodes, (node, at) => ((folds[at] = withIds), Effect.delay(node.restart, 500)))
        yield* faults({ loss: 0.05, duplicates: 0.05 })
        const nemesis = yield* Effect.gen(function* () {
          const victim = yield* pick(nodes)
          const cut = partition(
            [victim],
            nodes.filter((node) => node !== victim)
          )
          const victims = yield* pick([[], [], [victim], [victim], nodes])
          yield* victims.length === 0 ? cut : Effect.forEach(victims, (node) => node.crash)
          yield* Effect.sleep(yield* Random.nextIntBetween(100, 8_000))
          yield* Effect.andThen(
            heal,
            Effect.forEach(victims, (node) => node.restart)
          )
          yield* Effect.sleep(yield* Random.nextIntBetween(500, 4_000))
        }).pipe(Effect.repeat(Schedule.during("100 seconds")), Effect.forkChild)

        // Some repeats race with the first attempt, and the last one comes just before the id may be forgotten.
        const attemptsOf = Effect.fnUntraced(function* (id: string) {
          yield* Effect.sleep(yield* Random.nextIntBetween(0, 150_000))
          const delays = [0, 1, 20, yield* Random.nextIntBetween(0, 110_000), 115_000]
          const attempt = (delay: number) =>
            Effect.delay(
              Effect.flatMap(pick(nodes), (node) => Effect.option(atOf(node, id))),
              delay
            )
          return Array.getSomes(yield* Effect.forEach(delays, attempt, { concurrency: "unbounded" }))
        })
        const ids = Array.makeBy(150, (number) => `id ${number}`)
        const answers = yield* Effect.forEach(ids, attemptsOf, { concurrency: "unbounded" })
        yield* Fiber.join(nemesis)

        const [values, ...others] = yield* Effect.forEach(nodes, listOf)
        others.forEach((other) => assert.deepStrictEqual(other, values))
        assert.deepStrictEqual(values!.slice(0, old.length), old)
        assert.strictEqual(new Set(values).size, values!.length, "a command was applied twice")
        ids.forEach((id, number) => answers[number]!.forEach((at) => assert.strictEqual(values![at], id)))
        assert.isAbove(answers.filter(({ length }) => length > 1).length, 100)
      }),
      { seed, skewMillis: (node) => ({ n0: 3_600_000, n1: -3_600_000 })[node] ?? 0 }
    )
  )
})

const idOf = (number: number) => String(number).padEnd(1_000)

describe("the id of a command", () => {
  it.live.each([
    [undefined, 120],
    ["3 minutes", 180]
  ] as const)(
    "is kept for the time in %j, whatever its command, and then the service is idle",
    ([keepIdsFor, seconds]) =>
      run({ ...withIds, keepIdsFor }, ({ nodes: [one, two], states }) =>
        Effect.gen(function* () {
          yield* add(one, "a")
          yield* Effect.sleep(1_000 * seconds - 200)
          assert.strictEqual(yield* atOf(two, "a", "other"), 0)
          yield* Effect.sleep("1 second")
          const forgotten = yield* states[0]!.status
          yield* Effect.sleep(1_500 * seconds)
          assert.deepStrictEqual(yield* states[0]!.status, forgotten)
          assert.strictEqual(yield* atOf(two, "a"), 1)
        })
      )
  )

  it.live.each(["119 seconds", Infinity])("cannot be kept for %s", (keepIdsFor) =>
    Effect.map(Effect.flip(run({ ...withIds, keepIdsFor }, () => Effect.void)), (failure) =>
      assert.include(JSON.stringify(failure), "at least 2m")
    )
  )

  it.live.each([0, 1, 2])(
    "is not applied again by node %s, which got the first attempt while it was frozen for long",
    (at) =>
      run(withIds, ({ nodes }) =>
        Effect.gen(function* () {
          const [frozen, ...others] = Array.rotate(nodes, at)
          yield* Effect.andThen(frozen.pause, Effect.flip(add(frozen, "a")))
          yield* Effect.andThen(add(others[0], "a"), Effect.sleep("130 seconds"))
          // The other nodes must know from a snapshot that they have forgotten ids.
          yield* Effect.forEach(Array.range(1, 20), (value) => others[0].call(Service.add, { value }))
          yield* Effect.forEach(others, (node) => node.restart)
          yield* Effect.all([Effect.sleep("3 seconds"), frozen.resume, Effect.sleep("10 seconds")])
          assert.strictEqual(yield* atOf(frozen, "b"), 21)
        })
      )
  )

  it.live("has 1 to 1,000 characters", () =>
    run(withIds, ({ nodes: [one] }) =>
      Effect.gen(function* () {
        assert.strictEqual(yield* atOf(one, "x".repeat(1_000)), 0)
        for (const id of ["", "x".repeat(1_001)]) {
          assert.include(yield* Effect.flip(add(one, id)), { code: 12 })
        }
      })
    )
  )

  it.live(
    "fills a journal, which refuses new commands, answers repeats, and has room again once ids are forgotten",
    () =>
      run(
        { ...withIds, initial: 0, apply: (at) => [{ at }, at + 1], snapshot: (at) => [at], restore: ([at = 0]) => at },
        ({ nodes }) =>
          Effect.gen(function* () {
            let count = 0
            const fill = Effect.suspend(() => Effect.map(atOf(nodes[count % 3]!, idOf(count), 0), () => count++))
            for (const limit of [30, 60]) {
              assert.match(
                (yield* Effect.flip(Effect.repeat(fill, { times: 1_000 }))).text,
                /is full|not committed in time|too busy/
              )
              assert.isAbove(count, limit)
              yield* Effect.sleep("100 seconds")
              assert.include(
                (yield* Effect.flip(add(nodes[0], "new".padEnd(1_000), "x".repeat(5_000)))).text,
                "is full"
              )
              assert.strictEqual(yield* atOf(nodes[1], idOf(count - 20), 0), count - 20)
              yield* Effect.sleep("25 seconds")
            }
          }),
        { capacity: 300_000 }
      )
  )

  it.live("keeps a node behind whose fold has no schema of results, until that node is upgraded", () =>
    run(fold, ({ folds, nodes, states }) =>
      Effect.gen(function* () {
        assert.match((yield* Effect.flip(add(nodes[2], "a"))).text, /only if the fold "list" has a schema result/)
        const upgrade = (at: number) => ((folds[at] = withIds), Effect.andThen(nodes[at]!.restart, Effect.sleep(3_000)))
        yield* Effect.forEach([0, 1], upgrade)
        yield* Effect.andThen(add(nodes[0], "a"), Effect.sleep(500))
        assert.match((yield* Effect.flip(listOf(nodes[2]))).text, /stays behind.*no schema `result`/)
        assert.isBelow((yield* states[2]!.status).applied, (yield* states[0]!.status).applied)
        yield* upgrade(2)
        assert.deepStrictEqual([yield* atOf(nodes[2], "a"), yield* listOf(nodes[2])], [0, ["a"]])
      })
    )
  )

  it.live("is kept if the result does not fit its schema, and every attempt says so", () =>
    run({ ...withIds, result: Schema.String }, ({ nodes }) =>
      Effect.gen(function* () {
        for (const node of nodes) {
          assert.match((yield* Effect.flip(add(node, "a"))).text, /was applied, but its result does not fit/)
        }
        assert.deepStrictEqual(yield* listOf(nodes[0]), ["a"])
      })
    )
  )
})

const traffic = (first: object) =>
  run(first, (cluster) =>
    Effect.gen(function* () {
      const { nodes } = cluster
      yield* nodes[2].crash
      yield* Effect.sleep("3 seconds")
      yield* Effect.forEach(Array.range(1, 30), (value) => nodes[0].call(Service.add, { value }))
      yield* Effect.andThen(nodes[2].restart, Effect.sleep("3 seconds"))
      return JSON.stringify(cluster.journal.map(({ message }) => message.body))
    })
  )

describe("a log without ids", () => {
  it.live("sends the same bytes with a schema of results as without one", () =>
    Effect.map(Effect.all([traffic(fold), traffic(withIds)]), ([before, after]) => {
      assert.match(before, /"elements"/)
      assert.strictEqual(after, before)
    })
  )

  it.live.each([fold, withIds])("keeps values that look like its own, in commands and snapshots: %$", (first) =>
    run(first, ({ nodes }) =>
      Effect.gen(function* () {
        const fields = [{ forgetUpTo: 9 }, { chunk: "[" }, { id: "a", value: 1 }, { "glomers/ids": 2 }]
        const values = Array.makeBy(20, (at) => ({ "glomers/ids": 1, ...fields[at % 4] }))
        yield* Effect.forEach(values, (value) => nodes[0].call(Service.add, { value }))
        yield* Effect.forEach(nodes, (node) => node.restart)
        assert.deepStrictEqual(yield* listOf(nodes[1]), values)
      })
    )
  )
})

const watch = (state, pause: number) =>
  state.changes.pipe(
    Stream.map(({ length }) => length),
    Stream.tap(() => Effect.sleep(pause)),
    Stream.takeUntil((length) => length === 30),
    Stream.runCollect,
    Effect.forkChild({ startImmediately: true })
  )

describe("a replicated state", () => {
  it.live("names the leader and its term, and an index that includes each answered command", () =>
    run(fold, ({ nodes, states }) =>
      Effect.gen(function* () {
        const before = yield* states[1]!.status
        const after = yield* Effect.andThen(states[1]!.submit("a"), states[1]!.status)
        assert.deepStrictEqual(after, { ...before, applied: before.applied + 1 })
        const leader = nodes.findIndex(({ id }) => id === Option.getOrThrow(before.leader))
        assert.include((yield* nodes[leader]!.log).join(), `leads in term ${before.term}`)
        yield* Effect.andThen(nodes[leader]!.crash, Effect.sleep("5 seconds"))
        const next = yield* states[(leader + 1) % 3]!.status
        assert.isAbove(next.term, before.term)
        assert.notStrictEqual(Option.getOrThrow(next.leader), nodes[leader]!.id)
      })
    )
  )

  it.live("streams each state to a quick reader, and the newest one to a slow reader, also after a snapshot", () =>
    run(fold, ({ heal, nodes, partition, states }) =>
      Effect.gen(function* () {
        yield* Effect.andThen(partition([nodes[2]], nodes.slice(0, 2)), Effect.sleep("3 seconds"))
        const readers = yield* Effect.all([watch(states[0], 0), watch(states[0], 60_000), watch(states[2], 0)])
        yield* Effect.forEach(Array.range(1, 30), (value) => nodes[0].call(Service.add, { value }))
        yield* heal
        const [quick, slow, cutOff] = yield* Fiber.joinAll(readers)
        assert.deepStrictEqual([quick, slow, cutOff!.at(-1)], [Array.range(0, 30), [0, 30], 30])
      })
    )
  )
})
