import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { defaultOptions, Picture, type Verdict } from "../../checkers/Verdict.ts"
import * as Kafka from "../../checkers/kafka/Checker.ts"
import * as LinKv from "../../checkers/LinKvChecker.ts"
import * as TxnRwRegister from "../../workloads/TxnRwRegister.ts"
import { concurrent, serial } from "../support/checkers/elle/registerHistory.ts"
import { ok, tinyHistory } from "../support/record/tinyHistory.ts"

const send = (offset: number, value: number) => ok(0, "send", [["send", "a", value]], [["send", "a", [offset, value]]])

const pictureOf = ({ anomalies }: Verdict, name: string) => {
  const picture = anomalies.find((anomaly) => anomaly.name === name)?.picture
  assert.isTrue(Schema.is(Picture)(picture))
  return picture
}

/** A record of the log that has 10, 11, 12, ... from offset 0 on. */
const record = (value: number, isAbout = false) => ({
  offset: String(value - 10),
  value: String(value),
  from: 2 * (value - 10) + 1,
  isAbout,
  follows: true
})

describe("the picture of an anomaly", () => {
  it("of a cycle shows why each transaction precedes the next", () => {
    const verdict = TxnRwRegister.check(concurrent("r x _, w y 1", "r y _, w x 1"), {
      consistencyModels: ["serializable"],
      concurrency: 5,
      nodeCount: 5
    })
    assert.deepStrictEqual(pictureOf(verdict, "G2-item"), {
      kind: "dependencies",
      steps: [
        { relation: "rw", from: 2, to: 3, key: "x", version: "null", next: "1" },
        { relation: "rw", from: 3, to: 2, key: "y", version: "null", next: "1" }
      ]
    })
  })

  it("of a lost update shows that each transaction read the value that the other replaced", () => {
    const history = serial("w x 1", "r x 1, w x 2", "r x 1, w x 3")
    const verdict = TxnRwRegister.check(history, {
      consistencyModels: ["snapshot-isolation"],
      concurrency: 5,
      nodeCount: 5
    })
    assert.deepStrictEqual(pictureOf(verdict, "lost-update"), {
      kind: "dependencies",
      steps: [
        { relation: "rw", from: 3, to: 5, key: "x", version: "1", next: "3" },
        { relation: "rw", from: 5, to: 3, key: "x", version: "1", next: "2" }
      ]
    })
  })

  it("of a lost record shows its neighbours in the log, and the polls that skipped it", () => {
    const verdict = Kafka.check(
      tinyHistory(
        ...[10, 11, 12, 13, 14, 15, 16].flatMap((value, offset) => send(offset, value)),
        ...ok(
          1,
          "poll",
          [["poll"]],
          [
            [
              "poll",
              {
                a: [
                  [0, 10],
                  [1, 11]
                ]
              }
            ]
          ]
        ),
        ...ok(
          2,
          "poll",
          [["poll"]],
          [
            [
              "poll",
              {
                a: [
                  [2, 12],
                  [3, 13],
                  [5, 15],
                  [6, 16]
                ]
              }
            ]
          ]
        )
      ),
      defaultOptions
    )
    assert.deepStrictEqual(pictureOf(verdict, "lost-write"), {
      kind: "log",
      key: "a",
      records: [record(12), record(13), record(14, true), record(15), record(16)],
      polls: [{ entry: 17, process: 2, returned: ["2", "3", "5", "6"], passed: ["4"] }]
    })
  })

  it("of a non-linearizable operation shows the longest valid order before it, and the register's value", () => {
    const verdict = LinKv.check(
      tinyHistory(...ok(0, "write", [1, 7]), ...ok(1, "cas", [1, [7, 8]]), ...ok(2, "read", [1, null], [1, 7])),
      defaultOptions
    )
    assert.deepStrictEqual(pictureOf(verdict, "nonlinearizable"), {
      kind: "linearization",
      before: { count: 0, holds: "nothing" },
      operations: [
        { process: 0, what: "write 7", began: 0, ended: 1, place: 1, holds: "7" },
        { process: 1, what: "cas 7 → 8", began: 2, ended: 3, place: 2, holds: "8" },
        { process: 2, what: "read 7", began: 4, ended: 5 }
      ],
      misfit: 2
    })
  })
})
