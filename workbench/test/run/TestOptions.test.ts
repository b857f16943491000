import { assert, describe, it } from "@effect/vitest"
import { Duration, Exit, Schema } from "effect"
import * as TestOptions from "../../run/TestOptions.ts"

const encode = Schema.encodeSync(TestOptions.TestOptions)
const decode = Schema.decodeUnknownSync(TestOptions.TestOptions)

const unusual = TestOptions.make({
  nodeCount: 3,
  rate: 12.5,
  timeLimit: "2.5 seconds",
  latency: "0.25 millis",
  latencyDist: "exponential",
  network: "ideal",
  topology: "tree4",
  nemesis: ["partition", "crash"],
  nemesisInterval: Duration.seconds(0.7),
  nemesisTargets: ["one", "all"],
  nemesisAlwaysStrikes: true,
  clockSkew: "50 millis",
  kv: "stale",
  availability: 0.9,
  consistencyModels: ["serializable", "read-atomic"],
  keyCount: 3,
  faults: { loss: 0.1, duplicate: 0.2, reorder: 0.3 },
  jitter: { mean: Duration.millis(2.5), share: 0.1, distribution: "constant" },
  recovery: "1 minute",
  seed: "a seed"
})

/** The defaults as runs stored them before there were targets, clocks and stale stores. */
const oldest = {
  nodeCount: 5,
  concurrency: 5,
  rate: 5,
  timeLimitMillis: 60_000,
  latencyMillis: 0,
  latencyDist: "constant",
  network: "maelstrom",
  topology: "grid",
  nemesis: [],
  nemesisIntervalMillis: 10_000,
  availability: null,
  consistencyModels: ["strict-serializable"],
  keyCount: null,
  maxTxnLength: 4,
  maxWritesPerKey: 16,
  faults: { loss: 0, duplicate: 0, reorder: 0 },
  jitter: { meanMillis: 0, share: 0.05, distribution: "uniform" },
  recoveryMillis: 10_000,
  seed: "0"
}

describe("TestOptions", () => {
  it("default to Maelstrom's values, and name the units of durations in JSON", () => {
    assert.deepStrictEqual(JSON.parse(JSON.stringify(encode(TestOptions.defaults))), {
      ...oldest,
      nemesisTargets: null,
      nemesisAlwaysStrikes: false,
      clockSkewMillis: 1000,
      kv: "maelstrom"
    })
  })

  it.each([
    { name: "the defaults", options: TestOptions.defaults },
    { name: "others", options: unusual },
    { name: "those of a total availability", options: TestOptions.make({ availability: "total" }) }
  ])("survive a round trip through JSON: $name", ({ options }) => {
    assert.deepStrictEqual(decode(JSON.parse(JSON.stringify(encode(options)))), options)
  })

  it("of the oldest runs keep their meaning: a new option needs laterKey or optionalKey", () => {
    assert.deepStrictEqual(decode(oldest), TestOptions.defaults)
  })

  it("survive a structured clone, as between threads", () => {
    assert.deepStrictEqual(decode(structuredClone(encode(unusual))), unusual)
  })

  it("accept durations as strings, and fill in defaults", () => {
    const { latency, nemesisInterval, recovery, timeLimit } = unusual
    assert.deepStrictEqual(
      [timeLimit, latency, nemesisInterval, recovery].map(Duration.toMillis),
      [2500, 0.25, 700, 60_000]
    )
    assert.strictEqual(unusual.maxTxnLength, 4)
    assert.deepStrictEqual(TestOptions.make({}), TestOptions.defaults)
  })

  it.each([
    { name: "a topology", change: { topology: "ring" } },
    { name: "a fault", change: { nemesis: ["flood"] } },
    { name: "a target", change: { nemesisTargets: ["leader"] } },
    { name: "a store", change: { kv: "fresh" } },
    { name: "a distribution of latencies", change: { latencyDist: "normal" } },
    { name: "a network", change: { network: "real" } },
    { name: "an availability", change: { availability: "partial" } },
    { name: "a duration under another unit's key", change: { timeLimitMillis: undefined, timeLimit: 60 } }
  ])("refuse $name that does not exist", ({ change }) => {
    const changed = { ...encode(TestOptions.defaults), ...change }
    assert.isTrue(Exit.isFailure(Schema.decodeUnknownExit(TestOptions.TestOptions)(changed)))
  })
})

it("gives an option that is undefined its default", () => {
  const missing = Object.keys({ ...TestOptions.defaults, nodeNames: [] }).map((key) => [key, undefined])
  assert.deepStrictEqual(TestOptions.make(Object.fromEntries(missing)), TestOptions.make({}))
})
