import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { assert, it } from "glomers/vitest"
import { layer, Locks } from "./raftLock.ts"

const options = { size: 3, durability: "synced" } as const
const ask = (lock: string, owner: string) => ({ lock, owner, lease_ms: 60_000 })

it.cluster("grants a lock again once it is released or has expired", layer, options, ({ nodes: [one, two] }) =>
  Effect.gen(function* () {
    const { token } = yield* one.call(Locks.acquire, ask("a", "ann"))
    const refusal = yield* Effect.flip(two.call(Locks.acquire, ask("a", "bob")))
    assert.strictEqual(refusal._tag, "PreconditionFailed")
    assert.deepStrictEqual(yield* one.call(Locks.release, { lock: "a", token }), { released: true })
    assert.deepStrictEqual(yield* two.call(Locks.acquire, ask("a", "bob")), { token: 2 })
    yield* TestClock.adjust("61 seconds")
    assert.deepStrictEqual(yield* one.call(Locks.acquire, ask("a", "ann")), { token: 3 })
  })
)

it.cluster("keeps its locks and its tokens when all nodes crash", layer, options, ({ nodes }) =>
  Effect.gen(function* () {
    // With this many commands, the nodes restart from a snapshot.
    for (let count = 1; count <= 30; count++) {
      yield* nodes[0].call(Locks.acquire, ask(`lock ${count}`, "ann"))
    }
    yield* Effect.forEach(nodes, (node) => node.crash)
    yield* Effect.forEach(nodes, (node) => node.restart)
    yield* Effect.sleep("5 seconds") // for the election
    assert.deepStrictEqual(yield* nodes[1].call(Locks.holder, { lock: "lock 1" }), { owner: "ann" })
    assert.deepStrictEqual(yield* nodes[2].call(Locks.acquire, ask("other", "bob")), { token: 31 })
  })
)
