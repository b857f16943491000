import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { none, start, tooDeep } from "../../support/services/replication/OneReplica.ts"

const type = "snapshot of numbers"

/** A part of a snapshot in which n0 has two items of its own. */
const part = (logs: ReadonlyArray<unknown>, more: { readonly [key: string]: unknown } = {}) => ({
  number: 1,
  from: 1,
  parts: 1,
  includes: [[logs[0], 2]],
  elements: [1],
  ...more
})

/** A node whose peer has replied that it needs a snapshot, and the request that the node then sends. */
const needing = Effect.fnUntraced(function* (strict?: boolean) {
  const replication = yield* start(undefined, strict)
  const { node, send } = replication
  yield* send("n0", { have: [2, 0, 0], answer: "snapshot" })
  const requests = () => node.sent.filter(({ body }) => body.type === type)
  const reply = (index: number, body: { readonly [key: string]: unknown }) =>
    send("n0", { ...body, in_reply_to: requests()[index]!.body.msg_id }, `${type}_ok`)
  return Object.assign(replication, { reply, requests })
})

describe("a snapshot", () => {
  it.effect("is fetched in parts, merged once all parts have arrived, and followed by later items", () =>
    Effect.gen(function* () {
      const replication = yield* needing()
      const { delivered, logs, merged, reply, requests, send } = replication
      assert.deepStrictEqual(
        requests().map(({ body, dest }) => [dest, body["part"]]),
        [["n0", 0]]
      )
      yield* reply(0, part(logs, { parts: 3 }))
      // The remaining parts are requested concurrently, in any order.
      const requestFor = (index: number) => requests().findIndex(({ body }) => body["part"] === index)
      assert.sameDeepMembers(
        requests().map(({ body }) => [body["number"], body["part"]]),
        [
          [undefined, 0],
          [1, 1],
          [1, 2]
        ]
      )
      yield* reply(requestFor(2), part(logs, { parts: 3, elements: [3] }))
      assert.deepStrictEqual(merged, [])
      yield* reply(requestFor(1), part(logs, { parts: 3, elements: [2] }))
      assert.deepStrictEqual(merged, [1, 2, 3])
      assert.deepStrictEqual(replication.version, [2, 0, 0])
      yield* send("n0", { have: [3, 0, 0], runs: [[0, 0, [7, 8, 9]]] })
      assert.deepStrictEqual(delivered, [["n0", 9]])
    })
  )

  it.effect("is dropped if its parts are from two incarnations, which number their snapshots alike", () =>
    Effect.gen(function* () {
      const replication = yield* needing()
      const { logs, merged, reply, warnings } = replication
      yield* reply(0, part(logs, { parts: 2, from: 1 }))
      yield* reply(1, part(logs, { parts: 2, from: 2 }))
      assert.deepStrictEqual(merged, [])
      assert.deepStrictEqual(replication.version, none)
      assert.include(warnings().join(), "restarted between two parts")
    })
  )

  it.effect("is dropped if this node cannot read an element, and the warning names the option", () =>
    Effect.gen(function* () {
      const { logs, merged, reply, warnings } = yield* needing()
      yield* reply(0, part(logs, { elements: [1, tooDeep, 2] }))
      assert.isEmpty(merged)
      assert.include(warnings().join(), "With `strict: false` in its fold")
    })
  )

  it.effect("is merged without an element that this node cannot read, if the node is not strict", () =>
    Effect.gen(function* () {
      const replication = yield* needing(false)
      const { logs, merged, reply, warnings } = replication
      yield* reply(0, part(logs, { elements: [1, tooDeep, 2] }))
      assert.deepStrictEqual(merged, [1, 2])
      assert.deepStrictEqual(replication.version, [2, 0, 0])
      assert.lengthOf(warnings(), 1)
    })
  )

  it.effect("releases the later items that arrived before it", () =>
    Effect.gen(function* () {
      const replication = yield* needing()
      const { delivered, logs, merged, reply, send } = replication
      yield* send("n0", { have: [4, 0, 0], runs: [[0, 2, [8, 9]]] })
      assert.deepStrictEqual(delivered, [])
      yield* reply(0, part(logs))
      assert.deepStrictEqual(merged, [1])
      assert.deepStrictEqual(delivered, [
        ["n0", 8],
        ["n0", 9]
      ])
      assert.deepStrictEqual(replication.version, [4, 0, 0])
    })
  )

  it.effect("makes its receiver sync with peers soon, because they may lack it after all nodes crashed", () =>
    Effect.gen(function* () {
      const { logs, node, reply, send } = yield* needing()
      yield* send("n2", {})
      const before = node.sent.length
      yield* reply(0, part(logs))
      yield* TestClock.adjust("3 seconds")
      assert.isAtLeast(node.sent.slice(before).filter(({ body }) => body["ask"] === "difference").length, 3)
    })
  )

  it.effect("is requested again if no part arrives, from another node if possible", () =>
    Effect.gen(function* () {
      const { merged, node, requests, send } = yield* needing()
      yield* TestClock.adjust("10 seconds")
      assert.isAbove(requests().length, 1)
      assert.isAbove(node.sent.filter(({ body }) => body.type === "glomers_probe").length, 2)
      assert.deepStrictEqual(merged, [])
      yield* send("n2", { have: [2, 0, 0], answer: "snapshot" })
      assert.strictEqual(requests().at(-1)!.dest, "n2")
    })
  )

  it.effect("is offered for items that are no longer kept, and served in parts for half a minute", () =>
    Effect.gen(function* () {
      const { append, logs, node, retained, send, sentTo, truncate } = yield* start()
      const ask = (body: { readonly [key: string]: unknown }) =>
        Effect.map(send("n2", { ...body, msg_id: 7 }, type), () => node.sent.at(-1)!.body)
      yield* append(7)
      yield* send("n0", { have: [0, 1, 0], stable: [0, 1, 0] })
      yield* send("n2", { ask: "difference" })
      // Items are kept for some seconds, as requests for them may be in flight.
      assert.deepInclude(sentTo("n2").at(-1), { answer: "items" })
      yield* truncate
      assert.strictEqual(yield* retained, 0)
      yield* send("n2", { ask: "difference" })
      assert.deepInclude(sentTo("n2").at(-1), { answer: "snapshot", runs: [] })

      const first = yield* ask({ part: 0 })
      assert.deepInclude(first, { parts: 1, elements: [7], from: logs[1][1] })
      assert.deepInclude(first["includes"], [logs[1], 1])
      assert.deepInclude(yield* ask({ part: 0, number: first["number"] }), { elements: [7] })
      assert.strictEqual((yield* ask({ part: 5, number: first["number"] })).type, "error")
      yield* TestClock.adjust("30 seconds")
      assert.strictEqual((yield* ask({ part: 0, number: first["number"] })).type, "error")
      assert.deepInclude(yield* ask({ part: 0 }), { elements: [7] })
    })
  )

  for (const [what, more] of [
    ["with an element that does not fit its schema", { elements: ["two"] }],
    ["with a log of an unknown node", { includes: [[[3, 1], 2]] }],
    ["with a negative count", { includes: [[[0, 1], -2]] }],
    ["of more parts than there can be", { parts: 2 ** 40 }]
  ] as const) {
    it.effect(`is dropped and logged if it comes ${what}`, () =>
      Effect.gen(function* () {
        const replication = yield* needing()
        const { logs, merged, reply, warnings } = replication
        yield* reply(0, part(logs, more))
        assert.deepStrictEqual(merged, [])
        assert.deepStrictEqual(replication.version, none)
        assert.lengthOf(warnings(), 1)
      })
    )
  }

  for (const [what, more] of [
    ["an earlier incarnation of its sender has taken it", () => ({ from: 0 })],
    // prettier-ignore
    ["it counts more items of this node than there are", (logs: ReadonlyArray<unknown>) => ({ includes: [[logs[0], 2], [logs[1], 1]] })]
  ] as const) {
    it.effect(`is dropped if ${what}`, () =>
      Effect.gen(function* () {
        const replication = yield* needing()
        const { logs, merged, reply } = replication
        yield* reply(0, part(logs, more(logs)))
        assert.deepStrictEqual(merged, [])
        assert.deepStrictEqual(replication.version, none)
      })
    )
  }
})
