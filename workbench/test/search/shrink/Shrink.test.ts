import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { TestClock } from "effect/testing"
import { challenge3b } from "../../../../src/challenges/3-broadcast/challenge.ts"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as Intervention from "../../../world/faults/Intervention.ts"
import { defaults } from "../../../run/TestOptions.ts"
import { CpuTime } from "../../../world/time/CpuTime.ts"
import { startSearch } from "../../../search/shrink/Shrink.ts"
import { scenarios } from "../../../testbed/wrong/scenarios.ts"
import { shrink } from "../../support/search/shrink/firstFailure.ts"

const planted = (workload: string, bug: string) => {
  const scenario = scenarios.find(({ name }) => name === workload)!
  return [scenario, scenario.broken.find((node) => node.bug === bug)!] as const
}

describe("shrinking", () => {
  it.effect("reduces a loss in a partition to one value and one link", () =>
    Effect.gen(function* () {
      const { isMinimal, run, size } = yield* shrink(
        ...planted("broadcast", "loses what it sends into a partition"),
        Duration.infinity
      )
      assert.deepStrictEqual(size, { nodes: 2, operations: 1, faults: 1 })
      assert.match(Intervention.printAll(run.options.interventions!), /^\d+(\.\d+)? (cut|drop) n\d n\d$/)
      assert.isTrue(isMinimal)
    })
  )

  it.effect("removes random priorities that the failure does not need", () =>
    Effect.gen(function* () {
      const [scenario, bug] = planted("broadcast", "loses what it sends into a partition")
      const options = { ...scenario.options, changePoints: 3 }
      const { run, size } = yield* shrink({ ...scenario, options }, bug, Duration.infinity)
      assert.deepInclude(size, { operations: 1, faults: 1 })
      assert.notProperty(run.options, "changePoints")
    })
  )

  it.effect("keeps losing the same message when earlier messages are removed", () =>
    Effect.gen(function* () {
      const { run, size } = yield* shrink(...planted("unique ids", "is dead after its first error"), Duration.infinity)
      assert.deepStrictEqual(size, { nodes: 1, operations: 1, faults: 1 })
      assert.match(Intervention.printAll(run.options.interventions!), /^lose (lin-tso n\d|n\d lin-tso) 1$/)
    })
  )

  it.effect("identifies the lost message by its content if runs are not repeatable", () =>
    Effect.gen(function* () {
      const { layer } = challenge3b.strategies.flood!
      const [n0, n1] = [NodeId.make("n0"), NodeId.make("n1")]
      const interventions = [{ what: "lose", src: n0, dest: n1, nth: 5 }] as const
      const options = { nodeCount: 2, concurrency: 2, timeLimit: "5 seconds", interventions } as const
      const { size, tried } = yield* shrink(
        { name: "flood", workload: "broadcast", options, control: layer, broken: [] },
        { bug: "tells others once", finds: "lost", layer },
        Duration.infinity,
        { isRepeatable: false }
      )
      assert.deepStrictEqual(size, { nodes: 2, operations: 1, faults: 1 })
      // Each attempt takes seconds if nodes are processes.
      assert.isAtMost(tried, 10)
    })
  )

  it.effect("tries other seeds for an intermittent failure", () =>
    Effect.gen(function* () {
      const { size } = yield* shrink(
        ...planted("broadcast", "now and then acknowledges a value and drops it"),
        Duration.infinity
      )
      assert.deepStrictEqual(size, { nodes: 1, operations: 1, faults: 0 })
    })
  )

  it.effect("leaves two transactions that read each other's writes", () =>
    Effect.gen(function* () {
      const { run, size } = yield* shrink(
        ...planted("txn-rw-register under read-committed", "lets two transactions read what the other one writes"),
        Duration.infinity
      )
      assert.deepStrictEqual(size, { nodes: 1, operations: 2, faults: 0 })
      assert.deepStrictEqual(
        run.options.operations!.map(({ value }) => (value as ReadonlyArray<readonly [string]>).map(([f]) => f)),
        [
          ["w", "r"],
          ["w", "r"]
        ]
      )
    })
  )

  it.effect("first drops the operations after the anomaly", () =>
    Effect.gen(function* () {
      const [scenario, bug] = planted(
        "txn-rw-register under read-committed",
        "lets two transactions read what the other one writes"
      )
      const long = { ...scenario, options: { ...scenario.options, timeLimit: "3 seconds" } } as const
      // The CPU time is up as soon as one test has run.
      let usedMillis = 0
      const onTried = () => Effect.sync(() => void (usedMillis = 1000))
      const { isMinimal, run, tried } = yield* shrink(long, bug, Duration.seconds(1), { onTried }).pipe(
        Effect.provideService(CpuTime, () => usedMillis)
      )
      assert.deepStrictEqual({ isMinimal, tried }, { isMinimal: false, tried: 1 })
      assert.isBelow(Duration.toSeconds(run.options.timeLimit), 3)
      const proofs = run.anomalies.filter(({ name }) => name === bug.finds).flatMap(({ operations }) => operations)
      assert.isAtMost(run.options.operations!.at(-1)!.time, Math.max(...proofs.map(({ time }) => time)))
    })
  )

  it.effect("does not count the time that it waits for a busy machine", () =>
    Effect.gen(function* () {
      const first = { options: defaults, record: { history: [], journal: [], originNanos: 0, logs: {} }, anomalies: [] }
      const run = () => Effect.succeed(first)
      const search = yield* startSearch(first, { name: "lost", isRepeatable: true, atMost: Duration.seconds(1), run })
      yield* TestClock.adjust("1 hour")
      yield* search.attempt(defaults)
      assert.deepStrictEqual([search.tried(), search.isOver()], [1, false])
    }).pipe(Effect.provideService(CpuTime, () => 0))
  )

  it.effect("inspects no further candidates once the time is up", () =>
    Effect.gen(function* () {
      let read = 0
      const toJSON = () => {
        read += 1
        return {}
      }
      const options = Object.defineProperty({ ...defaults }, "toJSON", { value: toJSON })
      const record = { history: [], journal: [], originNanos: 0, logs: {} }
      const search = yield* startSearch(
        { options, record, anomalies: [] },
        { name: "lost", isRepeatable: true, atMost: Duration.zero, run: () => Effect.die("the time is up") }
      )
      assert.isFalse(yield* search.attempt(options))
      assert.isTrue(search.isOver())
      assert.strictEqual(read, 0)
    })
  )
})
