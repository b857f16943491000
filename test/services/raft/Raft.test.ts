import { assert, describe, it } from "@effect/vitest"
import { Array, Duration, Effect, Exit, Fiber, Layer, Schema, SchemaGetter } from "effect"
import { TestClock } from "effect/testing"
import { maxJsonDepth, maxLineLength } from "../../../src/protocol/Limits.ts"
import { Node } from "../../../src/services/Node.ts"
import * as Policy from "../../../src/services/Policy.ts"
import * as Raft from "../../../src/services/raft/Raft.ts"
import * as Server from "../../../src/services/raft/Server.ts"
import { Storage } from "../../../src/services/storage/Storage.ts"
import type { StorageLog } from "../../../src/services/storage/LogFile.ts"
import { StorageError } from "../../../src/services/storage/StorageError.ts"
import { Timers } from "../../../src/services/Timers.ts"
import { settle, withTime } from "../../support/services/settle.ts"
import * as TestCluster from "../../support/services/TestCluster.ts"
import { storedLog } from "../../support/services/raft/storedLog.ts"
import { defaultLimits } from "../../../src/services/shared/NodeLimits.ts"

type Join = ReturnType<typeof Raft.replicate<void, unknown, number, unknown>>

interface Options extends TestCluster.Options {
  /** Wraps the effect with which a node joins, to replace a service. */
  readonly around?: (join: Join, id: string) => Join
  readonly command?: Schema.Codec<any, Schema.Json>
}

/** Three nodes that replicate a list of commands. The result of a command is its number. `apply` throws on "throw". */
const start = Effect.fnUntraced(function* ({ around = (join) => join, command, ...options }: Options = {}) {
  const lists: Record<string, Array<unknown>> = {}
  const rafts: Record<string, Effect.Success<Join>> = {}
  const join = (id: string) =>
    Effect.suspend(() => {
      lists[id] = []
      return Raft.replicate<void, unknown, number, unknown>({
        name: "list",
        initial: undefined,
        command: command ?? Schema.Any,
        apply: (_, item) => [
          item === "throw" ? assert.fail("a bug in the application") : lists[id]!.push(item),
          undefined
        ],
        element: Schema.Any,
        snapshot: () => [...lists[id]!],
        restore: (items) => void (lists[id] = [...items])
      })
    })
  const cluster = yield* TestCluster.start(
    (id) => Layer.effectDiscard(Effect.map(around(join(id), id), (raft) => void (rafts[id] = raft))),
    { nodes: 3, ...options }
  )
  /** The result of a command, or the tag of its error. */
  const submit = (id: string, item: unknown) =>
    Effect.catch(rafts[id]!.submit(item), ({ _tag }) => Effect.succeed(_tag))
  const upToDate = (id: string) =>
    Effect.match(rafts[id]!.get, { onSuccess: () => "ok", onFailure: ({ _tag }) => _tag })
  yield* withTime(upToDate("n0"))
  return { cluster, lists, rafts, submit, upToDate }
})

const inBackground = <A>(effect: Effect.Effect<A>) => Effect.forkChild(effect, { startImmediately: true })

const nested = (levels: number) => JSON.parse("[".repeat(levels) + "]".repeat(levels))

const typesOf = (cluster: TestCluster.TestCluster) => cluster.sent.map(({ body }) => body.type)

/** A server that releases reads as if 2^32 earlier ones had been waiting too. */
const afterManyReads: typeof Server.step = (...input) =>
  Server.step(...input).map((action) =>
    action._tag === "Readable" ? { _tag: "Readable", first: -(2 ** 32), last: action.last } : action
  )

/** Tests of a limit take seconds, so the project `fibers` does not repeat them. */
const once = { repeats: 0 }

describe("a command", () => {
  it.effect("is applied once at every node, although its first proposal and its commit are lost", () =>
    Effect.gen(function* () {
      const { cluster, lists, submit, upToDate } = yield* start()
      const toLose = new Set(["list Propose", "list Committed"])
      yield* cluster.lose(({ body }) => toLose.delete(body.type))
      assert.strictEqual(yield* withTime(submit("n1", "a")), 1)
      assert.strictEqual(yield* withTime(upToDate("n2")), "ok")
      assert.deepStrictEqual(
        { lists, toLose },
        { lists: { n0: ["a"], n1: ["a"], n2: ["a"] }, toLose: new Set<string>() }
      )
    })
  )

  it.effect("costs two messages for each follower, and two more if its node is not the leader", () =>
    Effect.gen(function* () {
      const { cluster, submit } = yield* start()
      const cost = Effect.fnUntraced(function* (id: string) {
        const before = cluster.sent.length
        yield* withTime(submit(id, "a"))
        return cluster.sent.length - before
      })
      assert.deepStrictEqual([yield* cost("n0"), yield* cost("n1")], [4, 6])
    })
  )

  it.effect("is sent while the commands of earlier turns are unanswered", () =>
    Effect.gen(function* () {
      const { cluster, submit } = yield* start()
      yield* cluster.lose(({ body }) => body.type === "list Appended")
      const before = cluster.sent.length
      yield* Effect.forEach(["a", "b", "c"], (item) => Effect.andThen(inBackground(submit("n0", item)), settle))
      assert.lengthOf(
        typesOf(cluster)
          .slice(before)
          .filter((type) => type === "list AppendEntries"),
        6
      )
    })
  )

  it.effect("fails definitely without a leader, and indefinitely once a leader may have it", () =>
    Effect.gen(function* () {
      const { cluster, lists, submit, upToDate } = yield* start()
      yield* cluster.lose(({ dest }) => dest === "n2")
      assert.strictEqual(yield* withTime(submit("n2", "sent")), "Timeout")
      assert.strictEqual(yield* withTime(submit("n2", "never sent")), "TemporarilyUnavailable")
      assert.strictEqual(yield* withTime(upToDate("n2")), "TemporarilyUnavailable")
      yield* cluster.heal
      assert.strictEqual(yield* withTime(submit("n2", "next")), 2)
      assert.deepStrictEqual(lists["n2"], ["sent", "next"])
    })
  )

  it.effect("is no longer repeated after its caller is interrupted", () =>
    Effect.gen(function* () {
      const { cluster, submit } = yield* start()
      yield* cluster.lose(({ body }) => body.type === "list Propose")
      yield* withTime(Effect.timeoutOption(submit("n1", "a"), "150 millis"))
      yield* withTime(Effect.sleep("1 second"))
      assert.lengthOf(
        typesOf(cluster).filter((type) => type === "list Propose"),
        2
      )
    })
  )

  it.effect("is still repeated after an earlier caller was interrupted while the network was slow", () =>
    Effect.gen(function* () {
      let isSlow = false
      const { cluster, submit } = yield* start({
        around: (join) =>
          Effect.updateService(join, Node, (node) => ({
            ...node,
            send: (...message) =>
              Effect.andThen(node.send(...message), () => (isSlow ? Effect.sleep(200) : Effect.void))
          }))
      })
      isSlow = true
      yield* withTime(Effect.timeoutOption(submit("n1", "a"), "100 millis"))
      isSlow = false
      yield* withTime(Effect.sleep("1 second"))
      const toLose = new Set(["list Propose"])
      yield* cluster.lose(({ body }) => toLose.delete(body.type))
      assert.strictEqual(yield* withTime(submit("n1", "b")), 2)
    })
  )

  it.effect("gets its timeout even if the network accepts no more messages", () =>
    Effect.gen(function* () {
      let isBlocked = false
      const { submit } = yield* start({
        around: (join) =>
          Effect.updateService(join, Node, (node) => ({
            ...node,
            send: (...message) => Effect.suspend(() => (isBlocked ? Effect.never : node.send(...message)))
          }))
      })
      isBlocked = true
      assert.strictEqual(yield* withTime(submit("n0", "a"), "5 seconds"), "Timeout")
    })
  )

  it.effect("is refused if it is too deep for a message, and the log goes on", () =>
    Effect.gen(function* () {
      const { submit } = yield* start()
      assert.strictEqual(yield* withTime(submit("n0", nested(maxJsonDepth + 1))), "MalformedRequest")
      assert.strictEqual(yield* withTime(submit("n0", nested(maxJsonDepth))), 1)
      assert.strictEqual(yield* withTime(submit("n1", "next")), 2)
    })
  )

  it.effect(
    "is refused if it is too long for a message",
    () =>
      Effect.gen(function* () {
        const { submit } = yield* start({ nodes: 1 })
        const longest = "x".repeat(maxLineLength - (4 << 20) - '""'.length)
        assert.strictEqual(yield* withTime(submit("n0", `${longest}x`)), "MalformedRequest")
        assert.strictEqual(yield* withTime(submit("n0", longest)), 1)
      }),
    once
  )

  it.effect("is skipped by all nodes if its schema cannot decode it, and its client gets an error", () =>
    Effect.gen(function* () {
      const command = Schema.String.pipe(
        Schema.decodeTo(Schema.NonEmptyString, {
          decode: SchemaGetter.passthrough(),
          encode: SchemaGetter.transform((text) => text.trim())
        })
      )
      const { lists, submit } = yield* start({ command })
      assert.strictEqual(yield* withTime(submit("n0", " ")), "MalformedRequest")
      assert.strictEqual(yield* withTime(submit("n1", "next")), 1)
      assert.deepStrictEqual([lists["n0"], lists["n1"]], [["next"], ["next"]])
    })
  )
})

// The project `fibers` must not repeat these tests, because its switches between fibers end a turn at any moment.
describe("the requests of one turn", { repeats: 0 }, () => {
  const numbers = Array.range(1, 20)

  it.effect.each([
    ["n0", 4],
    ["n1", 6]
  ] as const)("share the messages of one command: %s", ([id, messages]) =>
    Effect.gen(function* () {
      const { cluster, submit } = yield* start()
      const before = cluster.sent.length
      const fibers = yield* Effect.forEach(numbers, (number) => inBackground(submit(id, number)))
      assert.deepStrictEqual(yield* withTime(Fiber.joinAll(fibers)), numbers)
      assert.strictEqual(cluster.sent.length - before, messages)
    })
  )

  it.effect("share the question of one read", () =>
    Effect.gen(function* () {
      const { cluster, upToDate } = yield* start()
      const fibers = yield* Effect.forEach(numbers, () => inBackground(upToDate("n1")))
      assert.deepStrictEqual(yield* withTime(Fiber.joinAll(fibers)), Array.replicate("ok", numbers.length))
      assert.lengthOf(
        typesOf(cluster).filter((type) => type === "list ReadIndex"),
        1
      )
    })
  )
})

describe("the clients that wait at a node", () => {
  it.effect.each(["submit", "upToDate"] as const)(
    "are limited, and a further one is refused at once: %s",
    (kind) =>
      Effect.gen(function* () {
        const started = yield* start({ settings: Layer.succeed(Policy.RpcTimeout, Duration.infinity) })
        yield* started.cluster.isolate("n1")
        const request = () => inBackground<unknown>(started[kind]("n1", 1))
        const waiting = yield* Effect.forEach(Array.range(1, defaultLimits.raftWaiters), request)
        const further = yield* request()
        yield* settle
        assert.deepStrictEqual(further.pollUnsafe(), Exit.succeed("TemporarilyUnavailable"))
        assert.isTrue(waiting.every((fiber) => fiber.pollUnsafe() === undefined))
        yield* Effect.andThen(Fiber.interrupt(waiting[0]!), settle)
        const next = yield* request()
        yield* settle
        assert.isUndefined(next.pollUnsafe())
      }),
    once
  )

  it.effect("get their reads answered after a partition in which billions of reads have given up", () =>
    Effect.gen(function* () {
      const { upToDate } = yield* start({ around: Effect.provideService(Raft.StepOfServer, afterManyReads) })
      const reads = Effect.all([upToDate("n1"), upToDate("n1")], { concurrency: 2 })
      assert.deepStrictEqual(yield* withTime(reads), ["ok", "ok"])
    })
  )
})

describe("a node", () => {
  it.effect("stops if its application throws, and never continues with a state that lacks commands", () =>
    Effect.gen(function* () {
      const { cluster, lists, submit, upToDate } = yield* start({ onFailure: () => Effect.void })
      // The commands enter the log in this order, and none is committed before the last one is there.
      yield* cluster.isolate("n0")
      const waiting = yield* Effect.forEach([1, "throw", 2], (item) =>
        Effect.tap(inBackground(submit("n0", item)), settle)
      )
      yield* Effect.andThen(cluster.heal, cluster.isolate("n2"))
      const results = yield* withTime(Fiber.joinAll(waiting))
      assert.deepStrictEqual(results, [1, "Crash", "Crash"])
      assert.isTrue(Exit.hasDies(yield* withTime(Fiber.await(cluster.node("n0").program))))
      assert.strictEqual(yield* withTime(upToDate("n0")), "TemporarilyUnavailable")
      assert.deepStrictEqual(lists["n0"], [1])
    })
  )

  it.effect("runs all its timers through Timers", () =>
    Effect.gen(function* () {
      const names = new Set<string>()
      const { submit } = yield* start({
        around: (join) =>
          Effect.flatMap(Effect.provide(Timers, Timers.layer), (timers) =>
            Effect.provideService(join, Timers, {
              ...timers,
              recur: (name, schedule, effect) => (names.add(name), timers.recur(name, schedule, effect))
            })
          )
      })
      yield* withTime(submit("n1", "a"))
      assert.sameMembers([...names], ["election", "heartbeat", "retry"])
    })
  )

  it.effect("keeps its leader while the cluster is idle, at one heartbeat in 120 ms", () =>
    Effect.gen(function* () {
      const { cluster } = yield* start()
      const before = cluster.sent.length
      yield* withTime(Effect.sleep("2400 millis"))
      const types = typesOf(cluster).slice(before)
      assert.sameMembers(Array.dedupe(types), ["list AppendEntries", "list Appended"])
      assert.approximately(types.length, 4 * 20, 4)
    })
  )

  it.effect("that is far behind gets a snapshot, and recovers it from its disk", () =>
    Effect.gen(function* () {
      const { cluster, lists, submit, upToDate } = yield* start({ durability: "synced" })
      const items = Array.range(1, 1_100)
      yield* cluster.isolate("n2")
      // The leader keeps the entries for a follower until it has been silent for a while.
      yield* TestClock.adjust("5 seconds")
      yield* withTime(Effect.forEach(items, (item) => submit("n0", item), { concurrency: "unbounded" }))
      yield* cluster.heal
      assert.strictEqual(yield* withTime(upToDate("n2")), "ok")
      assert.include(typesOf(cluster), "list InstallSnapshot")
      // The submissions are concurrent, so the log decides their order.
      const ordered = lists["n0"]!
      assert.sameMembers([...ordered], items)
      assert.deepStrictEqual(lists["n2"], ordered)
      yield* cluster.isolate("n2")
      yield* cluster.restart("n2")
      assert.isAtLeast(lists["n2"]!.length, 999)
      assert.deepStrictEqual(lists["n2"], ordered.slice(0, lists["n2"]!.length))
    })
  )
})

const unlessBroken = (isBroken: () => boolean, write: Effect.Effect<void, StorageError>) =>
  Effect.suspend(() => (isBroken() ? Effect.fail(new StorageError({ text: "full" })) : write))

const breakableLog = <A>(isBroken: () => boolean, log: StorageLog<A>): StorageLog<A> => ({
  ...log,
  sync: unlessBroken(isBroken, log.sync),
  replace: (records) =>
    unlessBroken(
      isBroken,
      Effect.suspend(() => log.replace(records))
    )
})

/** A disk whose syncs and checkpoints fail while `isBroken` says so. */
const breakable = (isBroken: () => boolean) => (join: Join) =>
  Effect.updateService(join, Storage, (storage) =>
    Storage.of({
      open: (name, record, fold) =>
        Effect.map(storage.open(name, record, fold), ({ log, recovered }) => ({
          recovered,
          log: breakableLog(isBroken, log)
        }))
    })
  )

describe("a node's disk", () => {
  it.effect.each([1, 3])("has to store a command before it is acknowledged: %i nodes", (nodes) =>
    Effect.gen(function* () {
      let isBroken = false
      const { submit } = yield* start({ nodes, durability: "synced", around: breakable(() => isBroken) })
      isBroken = true
      const waiting = yield* inBackground(submit("n0", "a"))
      yield* TestClock.adjust("300 millis")
      assert.isUndefined(waiting.pollUnsafe())
      isBroken = false
      assert.strictEqual(yield* withTime(Fiber.join(waiting)), 1)
    })
  )

  it.effect("is written again after a checkpoint has failed", () =>
    Effect.gen(function* () {
      let failures = 1
      const around = breakable(() => failures-- > 0)
      const { cluster, submit } = yield* start({ nodes: 1, durability: "synced", around })
      assert.strictEqual(yield* withTime(submit("n0", "a")), 1)
      assert.include(cluster.disk("n0").read("list.log"), `"nodeIds":["n0"]`)
    })
  )

  it.effect("is refused in a cluster of other nodes, even before the first snapshot", () =>
    Effect.gen(function* () {
      const { cluster, submit } = yield* start({ durability: "synced" })
      yield* withTime(submit("n0", "a"))
      for (const id of ["n0", "n2"]) {
        const reply = yield* cluster.restart(id, { nodeIds: [id] })
        assert.include(String(reply.text), "belongs to a cluster of other nodes")
        assert.strictEqual((yield* cluster.restart(id)).type, "init_ok")
      }
      assert.strictEqual(yield* withTime(submit("n2", "b")), 2)
    })
  )

  const entry = `{"term":1,"command":"old","request":{"node":0,"incarnation":5,"number":0,"floor":0}}`

  it.effect("without the names of its nodes is refused if it has a vote for a stranger, and is otherwise adopted", () =>
    Effect.gen(function* () {
      const { cluster, lists, submit } = yield* start({ nodes: 1, durability: "synced" })
      const restartWith = Effect.fnUntraced(function* (vote: string) {
        yield* cluster.crash("n0")
        cluster
          .disk("n0")
          .write("list.log", storedLog(`{"term":1,"vote":"${vote}"}`, `{"first":1,"entries":[${entry}]}`))
        return (yield* cluster.restart("n0")).type
      })
      assert.deepStrictEqual([yield* restartWith("n7"), yield* restartWith("n0")], ["error", "init_ok"])
      yield* withTime(submit("n0", "new"))
      assert.deepStrictEqual(lists["n0"], ["old", "new"])
      assert.strictEqual((yield* cluster.restart("n0", { nodeIds: ["n0", "n1"] })).type, "error")
    })
  )

  it.effect("with a checkpoint in the released format is recovered, together with its sessions", () =>
    Effect.gen(function* () {
      const { cluster, lists, submit } = yield* start({ nodes: 1, durability: "synced" })
      const sessions = `[{"node":0,"incarnation":5,"floor":0,"applied":[0]}]`
      const snapshot = `{"place":{"index":9,"term":1},"sessions":${sessions},"elements":["old"]}`
      const beginning = `{"nodeIds":["n0"],"snapshot":${snapshot},"base":{"index":9,"term":1}}`
      yield* cluster.crash("n0")
      cluster
        .disk("n0")
        .write("list.log", storedLog(beginning, `{"term":1,"vote":"n0"}`, `{"first":10,"entries":[${entry}]}`))
      yield* cluster.restart("n0")
      yield* withTime(submit("n0", "new"))
      assert.deepStrictEqual(lists["n0"], ["old", "new"])
    })
  )
})

describe("the local copy of a node with a new disk", () => {
  it.effect("is shown without a leader, but not after a restart", () =>
    Effect.gen(function* () {
      const settings = Layer.succeed(Policy.RpcTimeout, Duration.seconds(1))
      const mute = Effect.map(Node, (node) => Node.of({ ...node, send: () => Effect.void }))
      const around = (join: Join) => Effect.provideServiceEffect(join, Node, mute)
      const { cluster, rafts } = yield* start({ durability: "synced", around, settings })
      const getLocal = () => withTime(Effect.timeoutOption(rafts.n0!.getLocal, "2 seconds"))
      assert.strictEqual((yield* getLocal())._tag, "Some")
      yield* cluster.restart("n0")
      assert.strictEqual((yield* getLocal())._tag, "None")
    })
  )

  it.effect("stays empty until the disk has a record that would show a restart", () =>
    Effect.gen(function* () {
      let isBroken = true
      const around = (join: Join, id: string) => (id === "n2" ? breakable(() => isBroken)(join) : join)
      const { lists, submit } = yield* start({ durability: "synced", around })
      yield* Effect.andThen(withTime(submit("n0", "a")), TestClock.adjust("1 second"))
      assert.deepStrictEqual([lists["n1"], lists["n2"]], [["a"], []])
      isBroken = false
      yield* TestClock.adjust("2 seconds")
      assert.deepStrictEqual(lists["n2"], ["a"])
    })
  )
})
