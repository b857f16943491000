import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it, vi } from "@effect/vitest"
import { Effect, Fiber, Layer, Path, Stdio } from "effect"
import { TestClock, TestConsole } from "effect/testing"
import * as RepeatNote from "../../../cli/output/RepeatCommand.ts"
import * as Scenario from "../../../plan/Scenario.ts"
import * as ScenarioPlan from "../../../plan/ScenarioPlan.ts"
import type { ProgramNodes } from "../../../plan/TestPlan.ts"
import { withSeed } from "../../../plan/TestPlan.ts"

/** The plan of arguments of `glomers test`. */
const planOf = (line: string, program?: ProgramNodes) =>
  ScenarioPlan.planOf(Scenario.fromArguments(Scenario.split(line)), program)

/** The command line as it was typed. */
const typed = (line: string) =>
  Layer.provideMerge(Stdio.layerTest({ args: Effect.succeed(Scenario.split(line)) }), NodeServices.layer)

it.effect.each([
  { agent: "pnpm/10.4.1 npm/? node/v24.1.0 linux x64", expected: ["pnpm", "glomers"] },
  { agent: "yarn/4.9.2 npm/? node/v24.1.0 linux x64", expected: ["yarn", "glomers"] },
  { agent: "npm/11.3.0 node/v24.1.0 linux x64", expected: ["node", "node_modules/glomers/dist/glomers.mjs"] }
])("a printed command starts with the prefix that users of $agent type", ({ agent, expected }) =>
  Effect.gen(function* () {
    const { argv } = process
    vi.stubEnv("npm_config_user_agent", agent)
    process.argv = ["node", "/project/node_modules/glomers/dist/glomers.mjs"]
    yield* Effect.addFinalizer(() =>
      Effect.sync(() => {
        process.argv = argv
        vi.unstubAllEnvs()
      })
    )
    assert.deepStrictEqual(RepeatNote.program(yield* Path.Path, "/project"), expected)
  }).pipe(Effect.provide(NodeServices.layer))
)

it.effect.each([
  { json: false, printed: TestConsole.logLines },
  { json: true, printed: TestConsole.errorLines }
])("a run longer than a few seconds prints how to repeat it while it runs, on stderr with --json: $json", (given) =>
  Effect.gen(function* () {
    const plan = yield* planOf("5b --loss 0.1 --seed 7")
    const run = yield* Effect.forkChild(RepeatNote.during(Effect.sleep("12 seconds"), plan, given))
    yield* TestClock.adjust("9 seconds")
    assert.deepStrictEqual(yield* given.printed, [])
    yield* TestClock.adjust("9 seconds")
    const [note, ...rest] = yield* given.printed
    assert.match(String(note), /^challenge 5b, seed 7 is still running; to repeat it: .* test 5b --loss 0.1 --seed 7$/)
    assert.deepStrictEqual(rest, [])
    yield* TestClock.adjust("1 second")
    yield* Fiber.join(run)
  }).pipe(
    Effect.provide(
      Layer.provideMerge(
        Stdio.layerTest({ args: Effect.succeed("test all --loss 0.1 --seeds 1..9 --json".split(" ")) }),
        Layer.merge(NodeServices.layer, TestConsole.layer)
      )
    )
  )
)

it.effect.each([
  "5b --loss 0.1 --seed 7",
  "3b --strategy flood --strict --nemesis partition,loss --nemesis-interval 3 --seed 3",
  "3b --search pct --node-count 3 --concurrency 2n --seed 4",
  "3b --nodes a,b --nemesis '' --interventions '1 crash a, 2 restart a' --seed 1",
  "6c --abort-rate 0.1 --durability synced --jitter 20 --time-limit 5 --seed 2",
  "4 --workload pn-counter --seed 0"
])("the command that repeats one of many runs gives the same plan: test %s", (line) =>
  Effect.gen(function* () {
    const plan = yield* planOf(line)
    const [, again = ""] = / test (.*)$/.exec(yield* RepeatNote.command(plan)) ?? []
    assert.deepStrictEqual(yield* planOf(again), plan)
  }).pipe(Effect.provide(typed("test all --seeds 1..9 --json")))
)

it.effect.each([
  {
    line: "test -w echo --bin ./x --seeds 1..9 --out there -- --seed 1",
    nodes: { kind: "process", bin: "./x", args: ["--seed", "1"] },
    again: "test --workload echo --bin ./x --out there --seed 7 -- --seed 1"
  },
  {
    line: "test --test-count 9 --transport nats://host:4222 --nats-user me",
    nodes: { kind: "cluster", server: "nats://host:4222", cluster: "mine", strategy: "lin-kv" },
    again: "test 1 --transport nats://host:4222 --cluster mine --seed 7"
  }
] as const)(
  "the repeat command includes the program or cluster, and the results folder: $line",
  ({ again, line, nodes }) =>
    Effect.gen(function* () {
      const plan = yield* nodes.kind === "process" ? planOf("--workload echo", nodes) : planOf("1 --nodes n0")
      const command = yield* RepeatNote.command(withSeed({ ...plan, nodes }, 7))
      assert.isTrue(command.endsWith(` ${again}`), command)
    }).pipe(Effect.provide(typed(line)))
)

it.effect("the repeat command of a replay is the command that was typed", () =>
  Effect.gen(function* () {
    assert.match(yield* RepeatNote.command(yield* planOf("2")), / replay store\/latest$/)
  }).pipe(Effect.provide(typed("replay store/latest")))
)
