import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import { Broadcast } from "../../../../../src/protocol/WorkloadCalls.ts"
import { KeyValue } from "../../../../../src/protocol/Services.ts"
import { parse, split } from "../../../../cli/commands/play/Line.ts"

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
    { parts: ["n0 broadcast 7", " n1 read", "quit"] },
    { parts: ['n0 broadcast "a;b"', ' n0 {"a;":["b;","c;"],";":1}'] },
    { parts: [String.raw`n0 broadcast "a\";b"`, String.raw` n0 broadcast "a\\"`, ' n0 broadcast "c"'] },
    { parts: ['n0 broadcast 5"', ' n0 broadcast 6"'] },
    { parts: ['n0 broadcast "a', " quit"] }
  ])("ends at a semicolon, unless that is inside a JSON string: $parts", ({ parts }) => {
    assert.deepStrictEqual(split(parts.join(";")), parts)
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
