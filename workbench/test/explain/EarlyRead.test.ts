import { assert, describe, it } from "@effect/vitest"
import { claimOf, premiseOf } from "../support/explain/claims.ts"
import { script } from "../support/explain/script.ts"

type Script = ReturnType<typeof script>

/** n0 acknowledges 7, and n1 answers an early read without it. `before` and `after` add steps around that read. */
const explained = (before: (run: Script) => unknown, after: (run: Script) => unknown) => {
  const run = script("broadcast")
  const write = run.call(0, { type: "broadcast", message: 7 }, 7, {})
  before(run)
  const read = run.call(1, { type: "read" }, null, { messages: [] }, [])
  after(run)
  const facts = { node: "n1", value: 7, known: write.index, wasAcknowledged: true, began: read.index - 1 }
  const { explanation, messages } = run.explain({ kind: "lost", ...facts, alike: undefined }, [write, read])
  return {
    isMarked: explanation!.steps.some(({ isWrong }) => isWrong),
    hasWrongMessage: messages.some(({ role }) => role === "wrong"),
    note: explanation!.steps.flatMap(({ notes }) => notes).find((note) => note.endsWith("is missing.")),
    namesFinalReads: explanation!.facts.some((fact) => claimOf(fact).kind === "early"),
    hints: explanation!.hints
  }
}

const nothing = () => {}

const failedFinalRead = ({ call }: Script) =>
  call(1, { type: "read" }, null, { type: "error", code: 11 }, null, { type: "fail", final: true })

const wrong = { isMarked: true, hasWrongMessage: true, note: "WRONG: 7 is missing." }

describe("an early read that lacks a value", () => {
  it("is still allowed if no final read succeeded, and the explanation says so", () => {
    const { hints, ...rest } = explained(nothing, failedFinalRead)
    const note = "still allowed: 7 is missing."
    assert.deepStrictEqual(rest, { isMarked: false, hasWrongMessage: false, note, namesFinalReads: true })
    assert.strictEqual(premiseOf(hints[0]!).kind, "early")
  })

  it.each([
    { how: "returned", before: ({ call }: Script) => call(1, { type: "read" }, null, { messages: [7] }, [7]) },
    { how: "received", before: ({ send }: Script) => send("n0", "n1", { type: "tell", message: 7 }) },
    { how: "perhaps received", before: ({ send }: Script) => send("n0", "n1", { type: "tell", encoded: "Nw==" }) }
  ])("is wrong if its node had $how the value, although no final read succeeded", ({ before }) => {
    const { hints, ...rest } = explained(before, failedFinalRead)
    assert.deepStrictEqual(rest, { ...wrong, namesFinalReads: true })
    assert.notInclude(hints.join(), "allowed")
  })

  it.each([
    { how: "returned", before: ({ call }: Script) => call(1, { type: "read" }, null, { messages: [8] }, [8]) },
    { how: "acknowledged", before: ({ call }: Script) => call(1, { type: "broadcast", message: 8 }, 8, {}) }
  ])("is wrong if it also lacks another value that its node had $how", ({ before }) => {
    assert.containSubset(explained(before, failedFinalRead), wrong)
  })

  it("is wrong in a history without final reads", () => {
    assert.containSubset(explained(nothing, nothing), { ...wrong, namesFinalReads: false })
  })
})
