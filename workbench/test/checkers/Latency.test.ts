import { assert, describe, it } from "@effect/vitest"
import { quantiles } from "../../checkers/Latency.ts"
import * as Latency from "../../checkers/Latency.ts"
import { tinyHistory } from "../support/record/tinyHistory.ts"

const distribution = (latency: number) => ({
  minimum: latency,
  median: latency,
  p95: latency,
  p99: latency,
  maximum: latency
})

describe("Latency", () => {
  it("gives latencies in milliseconds and rates per second, by function, outcome and time", () => {
    const history = tinyHistory(
      [0, "invoke", "read"],
      [0, "ok", "read"],
      [1, "invoke", "read"],
      ["nemesis", "info", "start"],
      [1, "info", "read"],
      [2, "invoke", "add"]
    ).map((operation) => Object.assign({}, operation, { time: 20 * operation.time }))
    assert.deepStrictEqual(Latency.check(history).results, {
      validity: true,
      latencyGraph: {
        validity: true,
        byF: {
          read: {
            outcomes: { ok: distribution(20_000), info: distribution(40_000) },
            windows: [
              [15, distribution(20_000)],
              [45, distribution(40_000)]
            ]
          }
        }
      },
      rateGraph: {
        validity: true,
        byF: {
          read: { ok: [[25, 0.1]], info: [[85, 0.1]] }
        }
      }
    })
  })
})

describe("quantiles", () => {
  it("are values of the sample at the nearest rank", () => {
    const sample = [9, 1, 8, 2, 7, 3, 6, 4, 5, 10]
    assert.deepStrictEqual(quantiles(sample), { minimum: 1, median: 6, p95: 10, p99: 10, maximum: 10 })
  })
})
