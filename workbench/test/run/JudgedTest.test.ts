import { assert, describe, it, vi } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { find } from "../../../src/challenges/registry.ts"
import { fromArguments } from "../../plan/Scenario.ts"
import { planOf } from "../../plan/ScenarioPlan.ts"
import * as JudgedTest from "../../run/JudgedTest.ts"
import { workloads } from "../../workloads/Workloads.ts"

const layerOf = (id: string, strategy: string) => find(id)!.strategies[strategy]!.layer

const withoutReplication = (strict: boolean) =>
  JudgedTest.run(layerOf("6c", "no-replication"), {
    workload: "txn-rw-register",
    nodeCount: 2,
    consistencyModels: ["read-committed"],
    timeLimit: "5 seconds",
    strict
  })

describe("a test with strict: true", () => {
  it.effect("fails nodes that never replicate, which a test without it accepts", () =>
    Effect.gen(function* () {
      assert.isTrue((yield* withoutReplication(false)).result.valid)
      assert.isFalse((yield* withoutReplication(true)).result.valid)
    })
  )

  it.effect.each([
    { flags: "", settings: {} },
    { flags: " --concurrency 2 --latency 0", settings: { concurrency: 2, latency: "0 millis" } }
  ] as const)("has the options of --strict$flags", ({ flags, settings }) =>
    Effect.gen(function* () {
      const plan = yield* planOf(fromArguments(`1 --node-count 3 --time-limit 1 --strict${flags}`.split(" ")))
      const usual = { workload: "echo", nodeCount: 3, timeLimit: "1 second", strict: true } as const
      const { options } = yield* JudgedTest.run(layerOf("1", "echo"), { ...usual, ...settings })
      assert.deepStrictEqual(options, plan.options)
      assert.deepInclude(options, { nemesisAlwaysStrikes: true, finalReads: true })
    })
  )

  it.effect("keeps one client for each node and no latency if its workload is a custom one", () =>
    Effect.gen(function* () {
      const workload = { ...workloads.echo, name: "custom" }
      const settings = { workload, nodeCount: 3, timeLimit: "1 second", strict: true } as const
      const { options } = yield* JudgedTest.run(layerOf("1", "echo"), settings)
      assert.deepInclude(options, { concurrency: 3, latency: Duration.zero })
    })
  )

  it.effect("warns once if its workload is a custom one and it names no concurrency", () =>
    Effect.gen(function* () {
      const { mock } = yield* Effect.acquireRelease(
        Effect.sync(() => vi.spyOn(console, "warn").mockImplementation(() => {})),
        (spy) => Effect.sync(() => spy.mockRestore())
      )
      const settings = { workload: { ...workloads.echo, name: "custom" }, timeLimit: "1 second", strict: true } as const
      const run = (changes: Partial<JudgedTest.Settings>) =>
        JudgedTest.run(layerOf("1", "echo"), { ...settings, ...changes })
      yield* Effect.forEach([{ concurrency: 1 }, { strict: false }, { workload: "echo" }] as const, run)
      assert.isEmpty(mock.calls)
      yield* Effect.forEach([{ seed: "1" }, { seed: "2" }], run)
      assert.lengthOf(mock.calls, 1)
      assert.match(mock.calls[0]![0], /custom .* one client for each node.* `concurrency`/)
    })
  )

  it.effect("keeps one client for each node if it has limits, as --strict does", () =>
    Effect.gen(function* () {
      const { limits } = find("3d")!
      const settings = { workload: "broadcast", nodeCount: 3, timeLimit: "1 second", limits, strict: true } as const
      assert.strictEqual((yield* JudgedTest.run(layerOf("3d", "direct"), settings)).options.concurrency, 3)
    })
  )
})

it.effect.each([false, true])("an option that is undefined has the default of its test: strict is %s", (strict) =>
  Effect.gen(function* () {
    const settings = { workload: "echo", nodeCount: 2, timeLimit: "1 second", strict } as const
    const missing = Object.fromEntries(["concurrency", "latency", "finalReads"].map((key) => [key, undefined]))
    const { layer } = Object.values(find("1")!.strategies)[0]!
    const { options } = yield* JudgedTest.run(layer, { ...settings, ...missing })
    assert.deepStrictEqual(options, (yield* JudgedTest.run(layer, settings)).options)
  })
)
