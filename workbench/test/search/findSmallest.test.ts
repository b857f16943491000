import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it, layer } from "@effect/vitest"
import { Context, Duration, Effect, FileSystem, SubscriptionRef } from "effect"
import { nodesOf } from "../../run/TestOptions.ts"
import { notStarted } from "../../run/TestProgram.ts"
import { ofProcesses } from "../../search/findSmallest.ts"
import { CpuTime } from "../../world/time/CpuTime.ts"
import { invoke } from "../support/cli/Invocation.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { programNamed } from "../support/nodes/programs.ts"

/** Receives the progress of a test, if a test provides it. */
const Watched = Context.Reference("workbench/test/search/Watched", { defaultValue: () => undefined })

/** Tests a program, and returns the description of its smallest run with the options of that run. */
const smallestOf = Effect.fnUntraced(function* (program: string, flags: string, ...more: ReadonlyArray<string>) {
  const out = yield* temporaryDirectory
  const own = ["--bin", programNamed(program), "--simulated", "--json", "--out", out]
  const test = invoke(["test", ...flags.split(" "), ...more, ...own])
  const { code, stderr, stdout } = yield* withoutThreads(out, yield* Watched)(test)
  assert.strictEqual(code, 1, stderr)
  const { smallest, stored } = JSON.parse(stdout)
  const { options } = JSON.parse(
    yield* (yield* FileSystem.FileSystem).readFileString(`${stored}/smallest/results.json`)
  )
  return { smallest, options, stored, kinds: options.operations.map(({ f }: { f: string }) => f) }
})

const registers = "-w lin-kv --node-count 1 --concurrency 4 --rate 100 --time-limit 2 --seed 1"

layer(NodeServices.layer, { excludeTestServices: true })("the smallest run", (it) => {
  it.effect("has no gaps in its names, which would break a ring without any fault", () =>
    Effect.gen(function* () {
      const { options, smallest } = yield* smallestOf("passes-round-ring-once", "3c --time-limit 2 --seed 2")
      assert.deepInclude(smallest, { operations: 1, faults: 1 })
      assert.deepStrictEqual(nodesOf(options), ["n0", "n1", "n2", "n3", "n4"].slice(0, smallest.nodes))
    })
  )

  it.effect("keeps the names of its nodes if it needs a fault, and fails under the first names too", () =>
    Effect.gen(function* () {
      const flags = "3b --nodes a,b,x,y --time-limit 5 --seed 0 --strict --interventions"
      const { options, smallest } = yield* smallestOf("sends-once", flags, "lose y b 3")
      assert.deepInclude(smallest, { nodes: 2, operations: 1, faults: 1 })
      assert.deepStrictEqual(options.nodeNames, ["b", "y"])
      assert.deepStrictEqual(smallest.steps[0], "0.000 s  lose y b 1")
    })
  )

  it.effect("takes the first names if its time was up, because it may not need the faults that it still has", () =>
    Effect.gen(function* () {
      const progress = yield* SubscriptionRef.make(notStarted)
      // The time is up once two nodes are left.
      const cpuMillis = () => (SubscriptionRef.getUnsafe(progress).smallest?.nodes === 2 ? 60_000 : 0)
      const flags = "3b --nodes a,b,x,y --time-limit 5 --seed 0 --strict --interventions"
      const { options, smallest } = yield* smallestOf("sends-once", flags, "lose y b 3").pipe(
        Effect.provideService(Watched, progress),
        Effect.provideService(CpuTime, cpuMillis)
      )
      assert.deepInclude(smallest, { nodes: 2, faults: 1, isMinimal: false })
      assert.deepStrictEqual(options.nodeNames, ["a", "b"])
    })
  )

  it.effect("takes the first of the user's names if it needs no fault, and says so", () =>
    Effect.gen(function* () {
      const { options, smallest } = yield* smallestOf("uses-milliseconds", "2 --nodes a,b,x --time-limit 2 --seed 2")
      assert.deepStrictEqual(options.nodeNames, ["a"])
      assert.include(smallest.evidence.explanation.facts, "The nodes are renamed: a is the whole run's x.")
    })
  )

  it.effect.each([
    { program: "reads-key-as-text", f: "read" },
    { program: "misspells-from", f: "cas" }
  ])("keeps the write that makes the refusal of a $f wrong, if no $f succeeded", ({ f, program }) =>
    Effect.gen(function* () {
      const { kinds, smallest, stored } = yield* smallestOf(program, registers)
      assert.deepStrictEqual(kinds, ["write", f])
      assert.strictEqual(smallest.evidence.name, "wrong-refusal")
      const { stdout } = yield* withoutThreads(stored)(invoke(["replay", `${stored}/smallest`, "--out", stored]))
      assert.match(stdout, /: invalid/)
    })
  )

  it.effect("keeps the write before a read that failed, and not a read that rightly finds no key", () =>
    Effect.gen(function* () {
      const { kinds, smallest } = yield* smallestOf("fails-to-read-values", registers)
      assert.deepStrictEqual(kinds, ["write", "read"])
      assert.strictEqual(smallest.evidence.name, "never-succeeded")
    })
  )

  it.effect("keeps a refused write, and not the reads that rightly find no key after it", () =>
    Effect.gen(function* () {
      const { kinds } = yield* smallestOf("refuses-writes", registers)
      assert.deepStrictEqual(kinds, ["write"])
    })
  )
})

it.each([
  { recoveryMillis: undefined, minutes: 1 },
  { recoveryMillis: 2000, minutes: 1 },
  { recoveryMillis: 6000, minutes: 2 },
  { recoveryMillis: 10_000, minutes: 3 },
  { recoveryMillis: 300_000, minutes: 3 }
])("processes whose tests each wait $recoveryMillis ms are shrunk for $minutes min", ({ minutes, ...record }) =>
  assert.strictEqual(Duration.toMinutes(ofProcesses(record).atMost), minutes)
)
