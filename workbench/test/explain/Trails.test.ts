import { assert, describe, it } from "@effect/vitest"
import { claimOf } from "../support/explain/claims.ts"
import { script } from "../support/explain/script.ts"

type Send = ReturnType<typeof script>["send"]
type Moments = Partial<Record<"beforeWrite" | "beforeRead" | "afterRead", (send: Send) => void>>

/** The facts of a run in which the only message with the number 7 is lost on its way from n0 to n1. */
const factsOf = ({ afterRead, beforeRead, beforeWrite }: Moments) => {
  const { call, explain, fault, send } = script("broadcast")
  beforeWrite?.(send)
  const write = call(0, { type: "broadcast", message: 7 }, 7, {})
  fault("partition", ["isolated", { n0: ["n1"], n1: ["n0"] }], () =>
    send("n0", "n1", { type: "news", value: 7 }, false)
  )
  send("n0", "n1", { type: "hello" })
  beforeRead?.(send)
  const read = call(1, { type: "read" }, null, { messages: [] }, [])
  afterRead?.(send)
  const facts = { node: "n1", value: 7, known: write.index, wasAcknowledged: true, began: read.index - 1 }
  return explain({ kind: "lost", ...facts, alike: undefined }, [write, read]).explanation!.facts.map(claimOf)
}

const sync = (src: string, dest: string, seen: unknown) => (send: Send) => send(src, dest, { type: "sync", seen })

const forms = [{ 7: true }, { 7: {} }, { n0: { 7: null } }, ["7"], "7", "5,7,9", "[7]"].map((seen) => ({ seen }))

describe.each(forms)("a value that also travels as $seen", ({ seen }) => {
  it.each(["n1", "n2"])("is not said to have missed %s, which received it", (dest) =>
    assert.deepStrictEqual(
      factsOf({ beforeRead: sync("n0", dest, seen) }).map(({ kind }) => kind),
      ["reached"]
    )
  )

  it("is not said to have been sent for the last time", () =>
    assert.containSubset(factsOf({ afterRead: sync("n0", "n1", seen) }), [{ kind: "absent", isOver: false }]))
})

describe("a value is still followed", () => {
  it.each(["n7", "n0-7", "n0:7", "c12/7", "17", "7a", "0.7", "7.5", { 17: true }])("past the text %j", (seen) =>
    assert.containSubset(factsOf({ beforeRead: sync("n0", "n1", seen) }), [{ kind: "absent", isOver: true }])
  )

  it.each(["7", { 7: 1 }])("past the text %j if a node sent that text without knowing the value", (seen) => {
    const [ofWriter, ofOther] = [sync("n0", "n1", seen), sync("n2", "n1", seen)]
    assert.containSubset(factsOf({ beforeWrite: ofWriter, beforeRead: ofWriter }), [{ kind: "absent" }])
    assert.containSubset(factsOf({ beforeRead: ofOther }), [{ kind: "absent" }])
  })
})
