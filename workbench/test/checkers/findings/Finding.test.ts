import { assert, describe, it } from "@effect/vitest"
import * as Finding from "../../../checkers/findings/Finding.ts"

const proof = (finding: Finding.Finding) => ({ ...Finding.found(finding), count: 1, messages: [], messagesLeftOut: 0 })

describe("the hints for an anomaly", () => {
  it.each([
    { name: "G1b", hint: /a client read the first value/ },
    { name: "G1c", hint: /applied together/ }
  ])("are about what $name means", ({ hint, name }) => {
    const evidence = { name, message: "", count: 1, operations: [], messages: [], messagesLeftOut: 0 }
    assert.match(Finding.questions(evidence)[0]!, hint)
  })

  it("differ between workloads that use the same name", () => {
    const ofLog = proof({ kind: "aborted-record", key: "7", value: 3, process: 0, entry: 1 })
    const ofRegister = proof({ kind: "G1a", over: "registers", key: 7, value: 3 })
    assert.deepStrictEqual([ofLog.name, ofRegister.name], ["G1a", "G1a"])
    assert.match(Finding.questions(ofLog)[0]!, /told that its send failed/)
    assert.match(Finding.questions(ofRegister)[0]!, /told that the write failed/)
  })

  it("are absent without steps, if they depend on the nodes' messages", () => {
    const evidence = proof({ kind: "copies-disagree", over: "registers", key: 7, count: 1, of: 1, reads: [] })
    assert.isEmpty(Finding.questions(evidence))
  })
})

describe("the lead of a page", () => {
  it("leaves out entries and processes, and keeps a value that looks like them", () => {
    const value = "see (5) by process 7"
    const evidence = proof({ kind: "aborted-record", key: "7", value, process: 4, entry: 1, cases: 2 })
    const returned = `returned "${value}" from log "7", whose send failed`
    assert.strictEqual(evidence.message, `A poll by process 4 ${returned} (the shortest of 2 cases).`)
    assert.strictEqual(Finding.lead(evidence), `A poll ${returned}.`)
  })

  it("is the message of an anomaly without facts", () => {
    const { finding: _finding, ...old } = proof({ kind: "forgotten", node: "n0", value: 3, seen: 1, entry: 5 })
    assert.strictEqual(Finding.lead(old), "n0 returned 3 (1), but a later read of it (5) lacks it.")
    assert.strictEqual(Finding.headline(old), "A node forgot a value.")
  })
})
