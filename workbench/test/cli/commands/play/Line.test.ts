import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { Broadcast } from "../../../../../src/protocol/WorkloadCalls.ts"
import { KeyValue } from "../../../../../src/protocol/Services.ts"
import { parse } from "../../../../cli/commands/play/Line.ts"

const read = (text: string): unknown => Result.merge(parse(text, ["n0", "n1"], [...Broadcast.calls, KeyValue.cas]))

describe("a line of glomers play", () => {
  it.each([
    ["n0 broadcast 7", { what: "request", node: "n0", body: { type: "broadcast", message: 7 } }],
    ["n1 read", { what: "request", node: "n1", body: { type: "read" } }],
    ["n1  cas sum 3 [4]", { what: "request", node: "n1", body: { type: "cas", key: "sum", from: 3, to: [4] } }],
    ['n1 {"type": "x", "a": "b c"}', { what: "request", node: "n1", body: { type: "x", a: "b c" } }],
    ["cut n0 n1", { what: "cut", nodes: ["n0", "n1"] }],
    ["cut n0", { what: "cut", nodes: ["n0"] }],
    ["heal", { what: "heal", nodes: [] }],
    ["loss 0.5", { what: "loss", amount: 0.5 }],
    ["help", { what: "help" }]
  ])("%s is parsed", (text, line) => {
    assert.deepStrictEqual(read(text), line)
  })

  it.each([
    ["n0 broadcast", "expected broadcast message"],
    ["n0 send 7", "expected one of topology, broadcast, read, cas"],
    ["n0 {x", "invalid JSON"],
    ["n0 [1]", "expected one of"],
    ["crash", "expected crash a node"],
    ["crash n7", "there is no node n7, only n0, n1"],
    ["loss 2", "a probability from 0 to 1"],
    ["wait long", "expected wait with seconds"],
    ["n7 read", "unknown command n7"]
  ])("%s is refused with the expected syntax", (text, problem) => {
    assert.include(String(read(text)), problem)
  })
})
