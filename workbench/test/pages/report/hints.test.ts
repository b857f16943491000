import { assert, describe, it } from "@effect/vitest"
import { hintsFor } from "../../../pages/report/hints.ts"
import type { ValueLife } from "../../../engine/evidence/ValueLife.ts"

/** The value of a key that all nodes received. */
const life = { value: 3, key: "7", fate: "everywhere", had: [["n0", 1]], lacked: [] } as const satisfies ValueLife

describe("the hints for an anomaly", () => {
  it.each([
    { name: "int-poll-skip", hint: /records on both sides of the missing one/ },
    { name: "G1a", hint: /told that the write failed/ },
    { name: "G1b", hint: /a client read the first value/ },
    { name: "G1c", hint: /applied together/ },
    { name: "G-single", hint: /^Neither transaction saw/ }
  ])("are about what $name means", ({ hint, name }) => {
    const evidence = { name, message: "", count: 1, operations: [], messages: [], messagesLeftOut: 0, life }
    assert.match(hintsFor(evidence)[0]!, hint)
  })

  it("do not claim that a value never arrived where only the final reads are known", () => {
    const evidence = { message: "", count: 1, operations: [], messages: [], messagesLeftOut: 0 }
    assert.match(hintsFor({ ...evidence, name: "final-reads-disagree" })[0]!, /^Did every node receive every update/)
  })
})
