/** The commands on wrong nodes whose histories Maelstrom's checkers accept. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import * as Overlooked from "../../checkers/Overlooked.ts"
import type { Explanation } from "../../explain/Explanation.ts"
import { describeProgram } from "../support/cli/Bundle.ts"
import { parsed, temporaryDirectory } from "../support/cli/Printed.ts"
import { run } from "../support/cli/Process.ts"
import { programNamed } from "../support/nodes/programs.ts"

const glomers = (line: string, node: string, ...args: ReadonlyArray<string>) =>
  Effect.flatMap(temporaryDirectory, (out) =>
    run([...line.split(" "), "--bin", programNamed(node), "--simulated", "--out", out, "--", ...args])
  )

const nodes = [
  { node: "forgets-keys", flags: "lin-kv --node-count 1 --time-limit 3", name: "wrong-refusal" },
  { node: "refuses-commits", flags: "5b --time-limit 3", name: "refused-commit" },
  { node: "answers-init-twice", flags: "3a --time-limit 1", name: "repeated-init-reply" }
]

describeProgram("a wrong answer that Maelstrom's checker overlooks", (it) => {
  it.effect.each(nodes)("fails a sweep in at least 9 of 10 seeds: $node", ({ flags, name, node }) =>
    Effect.gen(function* () {
      const { code, stdout } = yield* glomers(`sweep ${flags} --search random --seeds 0..9 --cores 1 --json`, node)
      assert.strictEqual(code, 1)
      assert.isAtLeast(parsed(stdout).at(-1).tally.findings[name].runs, 9)
    })
  )

  it.effect("is said to pass Maelstrom in the line after the verdict, and is shrunk without --strict", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* glomers(`test ${nodes[0]!.flags}`, "forgets-keys")
      assert.strictEqual(code, 1)
      assert.include(stdout, `: invalid\n  note: ${Overlooked.remark}\n  wrong-refusal: `)
      assert.include(stdout, "has 1 node, 2 operations and no faults")
    })
  )

  it.effect.each([0, 1, 2])("marks the refusal of a commit in the smallest run of seed %i", (seed) =>
    Effect.gen(function* () {
      const { stdout } = yield* glomers(`test 5b --time-limit 2 --json --seed ${seed}`, "refuses-commits")
      const [{ remarks = [], smallest }] = parsed(stdout)
      assert.notInclude(remarks, Overlooked.remark)
      const wrong = (smallest.evidence.explanation as Explanation).steps.filter(({ isWrong }) => isWrong)
      assert.deepStrictEqual(
        wrong.map(({ answer, message }) => (answer ?? message)?.type),
        ["error"]
      )
    })
  )

  it.effect("includes a write that took effect although it was refused after its client's timeout", () =>
    Effect.gen(function* () {
      const line = "test 5a --rate 50 --time-limit 7 --no-shrink --json"
      const [wrong] = parsed((yield* glomers(line, "appends-and-refuses-late")).stdout)
      assert.deepStrictEqual([wrong.valid, wrong.results["valid?"]], [false, true])
      assert.strictEqual(wrong.anomalies[0].cause.kind, "late-refusal")
      assert.strictEqual((yield* glomers(line, "appends-and-refuses-late", "right")).code, 0)
    })
  )

  it.effect("does not include a late error without a code, which would only be an unknown outcome in time", () =>
    Effect.gen(function* () {
      const { code, stdout } = yield* glomers("test lin-kv --node-count 1 --time-limit 10", "refuses-late-without-code")
      assert.strictEqual(code, 0)
      assert.include(stdout, "warning: malformed-reply")
    })
  )
})
