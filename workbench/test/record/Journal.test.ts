import { assert, describe, it } from "@effect/vitest"
import type { Body } from "../../../src/protocol/Message.ts"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import { ListText } from "../../data/GrowingList.ts"
import { bodyParser, bodyTexts, SentMessage } from "../../record/Journal.ts"

const upTo = (length: number) => Array.from({ length }, (_, index) => index)

const answer = (messages: ReadonlyArray<number>): Body => ({ type: "read_ok", messages, answers: messages.length })

describe("BodyText", () => {
  it("stores a growing list once, however often a node sends it to clients", () => {
    const { repeated, whole } = bodyTexts()
    const [n0, n1] = [NodeId.make("n0"), NodeId.make("n1")]
    const answers = [10, 100, 200, 150, 300].map(upTo).map(answer)
    const restarted = [upTo(100).toReversed(), [...upTo(100).toReversed(), 7]].map(answer)
    const texts = [...answers, ...restarted].flatMap((body) =>
      [n0, n1].map((node) => {
        const text = repeated(node, body) ?? whole(body)
        assert.strictEqual(`${text}`, JSON.stringify(body))
        return text instanceof ListText
      })
    )
    const kept = [false, false, true, true, true, false, true]
    assert.deepStrictEqual(
      texts,
      kept.flatMap((isKept) => [isKept, isKept])
    )
  })
})

const message = (body: Body) => new SentMessage(0, NodeId.make("c0"), NodeId.make("n0"), JSON.stringify(body))

const topology = (size: number): Body => ({
  type: "topology",
  topology: Object.fromEntries(Array.from({ length: size }, (_, node) => [`n${node}`, [`n${node + 1}`]]))
})

describe("SharedBody", () => {
  it("returns the same frozen object for a repeated long text", () => {
    const bodyOf = bodyParser()
    const long = topology(1_000)
    bodyOf(message(long))
    const second = bodyOf(message(long))
    const neighbours = (second["topology"] as { readonly n7: Array<string> }).n7
    assert.deepStrictEqual(second, long)
    assert.strictEqual(bodyOf(message(long)), second)
    assert.throws(() => neighbours.push("n0"), TypeError)
    assert.deepStrictEqual(bodyOf(message(topology(999))), topology(999))
  })

  it("returns a new object each time for a short text", () => {
    const bodyOf = bodyParser()
    const short = topology(5)
    const [first, second, third] = [bodyOf(message(short)), bodyOf(message(short)), bodyOf(message(short))]
    assert.deepStrictEqual([first, second, third], [short, short, short])
    assert.notStrictEqual(second, third)
  })
})
