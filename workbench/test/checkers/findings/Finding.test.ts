import { assert, describe, it } from "@effect/vitest"
import * as Finding from "../../../checkers/findings/Finding.ts"

const proof = (finding: Finding.Finding) => ({ ...Finding.found(finding), count: 1, messages: [], messagesLeftOut: 0 })

const statementOf = (anomaly) => Finding.generalStatement(Finding.description(anomaly)).join()

describe("the general statement about an anomaly", () => {
  it.each([
    { name: "G1b", statement: /^In general, only the last write/ },
    { name: "G1c", statement: /^In general, all writes .* in one step/ }
  ])("is about what $name means, even if only that name was stored", ({ name, statement }) =>
    assert.match(statementOf({ name }), statement)
  )

  it("differs between workloads that use the same name", () => {
    const ofLog = proof({ kind: "aborted-record", key: "7", value: 3, process: 0, entry: 1 })
    const ofRegister = proof({ kind: "G1a", over: "registers", key: 7, value: 3 })
    assert.deepStrictEqual([ofLog.name, ofRegister.name], ["G1a", "G1a"])
    assert.match(statementOf(ofLog), /record was not appended/)
    assert.match(statementOf(ofRegister), /transaction can no longer fail/)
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
