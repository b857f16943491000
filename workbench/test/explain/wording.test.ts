/** Pins the texts that come with their data. Facts and notes have none, and are pinned in `claims.ts`. */
import { assert, describe, it } from "@effect/vitest"
import * as Cause from "../../checkers/findings/Cause.ts"
import * as Evidence from "../../explain/Evidence.ts"
import * as EvidenceText from "../../explain/EvidenceText.ts"
import { causes } from "../support/explain/sampleCauses.ts"
import { script } from "../support/explain/script.ts"

const lose = (more: number) => {
  const { call, explain, fault, send } = script("broadcast")
  Array.from({ length: more }, () => call(0, { type: "read" }, null, { messages: [] }, []))
  const sent = call(0, { type: "broadcast", message: 7 }, 7, {})
  fault("clock", ["skewed", { n1: { aheadMillis: -500, driftPpm: 0 } }])
  fault("partition", ["isolated", { n0: ["n1"], n1: ["n0"] }], () =>
    send("n0", "n1", { type: "news", value: 7 }, false)
  )
  send("c7", "n1", { type: "init" })
  fault("crash", ["crashed", ["n1"]], () => send("c8", "n1", { type: "init" }))
  const read = call(1, { type: "read" }, null, { messages: [] }, [], { final: true })
  const facts = { node: "n1", value: 7, known: sent.index, began: read.index, alike: undefined }
  return explain({ kind: "lost", wasAcknowledged: true, ...facts }, [sent, read])
}

describe("the wording", () => {
  it("of causes", ({ expect }) => {
    const returned = { src: "n1", dest: "n0", body: { type: "error", code: 22 } }
    const repeated = causes.find((cause) => cause.kind === "repeated-message")!
    const all = [...causes, { ...repeated, returned, isOneLink: false, senders: ["n0", "n2"] }]
    expect(all.map(Cause.sentence).join("\n")).toMatchInlineSnapshot(`
      "n1 answered {"type":"news"} from n0 only after 6.000 s, and clients wait for 5.000 s.
      n0 refused add 1 after its client had given up, as nodes did with 2 other operations. A refused operation must never take place.
      n1 answered {"type":"news"} from n0 with an error: total is not defined.
      n1 has answered nothing since 0.001 s, with no fault in force. It left at least 7 requests open, beginning with {"type":"news"} from n0. It had sent nothing since it received {"type":"pass"} from n0.
      The timer of n0 never sent anything again after an error: at 1.000 s, n1 answered its {"type":"news"} with {"type":"error","code":20}. In the remaining 9.000 s, n0 at most reacted to messages.
      50 % of the last 10000 messages between servers were the same: n0 sent n1 {"type":"news"}, one of them in reply to {"type":"ask"}. n1 sent the same back, and n0 sent it again.
      n0 sent n1 {"type":"news"} at least 900 times, and none of these arrived: n0 was cut off from n1.
      Hardly any of them repeat; the last that arrived was {"type":"news"} from n0 to n1.
      Of the messages between servers, 50 % are of the type news, such as {"type":"news"} from n0 to n1. 50 % are replies. 49 % repeat a message that had already arrived.
      Of the messages between servers, 100 % are of the type news, such as {"type":"news"} from n0 to n1.
      For example, after n0 had got 7, the fastest chain of messages to n2 took 3.000 s and 2 hops, and waited at nodes for 2.000 s of that. The measured latency can be lower, because it ends at the last read that lacked the value.
      For example, after n0 had got 7, the fastest chain of messages to n2 took 3.000 s and 2 hops. The measured latency can be lower, because it ends at the last read that lacked the value.
      n1 was still changing "sum" in seq-kv at 3.000 s, after the last addition. By the final read, it had stored only 2 of the 9 that it had acknowledged.
      seq-kv answered n0 with an old value of "sum", 1: n1 had changed it to 2 at 3.000 s. That store may return old values.
      An older write undid a newer one: n0 wrote "sum" = 1 at 1.000 s, and seq-kv received it only at 4.000 s, after "sum" = 2, which n0 wrote at 2.000 s.
      At 4.000 s n0 wrote "sum" = 1 to seq-kv over the 2 that n1 had written at 3.000 s. When n0 had last read that key, it got 0.
      50 % of the last 10000 messages between servers were the same: n0 and n2 sent {"type":"news"}, one of them in reply to {"type":"ask"}. n1 answered {"type":"error","code":22}."
    `)
  })

  it("of a smallest run on a terminal", ({ expect }) => {
    const shrunk = { nodes: 2, operations: 1, faults: 3, isMinimal: true }
    const faults = { loss: 0, duplicate: 0, reorder: 0 }
    expect(EvidenceText.lines(Evidence.ofSmallest(lose(0), shrunk, { faults })).join("\n")).toMatchInlineSnapshot(`
      "  lost: The value 7 was acknowledged, but the last read does not contain it.

        The smallest run that fails like this has 2 nodes, 1 operation and 3 faults:
           1  10.000 s  c0 → n0  broadcast 7
           2  11.000 s  n0 → c0  broadcast_ok
           3  22.000 s  ── the clock of n1 is 500 ms behind
           4            ── n1 has the right time again
           5  32.000 s  ── n0 is cut off from n1
           6            n0 → n1  news 7                      LOST during a fault
           7  33.000 s  ── the network heals
           8  44.000 s  ── n1 crashes
           9            ── n1 starts again
          10  55.000 s  c1 → n1  read
        ✗ 11  56.000 s  n1 → c1  read_ok []                  WRONG: 7 is missing.

        - Each fault is needed: without any one of them, this run does not fail in this way.
        - n1 cannot have known of step 1 when it answered. Of the messages that n0 had sent since, 1 was lost (step 6).
        - Hint: The message of step 6 was lost, and no later one brought the write of step 1 to n1. Until when does the sender keep trying?"
    `)
  })

  it("of a step during the setup has no negative time", () => {
    const { call, explain, send } = script("broadcast")
    send("n0", "n1", { type: "hello" })
    const sent = call(0, { type: "broadcast", message: 7 }, 7, {})
    const read = call(1, { type: "read" }, null, { messages: [] }, [])
    const facts = { node: "n1", value: 7, known: sent.index, began: read.index, alike: undefined }
    const evidence = explain({ kind: "lost", wasAcknowledged: true, ...facts }, [sent, read], { originNanos: 1e7 })
    assert.match(EvidenceText.lines(evidence).join("\n"), / 1 {3}0\.000 s {2}n0 → n1 {2}hello/)
  })

  it("of a smallest run does not call each fault needed if a nemesis draws them", () => {
    const shrunk = { nodes: 2, operations: 1, faults: 3, isMinimal: true }
    const options = { faults: { loss: 0, duplicate: 0, reorder: 0 }, nemesis: ["crash"] }
    assert.notInclude(Evidence.ofSmallest(lose(0), shrunk, options).explanation!.facts.join(), "needed")
  })

  it("of the title of a large run", () =>
    assert.strictEqual(lose(20).explanation!.title, "The steps that lead to it. 40 other steps are left out"))
})
