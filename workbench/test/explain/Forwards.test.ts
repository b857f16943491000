import { assert, describe, it } from "@effect/vitest"
import { claimOf } from "../support/explain/claims.ts"
import { script } from "../support/explain/script.ts"

type Script = ReturnType<typeof script>

const request = { type: "broadcast", message: 7 }

/** Explains why n1 lacks the 7 that c0 sent to n0, in a request with the id 0. */
const explained = (during: (run: Script) => void, after?: (run: Script) => void) => {
  const run = script("broadcast")
  const write = run.call(0, request, 7, {}, 7, {}, () => during(run))
  after?.(run)
  const read = run.call(1, { type: "read" }, null, { messages: [] }, [])
  const lost = { node: "n1", value: 7, known: write.index, wasAcknowledged: true, began: read.index - 1 }
  return run.explain({ kind: "lost", ...lost, alike: undefined }, [write, read]).explanation!
}

const unawareness = /cannot have known|No message with/

describe("a request that a node passes on in its client's name", () => {
  it.each(
    [["n1"], ["n2", "n1"], ["n1", "n2"]].flatMap((route) =>
      [{ msg_id: 0 }, { msg_id: 99 }, {}].flatMap((id) => [true, false].map((isPlain) => ({ route, id, isPlain })))
    )
  )("informs its receivers: %j", ({ id, isPlain, route }) => {
    const { facts, hints } = explained(({ send }) => {
      route.forEach((dest) => send("c0", dest, { ...request, ...id }))
      send("n0", "n3", { type: "news", value: isPlain ? 7 : "Nw==" })
    })
    assert.notMatch([...facts, ...hints].join(), unawareness)
  })

  it.each([{ msg_id: 0 }, { msg_id: 99 }, {}])("needs no answer if the client has its reply: %j", (id) =>
    assert.notMatch(JSON.stringify(explained(({ send }) => send("c0", "n1", { ...request, ...id }))), /never answered/i)
  )

  it("counts as sent while it is under way", () => {
    const { facts } = explained(({ send }) => send("c0", "n1", { ...request, msg_id: 0 }, false))
    assert.containSubset(facts.map(claimOf), [{ kind: "unaware", counts: [{ fate: "not arrived", count: 1 }] }])
  })

  it("informs no other node", () => {
    const { facts } = explained(({ send }) => send("c0", "n2", { ...request, msg_id: 0 }))
    assert.lengthOf(facts, 1)
    assert.containSubset(claimOf(facts[0]!), { kind: "unaware", node: "n1", nodes: ["n2"] })
  })

  it("does not show that the nodes send values unencoded", () => {
    const { facts } = explained(({ send }) => {
      send("c0", "n2", { ...request, msg_id: 0 })
      send("n2", "n1", { type: "news", value: "Nw==" })
    })
    assert.notMatch(facts.join(), unawareness)
  })

  it.each([
    { first: "n0", isUnaware: false },
    { first: "n2", isUnaware: true }
  ])("can carry an earlier write only from a node that knows that write: from $first", ({ first, isUnaware }) => {
    const { facts } = explained(
      () => {},
      ({ send }) => [first, "n1"].forEach((dest) => send("c5", dest, { type: "read", msg_id: 1 }))
    )
    assert.strictEqual(unawareness.test(facts.join()), isUnaware)
  })
})
