import { assert, describe, it } from "@effect/vitest"
import { type Random, Schema } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { Body } from "../../../../src/protocol/Message.ts"
import { lastWriteWins, type Service } from "../../../world/stores/Services.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import { outcome } from "../../support/world/stores/outcome.ts"

const client = NodeId.make("n0")

/**
 * Draws these replicas in turn: for every request the source of a merge, its destination, and the replica that answers.
 */
const draws = (...replicas: ReadonlyArray<0 | 1>): Random.Random => {
  let next = 0
  return { nextDoubleUnsafe: () => replicas[next++]! / 2, nextIntUnsafe: () => 0 }
}

const run = (service: Service, ...requests: ReadonlyArray<Body>) =>
  requests.map((request) => outcome(service.handle(client, request)))

const write = (value: number, key = "x"): Body => ({ type: "write", key, value })
const cas = (from: string | null): Body => ({ type: "cas", key: "x", from, to: 1 })
const read = (key = "x"): Body => ({ type: "read", key })

/** The service as it is defined: every merge looks at all keys. */
const reference = (random: Random.Random) => {
  type Replica = { clock: number; entries: { [key: string]: { ts: number; value: number } } }
  const replicas: [Replica, Replica] = [
    { clock: 0, entries: {} },
    { clock: 0, entries: {} }
  ]
  const any = () => Math.floor(random.nextDoubleUnsafe() * 2) as 0 | 1
  return (key: string, value: number | undefined) => {
    const [source, dest] = [replicas[any()], any()]
    const merged: Replica = { clock: Math.max(source.clock, replicas[dest].clock), entries: { ...source.entries } }
    for (const [key, entry] of Object.entries(replicas[dest].entries)) {
      if (entry.ts > (source.entries[key]?.ts ?? -1)) {
        merged.entries[key] = entry
      }
    }
    replicas[dest] = merged
    const replica = replicas[any()]
    if (value === undefined) {
      return replica.entries[key]?.value
    }
    replica.entries = { ...replica.entries, [key]: { ts: replica.clock++, value } }
    return value
  }
}

const Requests = Schema.Array(
  Schema.Tuple([Schema.Literals(["x", "y", "z"]), Schema.Union([Schema.Literals([1, 2, 3]), Schema.Undefined])])
)

describe("lastWriteWins", () => {
  it.prop("answers as if every merge visited all keys", [Schema.String, Requests], ([seed, requests]) => {
    const service = lastWriteWins(Seeds.random(seed, "lww-kv"))
    const expected = reference(Seeds.random(seed, "lww-kv"))
    for (const [key, value] of requests) {
      const answer = service.handle(client, value === undefined ? read(key) : write(value, key))
      const wanted = expected(key, value)
      const readAnswer = wanted === undefined ? [20, "key does not exist"] : { value: wanted }
      assert.deepStrictEqual(outcome(answer), value === undefined ? readAnswer : {})
    }
  })

  it("answers from replicas that are independent until they are merged", () => {
    const service = lastWriteWins(draws(0, 0, 0, 1, 1, 1, 1, 0, 1, 0, 1, 1))
    assert.deepStrictEqual(run(service, write(1), read(), read(), read()), [
      {},
      [20, "key does not exist"],
      [20, "key does not exist"],
      { value: 1 }
    ])
  })

  it("keeps the value with the later timestamp, and the incoming value on a tie", () => {
    const twoWrites = [0, 0, 0, 0, 0, 1] as const
    assert.deepStrictEqual(run(lastWriteWins(draws(...twoWrites, 0, 1, 1)), write(1), write(2), read()).at(-1), {
      value: 1
    })
    assert.deepStrictEqual(run(lastWriteWins(draws(...twoWrites, 1, 0, 0)), write(1), write(2), read()).at(-1), {
      value: 2
    })
    const later = draws(0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 0, 0)
    assert.deepStrictEqual(run(lastWriteWins(later), write(1), write(2), write(3), read()).at(-1), { value: 2 })
  })

  it("has no create_if_not_exists", () => {
    const service = lastWriteWins(draws(0, 0, 0))
    assert.deepStrictEqual(run(service, { type: "cas", key: "x", from: 0, to: 1, create_if_not_exists: true }), [
      [20, "key does not exist"]
    ])
  })

  it("shows the value that a cas expected as Clojure's str does", () => {
    const service = lastWriteWins(draws(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0))
    assert.deepStrictEqual(run(service, { type: "write", key: "x", value: "a" }, cas("b"), cas(null), cas("a")), [
      {},
      [22, 'current value "a" is not b'],
      [22, 'current value "a" is not '],
      {}
    ])
  })

  it("converges once writes have ended", () => {
    const service = lastWriteWins(Seeds.random("1", "lww-kv"))
    for (let value = 0; value < 100; value++) {
      run(service, write(value, `k${value % 7}`))
    }
    run(service, ...Array.from({ length: 50 }, () => read()))
    for (let key = 0; key < 7; key++) {
      const reads = run(service, ...Array.from({ length: 30 }, () => read(`k${key}`)))
      assert.strictEqual(new Set(reads.map((answer) => JSON.stringify(answer))).size, 1)
    }
  })
})
