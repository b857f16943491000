import { assert, describe, it } from "@effect/vitest"
import { Array, type Duration, Effect, Fiber, Layer, Record, Schedule } from "effect"
import { TestClock } from "effect/testing"
import type { NodeLayer } from "../../../src/services/node/NodeProgram.ts"
import { challenge5a, challenge5b, challenge5c } from "../../../src/challenges/5-log/challenge.ts"
import * as Poll from "../../../src/challenges/shared/Poll.ts"
import type { RpcError } from "../../../src/protocol/RpcError.ts"
import * as Policy from "../../../src/services/Policy.ts"
import { askWithTime } from "../../support/services/askWithTime.ts"
import { withLimits } from "../../support/services/load.ts"
import { isError } from "../../support/services/replies.ts"
import * as TestNode from "../../support/services/TestNode.ts"
import * as TestStore from "../../support/services/TestStore.ts"
import type { TestPeer } from "../../../src/services/transport/TestTransport.ts"
import { withTime } from "../../support/services/settle.ts"

const { leader, sharded, cas } = challenge5b.strategies

const alone = Effect.fnUntraced(function* (layer: NodeLayer, peer: TestPeer = TestStore.make().peer) {
  const node = yield* TestNode.start(layer, { peers: { "lin-kv": peer, "seq-kv": TestStore.make().peer } })
  const send = (key: string, msg: unknown, time: Duration.Input = "5 seconds") =>
    askWithTime(node, { type: "send", key, msg }, time)
  const poll = (offsets: unknown) => Effect.map(askWithTime(node, { type: "poll", offsets }), ({ msgs }) => msgs)
  const committed = (...keys: ReadonlyArray<string>) =>
    Effect.map(askWithTime(node, { type: "list_committed_offsets", keys }), ({ offsets }) => offsets)
  const commit = (offsets: unknown) => askWithTime(node, { type: "commit_offsets", offsets })
  return { node, send, poll, commit, committed }
})

for (const { flags, id, strategies } of [challenge5a, challenge5b, challenge5c]) {
  describe(`a node of ${id}`, () => {
    for (const [name, { layer, needs }] of Object.entries(strategies)) {
      // Without an owner the clock of the node counts the records of all logs.
      const hasNoOwner = flags.nodeCount > 1 && needs.write.length === 0
      const [a, b, a2, a3] = hasNoOwner ? [0, 1, 2, 3] : [0, 0, 1, 2]
      const what = hasNoOwner ? "from 0, with gaps" : "from 0 without gaps"
      it.effect(`gives records offsets ${what}, and polls from any offset: ${name}`, () =>
        Effect.gen(function* () {
          const { poll, send } = yield* alone(layer)
          const offsets = yield* Effect.forEach(["a", "b", "a", "a"], (key, i) => send(key, { i }))
          assert.deepStrictEqual<unknown>(
            offsets.map(({ offset }) => offset),
            [a, b, a2, a3]
          )
          assert.deepStrictEqual<unknown>(yield* poll({ a: 1, b: 0 }), {
            a: [
              [a2, { i: 2 }],
              [a3, { i: 3 }]
            ],
            b: [[b, { i: 1 }]]
          })
        })
      )

      it.effect(`omits logs that are unknown or have no more records: ${name}`, () =>
        Effect.gen(function* () {
          const { commit, committed, poll, send } = yield* alone(layer)
          yield* send("a", 1)
          assert.deepStrictEqual(yield* poll({ a: 1, unknown: 0, toString: 5 }), {})
          assert.deepStrictEqual(yield* poll({}), {})
          assert.deepStrictEqual(yield* committed("a", "unknown"), {})
          yield* commit({ a: 0 })
          assert.deepStrictEqual(yield* committed("a", "unknown"), { a: 0 })
        })
      )

      it.effect(`stores commits for keys that are named like members of Object: ${name}`, () =>
        Effect.gen(function* () {
          const { commit, committed } = yield* alone(layer)
          const offsets = JSON.parse('{"toString":2,"constructor":0,"__proto__":3}') as unknown
          yield* commit(offsets)
          assert.deepStrictEqual(yield* committed("toString", "constructor", "__proto__", "valueOf"), offsets)
        })
      )

      it.effect(`refuses invalid offsets, names the field, and changes nothing: ${name}`, () =>
        Effect.gen(function* () {
          const { commit, committed, node } = yield* alone(layer)
          yield* commit({ good: 3 })
          for (const offset of [-1, 0.5, "2", null, 2 ** 53]) {
            isError(yield* commit({ good: 7, bad: offset }), 12, /offsets\.bad: /)
            isError(yield* node.ask({ type: "poll", offsets: { good: 0, bad: offset } }), 12, /offsets\.bad: /)
          }
          isError(yield* commit([1]), 12, /^offsets/)
          isError(yield* node.ask({ type: "list_committed_offsets", keys: [1] }), 12, /keys\[0\]: /)
          isError(yield* node.ask({ type: "send", key: 1, msg: 1 }), 12, /^key: /)
          isError(yield* node.ask({ type: "send", key: "a" }), 12, /^msg: /)
          assert.deepStrictEqual(yield* committed("good", "bad"), { good: 3 })
        })
      )

      it.effect(`gives a log with a long record its turn, although another always has more: ${name}`, () =>
        Effect.gen(function* () {
          const { poll, send } = yield* alone(layer).pipe(Effect.provide(withLimits({ messageCharacters: 100 })))
          yield* send("2", "x".repeat(100))
          const polled = yield* Effect.forEach(Array.range(1, 8), (msg) =>
            Effect.flatMap(send("1", msg), ({ offset }) => poll({ 1: offset, 2: 0 }))
          )
          assert.sameMembers(Array.dedupe(polled.map((msgs) => Object.keys(msgs as object).join())), ["1", "2"])
        })
      )

      it.effect(`lets commits move forward only: ${name}`, () =>
        Effect.gen(function* () {
          const { commit, committed } = yield* alone(layer)
          yield* commit({ a: 5, b: 1 })
          assert.strictEqual((yield* commit({ a: 3, b: 2 })).type, "commit_offsets_ok")
          assert.deepStrictEqual(yield* committed("a", "b"), { a: 5, b: 2 })
        })
      )
    }

    it.effect("returns at most 4,096 records, in equal shares of all logs", () =>
      Effect.gen(function* () {
        const { node, poll } = yield* alone(Object.values(strategies)[0]!.layer)
        // Sixteen logs have one record more than their share.
        const share = Poll.sizes.pollRecords / 16
        const keys = Array.makeBy(16, (index) => `k${index}`)
        const sends = Array.range(0, share).flatMap((msg) => keys.map((key) => node.ask({ type: "send", key, msg })))
        yield* withTime(Effect.all(sends, { concurrency: "unbounded" }))
        const polled = (yield* poll(Record.fromIterableWith(keys, (key) => [key, 0]))) as Poll.Records
        assert.deepStrictEqual(
          keys.map((key) => polled[key]?.map(([, msg]) => msg)),
          keys.map(() => Array.range(0, share - 1))
        )
      })
    )
  })
}

describe("a log in the store", () => {
  for (const [name, { layer }] of Object.entries({ sharded: sharded!, leader: leader!, cas: cas! })) {
    it.effect(`keeps all records at their offsets after a restart: ${name}`, () =>
      Effect.gen(function* () {
        const store = TestStore.make()
        const incarnation = (first: number) =>
          Effect.gen(function* () {
            const { poll, send } = yield* alone(layer, store.peer)
            for (let i = first; i < first + 70; i++) {
              assert.strictEqual((yield* send("a", i, "20 millis")).offset, i)
            }
            return yield* poll({ a: 0 })
          }).pipe(Effect.scoped)
        yield* incarnation(0)
        const records = (yield* incarnation(70)) as Record<string, unknown>
        assert.deepStrictEqual(
          records["a"],
          Array.makeBy(140, (i) => [i, i])
        )
      })
    )

    it.effect(`appends a record once if the store's reply is lost: ${name}`, () =>
      Effect.gen(function* () {
        const store = TestStore.make()
        let silent = 2
        const { poll, send } = yield* alone(layer, (message) =>
          Effect.map(store.peer(message), (reply) => (message.body.type === "cas" && silent-- > 0 ? undefined : reply))
        )
        const first = yield* Effect.forkChild(send("a", "first"), { startImmediately: true })
        for (let i = 0; i < 10; i++) {
          yield* TestClock.adjust("1 second")
        }
        yield* Fiber.join(first)
        for (let i = 0; i < 3; i++) {
          yield* send("a", i)
        }
        const { a } = (yield* poll({ a: 0 })) as { a: Array<[number, unknown]> }
        assert.strictEqual(a.filter(([, record]) => record === "first").length, 1)
      })
    )
  }

  it.effect("appends a record once if the store receives a request twice and refuses the duplicate", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const { poll, send } = yield* alone(cas!.layer, (message) =>
        Effect.tap(store.peer(message), () => (message.body.type === "cas" ? store.peer(message) : Effect.void)).pipe(
          Effect.andThen((reply) => (message.body.type === "cas" ? store.peer(message) : Effect.succeed(reply)))
        )
      )
      for (let i = 0; i < 70; i++) {
        assert.strictEqual((yield* send("a", "same")).offset, i)
      }
      const { a } = (yield* poll({ a: 0 })) as { a: ReadonlyArray<unknown> }
      assert.strictEqual(a.length, 70)
    })
  )

  it.effect("does not refuse a successful send if the last reply is the refusal of a duplicate", () =>
    Effect.gen(function* () {
      const store = TestStore.make()
      const node = yield* TestNode.start(cas!.layer, {
        peers: {
          "lin-kv": (message) =>
            message.body.type === "cas" ? Effect.andThen(store.peer(message), store.peer(message)) : store.peer(message)
        },
        settings: Layer.succeed(Policy.UpdateRetry, Schedule.recurs(0).pipe(Schedule.setInputType<RpcError>()))
      })
      assert.strictEqual((yield* askWithTime(node, { type: "send", key: "a", msg: 1 })).offset, 0)
    })
  )

  it.effect("distinguishes a new record from an equal record that an earlier incarnation stored late", () =>
    Effect.gen(function* () {
      const earlier = TestStore.make()
      yield* (yield* alone(sharded!.layer, earlier.peer)).send("a", "same")
      const store = TestStore.make()
      const { poll, send } = yield* alone(sharded!.layer, store.peer)
      // The write was on its way to the store when the next incarnation began.
      for (const [key, segment] of earlier.values) {
        store.values.set(key, segment)
      }
      assert.strictEqual((yield* send("a", "same")).offset, 1)
      assert.deepStrictEqual<unknown>(yield* poll({ a: 0 }), {
        a: [
          [0, "same"],
          [1, "same"]
        ]
      })
    })
  )
})
