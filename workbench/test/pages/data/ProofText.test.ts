import { assert, describe, it } from "@effect/vitest"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { Evidence } from "../../../explain/Evidence.ts"
import { shivizLog } from "../../../pages/data/ProofText.ts"

/** ShiViz's default parser for logs. */
const parser = /(?<host>\S*) (?<clock>{.*})\n(?<event>.*)/g

const message = (id: number, src: string, dest: string, sent: number, received?: number) => ({
  sent,
  ...(received !== undefined && { received }),
  message: { id, src: NodeId.make(src), dest: NodeId.make(dest), body: { type: "tell", value: id } }
})

const evidence: Evidence = {
  name: "lost",
  message: "",
  operations: [],
  count: 1,
  messagesLeftOut: 0,
  messages: [
    message(1, "c1", "n0", 0, 0),
    message(2, "n0", "n1", 0, 5),
    message(3, "n0", "n2", 0),
    message(4, "n0", "c1", 0, 0),
    message(5, "n1", "n2", 5, 9)
  ]
}

describe("the log for ShiViz", () => {
  it("is accepted by ShiViz's parser, with vector clocks that count each host's own and observed events", () => {
    const events = [...shivizLog(evidence).matchAll(parser)].map(({ groups }) => ({
      host: groups!["host"]!,
      clock: JSON.parse(groups!["clock"]!) as { readonly [host: string]: number },
      event: groups!["event"]!
    }))
    assert.deepStrictEqual(
      events.map(({ clock, event, host }) => [host, event, clock]),
      [
        ["c1", 'send tell {"value":1} to n0', { c1: 1 }],
        ["n0", 'receive tell {"value":1} from c1', { c1: 1, n0: 1 }],
        ["n0", 'send tell {"value":2} to n1', { c1: 1, n0: 2 }],
        ["n0", 'send tell {"value":3} to n2, which did not arrive', { c1: 1, n0: 3 }],
        ["n0", 'send tell {"value":4} to c1', { c1: 1, n0: 4 }],
        ["c1", 'receive tell {"value":4} from n0', { c1: 2, n0: 4 }],
        ["n1", 'receive tell {"value":2} from n0', { c1: 1, n0: 2, n1: 1 }],
        ["n1", 'send tell {"value":5} to n2', { c1: 1, n0: 2, n1: 2 }],
        ["n2", 'receive tell {"value":5} from n1', { c1: 1, n0: 2, n1: 2, n2: 1 }]
      ]
    )
  })
})
