import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { NodeId } from "../../../src/protocol/NodeId.ts"
import type { Intervention } from "../../world/faults/Intervention.ts"
import * as InProcessTest from "../../run/InProcessTest.ts"
import * as TestOptions from "../../run/TestOptions.ts"
import * as Guide from "../../search/Guide.ts"
import { reached } from "../../search/Guide.ts"
import { workloads } from "../../workloads/Workloads.ts"
import * as Broadcast from "../../testbed/reference/broadcast.ts"

const options = TestOptions.make({
  nodeCount: 3,
  concurrency: 3,
  timeLimit: "5 seconds",
  nemesis: ["partition", "pause", "crash", "crash-for-good", "disk", "clock", "loss", "duplicate"]
})

/** The faults of `count` runs, where `reaches` gives the states that each run reaches. */
const faultsOf = (count: number, reaches: (run: number) => ReadonlyArray<number>) => {
  const guide = Guide.make("7")
  return Array.from({ length: count }, (_, run) => {
    const { learn, options: next } = guide.next(options)
    learn(reaches(run))
    return next.interventions!
  })
}

/** How many faults runs have in common with the first. */
const inCommon = (reaches: (run: number) => ReadonlyArray<number>) => {
  const [first, ...others] = faultsOf(40, reaches)
  return others.flat().filter((fault) => first!.includes(fault)).length
}

/** The options of some runs. */
const runs = (needsLatencies: boolean) => {
  const guide = Guide.make("7", needsLatencies)
  return Array.from({ length: 20 }, () => guide.next(options).options)
}

const isDelay = ({ what }: Intervention) => what === "delay"

describe("a guided search", () => {
  it("repeats only the faults that reached new states", () => {
    assert.isAbove(
      inCommon((run) => (run === 0 ? [1] : [])),
      0
    )
    assert.strictEqual(
      inCommon(() => []),
      0
    )
  })

  it("varies the order of messages, or delays some if a test needs latencies", () => {
    assert.isTrue(
      runs(false).every(({ changePoints, interventions }) => changePoints === 3 && !interventions!.some(isDelay))
    )
    assert.isTrue(runs(true).every(({ changePoints }) => changePoints === undefined))
    assert.isTrue(runs(true).some(({ interventions }) => interventions!.some(isDelay)))
  })

  it("never hits two nodes at a time, and hits none after a permanent crash", () => {
    for (const faults of faultsOf(300, (run) => [run])) {
      let struck: string | undefined
      for (const each of faults) {
        if ("seconds" in each && !["cut", "heal"].includes(each.what)) {
          const [node] = each.nodes
          const isEnd = ["restart", "resume", "mend-disk", "correct"].includes(each.what)
          assert.strictEqual(struck, isEnd ? node : undefined)
          struck = isEnd ? undefined : node
        }
      }
    }
  })

  it.effect("detects a new state when a node was cut off", () =>
    Effect.gen(function* () {
      const run = Effect.fnUntraced(function* (more: TestOptions.Settings) {
        const settings = { nodeCount: 3, concurrency: 3, rate: 10, timeLimit: "5 seconds", ...more } as const
        const record = yield* InProcessTest.run(Broadcast.make(), workloads.broadcast, TestOptions.make(settings))
        return new Set(reached(record.journal))
      })
      const calm = yield* run({ seed: "1" })
      assert.isAbove(calm.size, 3)
      const cut = yield* run({ seed: "1", interventions: [{ what: "cut", seconds: 1, nodes: [NodeId.make("n0")] }] })
      assert.isTrue([...cut].some((step) => !calm.has(step)))
    })
  )
})
