import { assert, describe, it } from "@effect/vitest"
import type { Json } from "effect/Schema"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { JournalEntry } from "../../../record/Journal.ts"
import { renumber } from "../../../search/shrink/FixedChoices.ts"

const [n0, n1, n2] = ["n0", "n1", "n2"].map((name) => NodeId.make(name)) as [NodeId, NodeId, NodeId]

/** The record of a run in which messages were sent at these times. */
const recordOf = (
  originNanos: number,
  sent: ReadonlyArray<readonly [time: number, src: NodeId, dest: NodeId, body?: { readonly [key: string]: Json }]>
) => ({
  history: [],
  originNanos,
  logs: {},
  complaints: {},
  journal: sent.map(([time, src, dest, body], id): JournalEntry => {
    const message = { id, src, dest, body: { type: "gossip", ...body } }
    return { timeNanos: originNanos + time, event: "send", message, size: 17 }
  })
})

describe("matching messages of two runs", () => {
  it("are sent at the same times over the same links, regardless of their numbers", () => {
    const before = recordOf(100, [
      [1, n0, n1],
      [2, n0, n2],
      [3, n0, n1],
      [3, n0, n1],
      [4, n0, n1]
    ])
    const after = recordOf(50, [
      [2, n0, n2],
      [3, n0, n1],
      [3, n0, n1]
    ])
    const link = { src: n0, dest: n1 }
    const cut = { what: "cut", seconds: 1, nodes: [n0] } as const
    assert.deepStrictEqual(
      renumber(
        [
          cut,
          { what: "lose", ...link, nth: 1 },
          { what: "delay", ...link, nth: 3, millis: 20 },
          { what: "lose", ...link, nth: 4 }
        ],
        before,
        after,
        "time"
      ),
      [cut, { what: "delay", ...link, nth: 2, millis: 20 }]
    )
  })

  it("may be some nanoseconds apart, because the timers of Go are earlier in a run with more work", () => {
    const before = recordOf(0, [
      [1e9, n0, n1],
      [2e9 - 40, n0, n1],
      [3e9 - 80, n0, n1]
    ])
    const after = recordOf(0, [
      [2e9 - 10, n0, n1],
      [3e9 + 200_000, n0, n1]
    ])
    const lost = [1, 2, 3].map((nth) => ({ what: "lose", src: n0, dest: n1, nth }) as const)
    assert.deepStrictEqual(renumber(lost, before, after, "time"), [lost[0]])
    assert.deepStrictEqual(renumber([lost[1]], before, after, "time"), [lost[0]])
  })

  it("have the same content if their times differ", () => {
    const before = recordOf(0, [
      [1, n0, n1, { value: 1, msg_id: 1 }],
      [2, n0, n1, { value: 2, msg_id: 2 }],
      [3, n0, n1, { value: 2, msg_id: 3 }]
    ])
    const after = recordOf(0, [[9, n0, n1, { value: 2, msg_id: 1 }]])
    const lost = (nth: number) => ({ what: "lose", src: n0, dest: n1, nth }) as const
    assert.deepStrictEqual(renumber([lost(1), lost(2), lost(3)], before, after, "text"), [lost(1)])
  })
})
