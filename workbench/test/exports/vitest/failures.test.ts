import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it, vi } from "@effect/vitest"
import { Cause, Config, Effect, Exit, FileSystem, Layer, Schema, type Scope } from "effect"
import { findStrategy } from "../../../../src/challenges/Challenge.ts"
import { find } from "../../../../src/challenges/registry.ts"
import manifest from "../../../../package.json" with { type: "json" }
import { NodeId } from "../../../../src/protocol/NodeId.ts"
import { TemporarilyUnavailable } from "../../../../src/protocol/RpcError.ts"
import { Counter, Echo } from "../../../../src/protocol/WorkloadCalls.ts"
import * as cluster from "../../../exports/vitest/cluster.ts"
import * as FailedTest from "../../../exports/vitest/FailedTest.ts"
import * as simulate from "../../../exports/vitest/simulate.ts"
import * as TestReport from "../../../plan/TestReport.ts"

/** A counter that sends nothing to other nodes. */
const lonely = Counter.toLayer(
  Effect.sync(() => {
    let sum = 0
    return {
      add: ({ delta }) =>
        Effect.sync(() => {
          sum += delta
          return {}
        }),
      read: () => Effect.sync(() => ({ value: sum }))
    }
  })
)

const context = { task: { name: "isn't (right)", file: { filepath: `${process.cwd()}/test/counter.test.ts` } } }

const again = String.raw`GLOMERS_SEED=3 npx vitest run test/counter.test.ts -t 'isn'\''t \(right\)'`

/** The error of a test, and the files that it has written. */
const failureOf = Effect.fnUntraced(function* <E>(test: Effect.Effect<unknown, E, Scope.Scope>) {
  const fileSystem = yield* FileSystem.FileSystem
  const directory = yield* fileSystem.makeTempDirectoryScoped()
  const exit = yield* Effect.exit(Effect.provideService(test, FailedTest.Directory, directory))
  assert.isTrue(Exit.isFailure(exit))
  const { message } = Cause.squash((exit as Exit.Failure<unknown, E>).cause) as Error
  // In a clone that was built, the run has a page.
  const folder = /^All of it: (.*?)(\/report\.html)?$/m.exec(message)?.[1]
  const results = folder === undefined ? "" : yield* fileSystem.readFileString(`${folder}/results.json`)
  const messages = folder === undefined ? "" : yield* fileSystem.readFileString(`${folder}/messages.jsonl`)
  return { message, results, messages }
}, Effect.provide(NodeServices.layer))

describe("it.simulate", () => {
  it.live("fails with the limit that a run has missed", () =>
    Effect.gen(function* () {
      const { layer } = findStrategy(find("3b")!, undefined)!
      const limits = { serverMessagesPerOperation: 0, medianLatencyMillis: 5000, maximumLatencyMillis: 5000 }
      const settings = { workload: "broadcast", nodeCount: 2, timeLimit: "2 seconds", limits, seed: "3" } as const
      const { message } = yield* failureOf(simulate.run(layer, settings, context))
      assert.match(
        message,
        /^broadcast, seed 3 is not valid\n {2}limit: server messages per operation is [\d.]+, expected below 0\.\n\n/
      )
    })
  )

  const short = { workload: "g-counter", rate: 50, timeLimit: "5 seconds", shortRun: "1 second", seed: "3" } as const

  it.live("fails in its short run if that has a wrong answer", () =>
    Effect.gen(function* () {
      const { message, results } = yield* failureOf(simulate.run(lonely, short, context))
      assert.match(
        message,
        /^g-counter, seed 3 is not valid\n {2}final-read-unacceptable: [^]*\nThis was the short run/
      )
      assert.strictEqual(JSON.parse(results).options.timeLimitMillis, 1000)
    })
  )

  it.live.each([
    { refusing: "2 seconds", outcome: "passed" },
    { refusing: "1 minute", outcome: "never-succeeded" }
  ] as const)("leaves a node that refuses additions for $refusing to the full run", ({ outcome, refusing }) =>
    Effect.gen(function* () {
      const slow = Counter.toLayer(
        Effect.gen(function* () {
          const election = yield* Effect.forkScoped(Effect.sleep(refusing))
          let sum = 0
          return {
            add: ({ delta }) =>
              election.pollUnsafe() === undefined
                ? Effect.fail(new TemporarilyUnavailable({ text: "no leader" }))
                : Effect.sync(() => ((sum += delta), {})),
            read: () => Effect.sync(() => ({ value: sum }))
          }
        })
      )
      const test = simulate.run(slow, { ...short, nodeCount: 1, availability: 0.6 }, context)
      const { message } = yield* failureOf(Effect.andThen(test, Effect.fail(new Error("passed"))))
      assert.include(message, outcome)
      assert.notInclude(message, "short run")
    })
  )

  it.live("fails with the proof, the command that repeats the seed, and the run's folder", () =>
    Effect.gen(function* () {
      const test = simulate.run(lonely, { workload: "g-counter", nodeCount: 2, seed: "3" }, context)
      const { message, messages, results } = yield* failureOf(test)
      assert.match(
        message,
        /^g-counter, seed 3 is not valid\n {2}final-read-unacceptable: The final read of n\d returned/
      )
      assert.include(message, `\nTo run it again: ${again}\n`)
      assert.deepInclude(JSON.parse(results), {
        format: { name: "run", version: 8, since: "0.14.0" },
        version: manifest.version,
        workload: "g-counter",
        seed: 3,
        valid: false
      })
      assert.isAbove(messages.split("\n").length, 100)
      // So `glomers check` and `glomers open` have its options.
      const report = yield* Schema.decodeEffect(TestReport.Line)(results)
      assert.strictEqual(report.options?.nodeCount, 2)
    })
  )

  it.live("refuses wrong settings, and says what it expects", () =>
    Effect.gen(function* () {
      // Vitest does not check types.
      const refusal = Effect.fnUntraced(function* (settings: object) {
        return (yield* failureOf(simulate.run(lonely, { workload: "echo", seed: "3", ...settings }, context))).message
      })
      const expected = 'expected a duration with its unit, such as "10 seconds"'
      assert.strictEqual(yield* refusal({ timeLimit: 10 }), `timeLimit is 10, ${expected}`)
      assert.strictEqual(yield* refusal({ timeLimit: "soon" }), `timeLimit is soon, ${expected}`)
      assert.match(yield* refusal({ workload: "ecco" }), /^workload is ecco, expected one of echo, unique-ids, /)
      assert.match(yield* refusal({ nemesis: ["partitions"] }), /^nemesis is partitions, expected one of partition, /)
    })
  )

  it.live("fails with the seed and the log if a node exits", () =>
    Effect.gen(function* () {
      const broken = Layer.effectDiscard(Effect.andThen(Effect.logInfo("so far"), Effect.die("no more")))
      const { message } = yield* failureOf(simulate.run(broken, { workload: "echo", seed: "3" }, context))
      assert.match(message, /^With seed 3 n0 ended: .*no more[^]*so far/)
      assert.include(message, again)
    })
  )

  it.live("prints nothing for a valid run", () =>
    simulate.run(lonely, { workload: "g-counter", nodeCount: 1, seed: "3" }, context)
  )
})

describe("it.cluster", () => {
  it.live("adds the repeat command and the location of the messages to the program's error", () =>
    Effect.gen(function* () {
      const test = cluster.run(
        lonely,
        { size: 1, seed: "3" },
        ({ nodes: [node] }) => node.call(Echo.echo, { echo: 7 }),
        context
      )
      const { message, messages } = yield* failureOf(test)
      assert.match(message, /^no handler for echo\n\nTo run it again: /)
      assert.include(message, again)
      assert.include(messages, "no handler for echo")
    })
  )
})

describe("the timeout", () => {
  it("is Vitest's testTimeout, or a minute if testTimeout has its default", ({ onTestFinished }) => {
    onTestFinished(() => vi.resetConfig())
    for (const [testTimeout, expected] of [
      [90_000, 90_000],
      [1000, 1000],
      [5000, 60_000]
    ] as const) {
      vi.setConfig({ testTimeout })
      assert.strictEqual(FailedTest.usualTimeout(), expected)
    }
  })
})

describe("seeds", () => {
  it("count from 1, unless they are given", () => {
    assert.deepStrictEqual(FailedTest.seeds(3), ["1", "2", "3"])
    assert.deepStrictEqual(FailedTest.seeds([7, "x"]), ["7", "x"])
  })
})

it.live("a test fails if an intervention meets no message, and names only that intervention", () =>
  Effect.gen(function* () {
    const { layer } = findStrategy(find("4")!, undefined)!
    const chosen = { interventions: "lose seq-kv n0 cas_ok, lose seq-kv n0 cas_okay", seed: "3" }
    const settings = { workload: "g-counter", nodeCount: 1, timeLimit: "3 seconds", ...chosen } as const
    const simulated = yield* failureOf(simulate.run(layer, settings, context))
    assert.match(simulated.message, /With seed 3, lose seq-kv n0 cas_okay met no message: seq-kv sent n0 .*\d+ cas_ok/)
    const controlled = yield* failureOf(
      cluster.run(
        layer,
        { size: 1, ...chosen },
        ({ journal }) =>
          Effect.sync(() => {
            const events = journal.filter(({ message }) => message.body.type === "cas_ok")
            assert.lengthOf(
              events.filter(({ message }) => message === events[0]!.message),
              1
            )
          }),
        context
      )
    )
    assert.match(
      controlled.message,
      /^lose seq-kv n0 cas_okay met no message: seq-kv sent n0 .*\d+ cas_ok[^\n]*\.\n\nTo run it again: [^\n]*$/
    )
  })
)

describe.each([
  { slip: "a missing Config", start: Config.String("SHOP_NAME"), shown: /SHOP_NAME/ },
  { slip: "a TypeError", start: Effect.sync(() => [][0].length), shown: /failures\.test\.ts:\d+/ }
])("a layer that cannot start because of $slip", ({ shown, start }) => {
  const broken = Layer.effectDiscard(start)
  const options = { size: 1, seed: "3" }
  it.live.each([
    { name: "it.simulate", test: simulate.run(broken, { workload: "echo", seed: "3" }, context) },
    { name: "it.cluster", test: cluster.run(broken, options, () => Effect.void, context) },
    { name: "restartWith", test: cluster.run(lonely, options, (all) => all.restartWith(all.nodes[0], broken), context) }
  ])("shows its cause under $name", ({ test }) =>
    Effect.map(failureOf(test), ({ message }) => assert.match(message, shown))
  )
})

describe("the names in the interventions of it.simulate", () => {
  const echo = Echo.toLayer({ echo: Effect.succeed })
  const settings = { workload: "echo", nodeCount: 3, timeLimit: "3 seconds", seed: "3" } as const

  it.live.each([
    ["1 crash n3, 2 restart n3", "n3"],
    ["1 cut n0 lin_kv", "lin_kv"],
    ["1 cut n0 cache", "cache"],
    ["1 pause c1", "c1"],
    ["lose n3 n0 1", "n3"]
  ] as const)("are refused if a node does not exist: %s", ([text, name]) =>
    Effect.map(failureOf(simulate.run(echo, { ...settings, interventions: text }, context)), ({ message }) =>
      assert.include(message, `interventions names ${name}, expected one of n0, n1, n2, `)
    )
  )

  it.live("may be those of a client, a store, and a node with a name of its own", () =>
    Effect.gen(function* () {
      const chosen = {
        nodeNames: [NodeId.make("east")],
        nodeCount: 1,
        interventions: "1 cut east c1, 2 cut east lin-kv"
      }
      assert.isTrue(yield* Effect.isSuccess(simulate.run(echo, { ...settings, ...chosen }, context)))
    })
  )
})
