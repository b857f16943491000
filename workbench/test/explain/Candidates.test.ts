import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { explain, hintOf } from "../support/explain/mistakes.ts"
import { script } from "../support/explain/script.ts"

const writingThrough = (settings) => explain("writes-through", "txn-rw-register", settings)

/** T2 reads the first value of T1, and then writes over its second value. */
const overlapping = ['[["w", 9, 1], ["w", 9, 2]]', '[["r", 9, null], ["w", 9, 3]]'].map((steps, client) => ({
  time: client * 3e6,
  client,
  f: "txn",
  value: JSON.parse(steps)
}))

/** n0 acknowledges the value 7, n1 lacks it in a read, and `disturb` runs before or after that read. */
const lostValue = (isBefore, disturb) => {
  const run = script("broadcast")
  const write = run.call(0, { type: "broadcast", message: 7 }, 7, {}, 7, {}, () => {
    run.store.read("n0", "all", [])
    run.store.write("n0", "all", [7])
  })
  const read = () => run.call(1, { type: "read" }, null, { messages: [] }, [])
  const wrong = isBefore ? (disturb(run), read()) : read()
  if (!isBefore) {
    disturb(run)
  }
  const facts = { node: "n1", value: 7, known: write.index, wasAcknowledged: true, began: wrong.index - 1 }
  return run.explain({ kind: "lost", ...facts, alike: undefined }, [write, wrong])
}

const fallSilent = ({ send }) => [1, 2, 3].forEach((id) => send("c9", "n0", { type: "read", msg_id: id }))

describe("a cause", () => {
  it.effect("of an intermediate read is not a write that replaced an unread value", () =>
    Effect.gen(function* () {
      const { all } = yield* writingThrough({
        nodeCount: 2,
        operations: overlapping,
        latency: "2 millis",
        latencyDist: "constant"
      })
      const evidence = all.find(({ name }) => name === "G1b")
      assert.isUndefined(evidence.cause)
      assert.notInclude(evidence.explanation.facts.join(), "over the 2")
      assert.match(evidence.explanation.hints[0], /^In general, only the last write of a transaction/)
    })
  )

  it.effect("is never a write that a client asked for without a read", () =>
    Effect.gen(function* () {
      const settings = { rate: 300, latency: "2 millis", consistencyModels: ["serializable"] }
      const { all, record } = yield* writingThrough(settings)
      const blamed = all.filter(({ cause }) => cause?.kind === "blind-write")
      assert.isNotEmpty(blamed)
      for (const { cause, name } of blamed) {
        const [key, value] = [cause.key, cause.newer.value].map(Number)
        const at = (steps) => steps.findIndex((step) => `${step}` === `w,${key},${value}`)
        const { value: steps } = record.history.find((entry) => at(entry.value) >= 0)
        assert.include(steps.slice(0, at(steps)).join(";"), `r,${key},`, name)
      }
    })
  )

  it("is a node that fell silent before the wrong answer, and not after it", () => {
    assert.strictEqual(lostValue(true, fallSilent).cause?.kind, "silent-node")
    assert.isUndefined(lostValue(false, fallSilent).cause)
  })

  it("is not a write that was sent after the wrong answer, even if the client had not yet received that answer", () => {
    const { call, explain, send, store } = script("broadcast")
    const write = call(0, { type: "broadcast", message: 7 }, 7, {}, 7, {}, () => store.write("n0", "all", [7]))
    const read = call(1, { type: "read" }, null, { messages: [] }, [], {}, () => store.read("n0", "all", [7]))
    const facts = { kind: "lost", node: "n1", value: 7, known: write.index, wasAcknowledged: true, began: 2 }
    store.write("n1", "all", [])
    send("n0", "n1", { type: "tell" })
    assert.isUndefined(explain(facts, [write, read]).cause)
  })
})

describe("a hint", () => {
  it("for a value that no client sent is not about a request that was left unanswered", () => {
    const { call, explain, send } = script("broadcast")
    const read = call(0, { type: "read" }, null, { messages: [7] }, [7], {}, () =>
      send("c9", "n1", { type: "read", msg_id: 1 })
    )
    assert.isUndefined(hintOf(explain({ kind: "phantom", node: "n0", value: 7 }, [read])))
  })
})
