import { assert, describe, it } from "@effect/vitest"
import { nearest } from "../../plan/nearest.ts"

const known = [
  "rate",
  "node",
  "nodes",
  "node-count",
  "nemesis",
  "nemesis-interval",
  "consistency-models",
  "log-net-send"
]

describe("the suggestion for a misspelled flag", () => {
  it.each([
    ["--rat", "rate"],
    ["-rate", "rate"],
    ["--Rate", "rate"],
    ["--noed", "node"],
    ["--nodecount", "node-count"],
    ["--consistency-model", "consistency-models"],
    ["--nemsis-intervall", "nemesis-interval"],
    ["--log-network-send", "log-net-send"]
  ])("for %s is the nearest flag, %s", (given, meant) => {
    assert.strictEqual(nearest(given, known), meant)
  })

  it.each(["--wat", "--x", "--verbose", "--latency"])("is absent if no flag is near %s", (given) => {
    assert.isUndefined(nearest(given, known))
  })
})
