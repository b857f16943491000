import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import { Effect, FileSystem } from "effect"
import { nodesOf } from "../../run/TestOptions.ts"
import { invoke } from "../support/cli/Invocation.ts"
import { temporaryDirectory } from "../support/cli/Printed.ts"
import { withoutThreads } from "../support/cli/withoutThreads.ts"
import { programNamed } from "../support/nodes/programs.ts"

/** Tests a program, and returns the description of its smallest run with the options of that run. */
const smallestOf = Effect.fnUntraced(function* (program: string, flags: string, ...more: ReadonlyArray<string>) {
  const out = yield* temporaryDirectory
  const own = ["--bin", programNamed(program), "--simulated", "--json", "--out", out]
  const { code, stderr, stdout } = yield* withoutThreads(out)(invoke(["test", ...flags.split(" "), ...more, ...own]))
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

  it.effect("keeps a refused write, and not the reads that rightly find no key after it", () =>
    Effect.gen(function* () {
      const { kinds } = yield* smallestOf("refuses-writes", registers)
      assert.deepStrictEqual(kinds, ["write"])
    })
  )
})
