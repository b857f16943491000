import { assert, describe, it } from "@effect/vitest"
import { script } from "../support/explain/script.ts"

const cut = ["isolated", { n0: ["n1"], n1: ["n0"] }]

/** n0 is sent 7, and later n1 lacks it. */
const causesOf = (between: (run: ReturnType<typeof script>) => unknown) => {
  const run = script("broadcast")
  const sent = run.call(0, { type: "broadcast", message: 7 }, 7, {})
  between(run)
  const read = run.call(1, { type: "read" }, null, { messages: [] }, [], { final: true })
  const facts = { node: "n1", value: 7, known: sent.index, began: read.index, alike: undefined }
  return run.explain({ kind: "lost", wasAcknowledged: true, ...facts }, [sent, read]).causes
}

describe("the causes of an anomaly", () => {
  it("name the fault that dropped the first lost message with its value", () => {
    const starts: Array<number> = []
    const causes = causesOf(({ fault, send }) => {
      for (const value of [8, 7, 7]) {
        starts.push(fault("partition", cut, () => send("n0", "n1", { type: "news", value }, false)))
      }
    })
    assert.deepStrictEqual(causes, [{ fault: "partition", from: starts[1]!, to: starts[1]! + 1e9, count: 1 }])
  })

  it("are absent if the sender of the lost message did not have the value", () => {
    const news = { type: "news", value: 7 }
    assert.isUndefined(causesOf(({ fault, send }) => fault("partition", cut, () => send("n1", "n0", news, false))))
  })

  it("are absent if the same number was only the number of a round", () => {
    const pings = [4, 5, 6, 7].map((round) => ({ type: "ping", round }))
    assert.isUndefined(
      causesOf(({ fault, send }) =>
        fault("partition", cut, () => pings.forEach((ping) => send("n0", "n1", ping, false)))
      )
    )
  })
})
