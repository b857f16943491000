import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { catalogue } from "../../src/protocol/RpcError.ts"
import { allRpcs } from "../support/protocol/allRpcs.ts"

describe("the documentation of calls", () => {
  it.each(Object.entries(allRpcs))("%s matches its schemas", (_, { documentation, reply, request }) => {
    const exactly = { onExcessProperty: "error" } as const
    Schema.decodeUnknownSync(request, exactly)(documentation?.request ?? {})
    Schema.decodeUnknownSync(reply, exactly)(documentation?.reply ?? {})
    assert.match(documentation?.description ?? "", /\.$/)
  })

  it("names errors as Maelstrom does", () => {
    assert.deepStrictEqual(
      catalogue().map(({ code, definite, name }) => [code, name, definite]),
      [
        [0, "timeout", false],
        [1, "node-not-found", true],
        [10, "not-supported", true],
        [11, "temporarily-unavailable", true],
        [12, "malformed-request", true],
        [13, "crash", false],
        [14, "abort", true],
        [20, "key-does-not-exist", true],
        [21, "key-already-exists", true],
        [22, "precondition-failed", true],
        [30, "txn-conflict", true]
      ]
    )
  })
})
