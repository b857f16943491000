import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Option, Random, Schedule, Schema } from "effect"
import { TestClock } from "effect/testing"
import {
  Folded,
  fromStore,
  GroupCommit,
  LinKv,
  LinTso,
  Node,
  NodeProgram,
  OneWay,
  Rpc,
  RpcError,
  Rpcs,
  Storage,
  TestNode
} from "../../src/index.ts"
import { Raft } from "../../src/raft.ts"
import { Flush, Replicated, Topology } from "../../src/replication.ts"
import { withTime } from "../support/services/settle.ts"
import * as TestCluster from "../support/services/TestCluster.ts"

const Work = Rpcs.make(Rpc.make("work", { request: { id: Schema.Int, steps: Schema.Array(Schema.String) } }))
const Note = Rpc.make("note", { request: { id: Schema.Int } })
const News = OneWay.make("news", { id: Schema.Int })
const busy = () => new RpcError.TemporarilyUnavailable({ text: "busy", details: { queue: 3 } })
const busyReply = { type: "error", code: 11, text: "busy", queue: 3 }

const batchOf = (step: (id: number) => Effect.Effect<unknown, RpcError>) =>
  GroupCommit.bounded({ max: 1, capacity: 1, run: (ids: ReadonlyArray<number>) => Effect.forEach(ids, step) })

/** Every kind of step that a handler can take. `onWrite` learns of each write that takes effect, by its request's id. */
const stepsOf = Effect.fnUntraced(
  function* (onWrite: (id: number) => void, isBusy: Effect.Effect<boolean>) {
    const node = yield* Node
    const peer = node.peers[0]!
    const apply = (count: number, id: number) => (onWrite(id), count + 1)
    const shape = { initial: 0, element: Schema.Int, snapshot: (count: number) => [count] }
    const raft = yield* Raft.replicate({
      ...shape,
      name: "raft",
      command: Schema.Int,
      apply: (count, id) => [{}, apply(count, id)],
      restore: ([count = 0]) => count
    })
    const local = yield* Folded.local("local", { initial: 0, item: Schema.Int, apply })
    const shared = yield* Replicated.gossip("shared", { ...shape, item: Schema.Int, apply, merge: (count) => count })
    const { log } = yield* (yield* Storage).open("plain", Schema.Int)
    const kv = (yield* LinKv).collection({ key: Schema.Int, value: Schema.Int })
    const note = (id: number) =>
      Effect.flatMap(isBusy, (is) => (is ? Effect.fail(busy()) : Effect.sync(() => onWrite(id))))
    const own = fromStore("own", {
      read: () => Effect.flatMap(isBusy, (is) => (is ? Effect.fail(busy()) : Effect.succeed(0))),
      write: (id) => note(Number(id)),
      cas: (id) => note(Number(id))
    }).collection({ key: Schema.Int, value: Schema.Int })
    const writeThenRead = (id: number) => Effect.andThen(kv.write(id, 1), raft.get)
    const batches = {
      write: yield* batchOf(raft.submit),
      both: yield* batchOf(writeThenRead),
      read: yield* batchOf(() => raft.get)
    }
    yield* node.handle(Note, ({ id }) => Effect.as(note(id), {}))
    yield* node.receive(News, ({ id }) => Effect.sync(() => onWrite(id)))
    const resend = { schedule: Schedule.upTo(Schedule.spaced(100), { times: 5 }) }
    const timestamps = yield* LinTso

    const steps: Record<string, (id: number) => Effect.Effect<unknown, RpcError>> = {
      command: raft.submit,
      "local item": (id) => local.modify(() => [{}, Option.some(id)]),
      "shared item": (id) => shared.modify(() => [{}, Option.some(id)]),
      record: (id) => Effect.sync(() => (log.append(id), onWrite(id))),
      "store write": (id) => kv.write(id, 1),
      "own store write": (id) => own.write(id, 1),
      call: (id) => node.call(Note, peer, { id }),
      message: (id) => node.send(News, peer, { id }),
      "forked command": (id) => Effect.flatMap(Effect.forkDetach(raft.submit(id)), Fiber.join),
      "batched command": batches.write.submit,
      "batched write and read": batches.both.submit,
      "resent call": (id) => node.call(Note, peer, { id }, resend),
      "resent store write": (id) => kv.write(id, 1, resend),
      "read of Raft": () => raft.get,
      "read of folds": () => Effect.all([local.get, shared.get, Effect.timeoutOption(shared.caughtUp, 100)]),
      "decision without an item": () => shared.modify(() => [{}, Option.none()]),
      "read of a store": (id) => kv.readOption(id),
      "read of an own store": (id) => own.read(id),
      "batched read": batches.read.submit,
      sync: () => Effect.orDie(log.sync),
      timestamp: () => timestamps.next
    }
    return { log, steps }
  },
  Effect.provide([Topology.layer(Topology.direct), Flush.layer(Flush.immediately)])
)

const repeated = ["batched write and read", "resent call", "resent store write"]
const writing = [
  ...repeated,
  "command",
  "local item",
  "shared item",
  "record",
  "store write",
  "own store write",
  "call",
  "message",
  "forked command",
  "batched command"
]
const reading = [
  "read of Raft",
  "read of folds",
  "decision without an item",
  "read of a store",
  "read of an own store",
  "batched read",
  "sync",
  "timestamp"
]

const pick = <A>(all: ReadonlyArray<A>) => Effect.map(Random.nextIntBetween(0, all.length - 1), (index) => all[index]!)

describe("a handler of up to three steps, under partitions and crashes", () => {
  it.effect("answers error 11 only if it has written nothing", () =>
    Effect.gen(function* () {
      const written = new Set<number>()
      const escaped = new Map<number, RpcError>()
      const isBusy = Effect.map(Random.next, (chance) => chance < 0.4)
      const layer = Work.toLayer(
        Effect.map(
          stepsOf((id) => void written.add(id), isBusy),
          ({ steps }) => ({
            work: ({ id, steps: names }) =>
              Effect.forEach(names, (name) => steps[name]!(id)).pipe(
                Effect.tapError((error) => Effect.sync(() => escaped.set(id, error))),
                Effect.as({})
              )
          })
        )
      ).pipe(Layer.provide(NodeProgram.layerMaelstrom))
      const store = ({ body }) =>
        Effect.map(isBusy, (is) => {
          if (!is && body.type === "write") {
            written.add(body.key)
          }
          return is ? busyReply : { type: `${body.type}_ok`, value: 0 }
        })
      const cluster = yield* TestCluster.start(layer, { nodes: 3, durability: "synced", peers: { "lin-kv": store } })
      const requests: Array<{ id: number; steps: Array<string>; reply: Fiber.Fiber<any> }> = []

      for (let round = 0; round < 8; round++) {
        const victim = yield* pick(cluster.nodeIds)
        yield* round % 4 === 3 ? cluster.restart(victim) : Effect.void
        // Replies to this node are lost, so its resent requests take effect, and are then refused.
        yield* cluster.lose(({ body, dest }) => dest === victim && body.type.endsWith("_ok"))
        for (let count = 0; count < 80; count++) {
          const [id, length] = [requests.length, yield* Random.nextIntBetween(1, 3)]
          const steps = yield* Effect.replicateEffect(pick([...writing, ...reading]), length)
          const request = cluster.node(yield* pick(cluster.nodeIds)).ask({ type: "work", id, steps })
          requests.push({ id, steps, reply: yield* Effect.forkChild(request) })
          yield* count === 40 ? Effect.forEach([victim, yield* pick(cluster.nodeIds)], cluster.isolate) : Effect.void
          yield* TestClock.adjust(10)
        }
        yield* TestClock.adjust("4500 millis")
        yield* Effect.andThen(cluster.heal, TestClock.adjust("2 seconds"))
      }
      yield* TestClock.adjust("5 seconds")

      const counts = { definite: 0, changed: 0 }
      for (const { id, reply, steps } of requests.filter(({ reply }) => reply.pollUnsafe() !== undefined)) {
        const { code, text } = yield* Fiber.join(reply)
        const error = escaped.get(id)
        if (code === 11) {
          counts.definite += 1
          assert.isFalse(written.has(id), `error 11 after a write of ${steps.join(", ")}`)
        } else if (error?.code === 11) {
          counts.changed += 1
          assert.deepStrictEqual([code, text], [0, error.text])
          assert.isTrue(steps.length > 1 || repeated.includes(steps[0]!), `${steps[0]} has lost its error 11`)
          assert.isTrue(
            steps.some((step) => writing.includes(step)),
            `${steps.join(", ")} only read`
          )
        }
      }
      assert.isAbove(Math.min(counts.definite, counts.changed), 10, JSON.stringify(counts))
    }).pipe(Random.withSeed(process.env["PROPERTY_SEED"] ?? "1"))
  )
})

describe("a refusal by a peer", () => {
  type Parts = Effect.Success<ReturnType<typeof stepsOf>>
  const Refuse = Rpc.make("refuse")

  /** The reply of n0, whose handler gets its steps, and a call that n1 refuses. */
  const replyOf = Effect.fnUntraced(function* (
    handler: (parts: Parts, refused: Effect.Effect<{}, RpcError>) => Effect.Effect<{}, RpcError>
  ) {
    const layer = Work.toLayer(
      Effect.gen(function* () {
        const node = yield* Node
        const parts = yield* stepsOf(() => {}, Effect.succeed(false))
        yield* node.handle(Refuse, () => Effect.fail(busy()))
        return { work: () => handler(parts, node.call(Refuse, node.peers[0]!, {})) }
      })
    ).pipe(Layer.provide(NodeProgram.layerMaelstrom))
    const cluster = yield* TestCluster.start(layer, { durability: "synced" })
    return yield* cluster.ask("n0", { type: "work", id: 1, steps: [] })
  })

  it.effect.each(writing)("becomes a timeout with the same text and details after a %s", (step) =>
    Effect.map(
      replyOf(({ steps }, refused) => Effect.andThen(steps[step]!(1), refused)),
      (reply) => assert.include(reply, { ...busyReply, code: 0 })
    )
  )

  it.effect("stays error 11 after all kinds of reads, and after another refusal", () =>
    Effect.map(
      replyOf(({ steps }, refused) =>
        Effect.andThen(Effect.all([...reading.map((step) => steps[step]!(1)), Effect.ignore(refused)]), refused)
      ),
      (reply) => assert.include(reply, busyReply)
    )
  )

  it.effect("becomes a timeout if the handler has appended a record before it returned its effect", () =>
    Effect.map(
      replyOf(({ log }, refused) => (log.append(1), refused)),
      (reply) => assert.include(reply, { code: 0 })
    )
  )

  it.effect.each([busy(), new RpcError.Abort({ text: "no" })])(
    "can be caught after a write, and replaced by the handler's own error $code",
    (error) =>
      Effect.map(
        replyOf(({ steps }, refused) =>
          Effect.andThen(steps["command"]!(1), refused).pipe(
            Effect.catchTag("TemporarilyUnavailable", () => Effect.fail(error))
          )
        ),
        (reply) => assert.include(reply, { code: error.code })
      )
  )

  it.effect("becomes a timeout if it answers a retransmission", () =>
    Effect.gen(function* () {
      let transmissions = 0
      const layer = Node.serve(Refuse, () =>
        Node.use((node) => node.call(Refuse, node.peers[0]!, {}, { schedule: Schedule.spaced(100) }))
      )
      const peers = { n2: () => Effect.sync(() => (++transmissions === 1 ? undefined : busyReply)) }
      const node = yield* TestNode.start(layer, { nodeIds: ["n1", "n2"], peers })
      assert.strictEqual((yield* withTime(node.ask({ type: "refuse" }))).code, 0)
      assert.strictEqual((yield* withTime(node.ask({ type: "refuse" }))).code, 11)
    })
  )
})
