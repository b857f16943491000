import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { layer } from "../../../../src/challenges/4-counter/other-authors/sharedCas.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import type { Settings } from "../../../run/TestOptions.ts"
import { calls } from "../../../record/History.ts"
import { run } from "../../support/challenges/runs.ts"

const finalReads = (settings: Settings) =>
  Effect.map(run(layer("grow-only"), "g-counter", settings), ({ history }) =>
    calls(history)
      .filter(({ invocation }) => invocation["final"] === true)
      .map(({ completion }) => completion?.value)
  )

describe("a counter whose nodes all try the same compare-and-set", () => {
  it.effect.each(["1", "2", "3"])("stores every addition in the end if no message is lost, seed %s", (seed) =>
    Effect.gen(function* () {
      const { history, problems } = yield* run(layer("grow-only"), "g-counter", {
        nodeCount: 5,
        concurrency: 5,
        rate: 100,
        latency: "50 millis",
        latencyDist: "exponential",
        network: "ideal",
        timeLimit: "5 seconds",
        seed
      })
      const adds = calls(history).filter(({ invocation }) => invocation.f === "add")
      const reads = calls(history).filter(({ invocation }) => invocation["final"] === true)
      // The node that wrote last reads the newest sum. The store may show an older one to the others.
      assert.strictEqual(
        Math.max(...reads.map(({ completion }) => Number(completion?.value))),
        adds.reduce((sum, { invocation }) => sum + Number(invocation.value), 0)
      )
      assert.isEmpty(problems.filter((problem) => !problem.startsWith("final-read-unacceptable")))
    })
  )

  it.effect("counts an addition twice if its acknowledgement is lost", () =>
    Effect.gen(function* () {
      const [n0, n1] = [NodeId.make("n0"), NodeId.make("n1")]
      const one = {
        nodeCount: 2,
        concurrency: 2,
        timeLimit: "5 seconds",
        operations: [{ time: 0, client: 0, f: "add", value: 4 }]
      } as const
      assert.deepStrictEqual(yield* finalReads(one), [4, 4])
      assert.deepStrictEqual(
        yield* finalReads({ ...one, interventions: [{ what: "lose", src: n1, dest: n0, nth: 1 }] }),
        [8, 8]
      )
    })
  )

  it.effect("reads an old sum at a node whose compare-and-set has failed, if the store is stale", () =>
    Effect.gen(function* () {
      const reads = yield* finalReads({
        nodeCount: 2,
        concurrency: 2,
        timeLimit: "5 seconds",
        latency: "10 millis",
        kv: "stale",
        operations: [
          { time: 0, client: 0, f: "add", value: 4 },
          { time: 0, client: 1, f: "add", value: 2 }
        ]
      })
      assert.sameMembers(reads, [6, 4])
    })
  )
})
