import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, FileSystem, Option, Schema } from "effect"
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import * as TestReport from "../../../plan/TestReport.ts"
import { TestPlan } from "../../../plan/TestPlan.ts"
import { plans } from "../../../plan/TestRequest.ts"
import * as TestRun from "../../../cli/testing/TestRun.ts"
import { parseFlags } from "../../support/plan/parseFlags.ts"

const request = {
  challenge: undefined,
  nodeNames: Option.none(),
  seed: 7
}

const short = ["--time-limit", "2"]

const faults = ["--nemesis", "partition,crash", "--nemesis-interval", "1", "--loss", "0.1", "--latency", "20"]

describe("a plan", () => {
  it.effect.each([
    { name: "with limits", asked: { challenge: "3d" }, flags: short },
    {
      name: "with faults",
      asked: { challenge: "3c", strategy: Option.some("periodic-sync") },
      flags: [...short, ...faults]
    },
    {
      name: "with aborted transactions",
      asked: { challenge: "6c", abortRate: Option.some(0.2) },
      flags: [...short, "--key-count", "3", "--strict"]
    },
    {
      name: "with clocks, targets and stale stores",
      asked: { challenge: "4" },
      flags: [...short, ..."--nemesis clock,kill --nemesis-targets all --clock-skew 90 --kv stale".split(" ")]
    },
    {
      name: "of another durability, with disks that fail",
      asked: { challenge: "4" },
      flags: [...short, ..."--durability synced --nemesis disk,crash --nemesis-interval 1".split(" ")]
    },
    {
      name: "with named nodes",
      asked: { challenge: "3c", nodeNames: Option.some(["alpha", "b.example", "n9"].map((name) => NodeId.make(name))) },
      flags: short
    },
    {
      name: "with random priorities",
      asked: { challenge: "3c", search: Option.some("pct" as const) },
      flags: [...short, "--nemesis", "partition,crash", "--loss", "0.1"]
    },
    {
      name: "of another workload",
      asked: { challenge: "pn-counter", workload: Option.some("g-counter" as const) },
      flags: short
    }
  ])("$name is stored in the results, and runs again byte for byte", ({ asked, flags }) =>
    Effect.gen(function* () {
      const fileSystem = yield* FileSystem.FileSystem
      const directory = yield* fileSystem.makeTempDirectoryScoped()
      const files = ["history.jsonl", "messages.jsonl"]
      const run = Effect.fnUntraced(function* (plan: TestPlan) {
        const { stored } = yield* TestRun.run(plan, { directory, keep: "all", shrink: false })
        const written = yield* Effect.forEach(files, (file) => fileSystem.readFileString(`${stored}/${file}`))
        return { written, results: yield* fileSystem.readFileString(`${stored}/results.json`) }
      })

      const [plan] = yield* plans({ ...request, ...(yield* parseFlags(flags)), ...asked })
      const first = yield* run(plan!)
      const found = TestReport.planOf(yield* Schema.decodeEffect(TestReport.Line)(first.results))
      assert.deepStrictEqual(found, plan)
      const second = yield* run(found!)
      assert.deepStrictEqual(second.written, first.written)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )

  it.effect("of many seeds has random priorities, unless latencies are judged or set", () =>
    Effect.gen(function* () {
      const changePoints = Effect.fnUntraced(function* (challenge: string, flags: ReadonlyArray<string>) {
        const asked = { ...request, ...(yield* parseFlags(flags)), challenge, isSearch: true }
        return (yield* plans(asked)).map(({ options }) => options.changePoints)
      })
      assert.deepStrictEqual(yield* changePoints("3c", []), [3])
      assert.deepStrictEqual(yield* changePoints("3d", ["--nemesis", "partition"]), [3])
      assert.deepStrictEqual(yield* changePoints("3d", []), [undefined])
      assert.deepStrictEqual(yield* changePoints("3c", ["--latency", "20"]), [undefined])
      assert.deepStrictEqual(yield* changePoints("3a", []), [undefined])
    })
  )

  it.effect("of processes survives a round trip through JSON", () =>
    Effect.gen(function* () {
      const program = { kind: "process" as const, bin: "./node", args: ["--verbose", "a b"] }
      const [plan] = yield* plans({
        ...request,
        ...(yield* parseFlags(["--availability", "total"])),
        workload: Option.some("echo"),
        program
      })
      const text = JSON.stringify(yield* Schema.encodeEffect(TestPlan)(plan!))
      assert.deepStrictEqual(yield* Schema.decodeUnknownEffect(TestPlan)(JSON.parse(text)), plan)
    })
  )
})
