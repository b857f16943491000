import { assert, describe, it } from "@effect/vitest"
import { type Random, Schema } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { keyValueStore, sequential, type Service, stalest, type StateMachine } from "../../../world/stores/Services.ts"
import * as Seeds from "../../../world/time/Seeds.ts"
import { outcome } from "../../support/world/stores/outcome.ts"

/** Counts its changes, so a reply shows which state a request saw or made. */
const versions: StateMachine<number> = {
  initial: 0,
  step: (version, { type }) => {
    const next = type === "read" ? version : version + 1
    return [next, { type: `${type}_ok`, version: next }]
  }
}

const versionOf = (service: Service, client: string, request: "read" | "change") =>
  service.handle(NodeId.make(client), { type: request })["version"] as number

const makeStalest = () => stalest(versions)

const makeVersions = (random: Random.Random) => sequential(versions, random)

/** Always draws the same number. */
const always = (number: number): Random.Random => ({ nextDoubleUnsafe: () => number, nextIntUnsafe: () => 0 })
const oldest = always(0)
const newest = always(1 - Number.EPSILON)

const Client = Schema.Literals(["n0", "n1", "n2", "n3"])
const Requests = Schema.Array(Schema.Tuple([Client, Schema.Literals(["read", "change", "change"])]))
const n1 = NodeId.make("n1")
const n2 = NodeId.make("n2")

describe("sequential", () => {
  it.prop(
    "shows each client states in order, from the last 32, and applies every change to the newest state",
    [Schema.String, Requests, Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 100 }))],
    ([seed, requests, changesBefore]) => {
      const service = makeVersions(Seeds.random(seed, "seq-kv"))
      let changes = changesBefore
      for (let change = 0; change < changesBefore; change++) {
        versionOf(service, "n9", "change")
      }
      const lastSeen = new Map<string, number>()
      for (const [client, request] of requests) {
        const version = versionOf(service, client, request)
        if (request === "change") {
          assert.strictEqual(version, ++changes)
        }
        assert.isAtLeast(version, lastSeen.get(client) ?? 0)
        assert.isAtLeast(version, changes - 31)
        assert.isAtMost(version, changes)
        lastSeen.set(client, version)
      }
    }
  )

  it("shows new clients any of the last 32 states", () => {
    const service = makeVersions(Seeds.random("1", "seq-kv"))
    for (let change = 0; change < 100; change++) {
      versionOf(service, "n0", "change")
    }
    const seen = new Set(Array.from({ length: 1000 }, (_, client) => versionOf(service, `c${client}`, "read")))
    assert.deepStrictEqual(
      [...seen].toSorted((left, right) => left - right),
      Array.from({ length: 32 }, (_, index) => index + 69)
    )
  })

  it("may show a client the same stale state until that client changes something", () => {
    const service = makeVersions(oldest)
    assert.strictEqual(versionOf(service, "n1", "change"), 1)
    for (let change = 0; change < 10; change++) {
      versionOf(service, "n2", "change")
    }
    const reads = new Set(Array.from({ length: 1000 }, () => versionOf(service, "n1", "read")))
    assert.deepStrictEqual([...reads], [1])
    assert.strictEqual(versionOf(service, "n1", "change"), 12)
    assert.strictEqual(versionOf(service, "n1", "read"), 12)
  })

  it("may show the newest state", () => {
    const service = makeVersions(newest)
    for (let change = 0; change < 10; change++) {
      versionOf(service, "n2", "change")
    }
    assert.strictEqual(versionOf(service, "n1", "read"), 10)
  })

  it("lets a write take effect in the past if it changed nothing then", () => {
    const service = sequential(keyValueStore, oldest)
    service.handle(n1, { type: "write", key: "x", value: 1 })
    // The first attempt sees the state before the write, in which there is no x.
    assert.deepStrictEqual(outcome(service.handle(n2, { type: "cas", key: "x", from: 1, to: 2 })), [
      20,
      "key does not exist"
    ])
    service.handle(n2, { type: "write", key: "x", value: 2 })
    service.handle(n1, { type: "write", key: "x", value: 1 })
    assert.deepStrictEqual(outcome(service.handle(n2, { type: "read", key: "x" })), { value: 2 })
  })

  it("checks a cas against the newest state if a past state would accept it", () => {
    const service = sequential(keyValueStore, oldest)
    service.handle(n1, { type: "write", key: "x", value: 1 })
    service.handle(n2, { type: "write", key: "x", value: 2 })
    assert.deepStrictEqual(outcome(service.handle(n1, { type: "cas", key: "x", from: 1, to: 3 })), [
      22,
      "current value 2 is not 1"
    ])
    assert.deepStrictEqual(outcome(service.handle(n1, { type: "read", key: "x" })), { value: 2 })
  })

  it.prop(
    "in stale mode shows each client its own last change, and applies every change to the newest state",
    [Requests],
    ([requests]) => {
      const service = makeStalest()
      const own = new Map<string, number>()
      let changes = 0
      for (const [client, request] of requests) {
        if (request === "change") {
          own.set(client, ++changes)
        }
        assert.strictEqual(versionOf(service, client, request), own.get(client) ?? 0)
      }
    }
  )

  it("in stale mode keeps the state that a client last saw, even a hundred states later", () => {
    const service = stalest(keyValueStore)
    service.handle(n1, { type: "write", key: "x", value: 1 })
    for (let value = 0; value < 100; value++) {
      service.handle(n2, { type: "write", key: "x", value })
    }
    assert.deepStrictEqual(outcome(service.handle(n1, { type: "read", key: "x" })), { value: 1 })
    assert.deepStrictEqual(outcome(service.handle(n1, { type: "cas", key: "x", from: 1, to: 7 })), [
      22,
      "current value 99 is not 1"
    ])
    assert.deepStrictEqual(outcome(service.handle(n1, { type: "read", key: "x" })), { value: 99 })
  })
})
